import assert from 'node:assert/strict';
import { test } from 'node:test';
import { intTensor, symbolicInput } from '../testing/an-operation.ts';
import { modelBuilder } from './model-builder.ts';

test('an imported layer gets a unique, sanitized name from its PyTorch module and ONNX operator', () => {
  const net = modelBuilder();
  symbolicInput([2], net);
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

test('ONNX import converts integer weights to float32', () => {
  const net = modelBuilder();
  symbolicInput([2], net);
  net.add({ kind: 'Scale', inputs: [net.latest()], weights: { gamma: intTensor([3, 4]) } });
  assert.deepEqual([...net.weights.values()], [{ shape: [2], data: Float32Array.of(3, 4) }]);
});
