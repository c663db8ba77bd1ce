import assert from 'node:assert/strict';
import { test } from 'node:test';
import { modelMessage } from '../messages.ts';
import { decodeModel } from './onnx-model.ts';

const named = (...names: readonly string[]) => names.map((name) => ({ name }));
const decoded = (graph: object, sets: readonly object[] = []) =>
  decodeModel(modelMessage.encode(modelMessage.fromObject({ graph, sets })).finish(), 'net.onnx');

test('ONNX import selects a standard transformers output such as logits, or else the first output', () => {
  const outputs = ['hidden', 'pooler_output', 'image_embeds', 'logits'];
  for (const [i, name] of outputs.entries()) {
    assert.equal(decoded({ outputs: named(...outputs.slice(0, i + 1), 'other') }).output, name);
  }
  assert.throws(() => decoded({ inputs: named('x') }), { code: 'ModelInvalid', message: /no graph with an output/ });
});

test('ONNX import drops the nodes, weights and inputs that the selected output does not need', () => {
  const { nodes, tensors, inputs } = decoded({
    nodes: [
      { name: 'aside', input: ['other', 'spare'], output: ['unused', ''] },
      { name: 'first', input: ['x', 'kernel'], output: ['map', 'indices'] },
      { name: 'last', input: ['map', ''], output: ['y'] },
    ],
    tensors: named('kernel', 'spare'),
    inputs: named('x', 'kernel', 'other'),
    outputs: named('y'),
  });
  assert.deepEqual(
    [nodes, tensors, inputs].map((list) => list.map(({ name }) => name).join()),
    ['first,last', 'kernel', 'x'],
  );
});

test('ONNX import reads the opset version of the standard domain and ignores that of ai.onnx.ml', () => {
  for (const domain of ['', 'ai.onnx']) {
    assert.equal(
      decoded({ outputs: named('y') }, [
        { domain: 'ai.onnx.ml', version: 3 },
        { domain, version: 17 },
      ]).version,
      17,
    );
  }
});
