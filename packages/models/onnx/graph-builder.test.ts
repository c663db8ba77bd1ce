import assert from 'node:assert/strict';
import { test } from 'node:test';
import { constantValue, inputValue } from '../program/values.ts';
import { graphBuilder } from './graph-builder.ts';

test('the ONNX graph builder reuses the Transpose node when a tensor is transposed twice the same way', () => {
  for (const [held, wanted, perm] of [
    ['last', 'first', [0, 3, 1, 2]],
    ['first', 'last', [0, 2, 3, 1]],
  ] as const) {
    const [builder, x] = [graphBuilder(['x']), inputValue({ name: 'x', shape: [1, 4, 5, 3] })];
    builder.register(x, held, 'x');
    const turned = `x/channels_${wanted}`;
    assert.deepEqual(
      [wanted, held, wanted].map((layout) => builder.nameOf(x, layout)),
      [turned, 'x', turned],
    );
    assert.deepEqual(
      builder.nodes.map((node) => Object(node).attribute[0].ints),
      [perm],
    );
  }
});

test('the ONNX graph builder stores a constant once per layout (channels-first or channels-last)', () => {
  const [builder, bias] = [graphBuilder([]), constantValue({ name: 'bias', shape: [2] }, () => Float32Array.of(1, 2))];
  for (const layout of ['last', 'first', 'last', 'first'] as const) builder.nameOf(bias, layout);
  assert.deepEqual(
    builder.constants.map(({ shape }) => shape),
    [[2], [2, 1, 1]],
  );
});
