import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flowingInput, whole } from '../testing/an-operation.ts';
import { startNetwork } from './network.ts';

test('a layer is called by its module, and by its operation unless it is a whole node, in signs that paths may have', () => {
  const net = startNetwork();
  flowingInput([2], net);
  const ofNode = { node: 'node', weights: {} };
  for (const [module, names, name] of [
    ['blocks.0', ofNode, 'blocks.0'],
    ['blocks.0', { weights: {} }, 'blocks.0.relu'],
    ['blocks.0', undefined, 'blocks.0.relu_1'],
    ['_a b/c', ofNode, 'a_b_c'],
    ['層', ofNode, 'relu'],
  ] as const) {
    net.begin({ module, operation: 'Relu' });
    const { path, config } = net.add({ kind: 'ReLU', inputs: [net.latest()], names });
    assert.deepEqual([path, net.modules.get(path), config], [`backbone/${name}`, module, names ? { onnx: names } : {}]);
  }
});

test('whole numbers become float32 as a weight', () => {
  const net = startNetwork();
  flowingInput([2], net);
  net.add({ kind: 'Scale', inputs: [net.latest()], weights: { gamma: whole([3, 4]) } });
  assert.deepEqual([...net.weights.values()], [{ shape: [2], data: Float32Array.of(3, 4) }]);
});
