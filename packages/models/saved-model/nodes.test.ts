import assert from 'node:assert/strict';
import { test } from 'node:test';
import { constantIn, constantValue } from '../program/values.ts';
import { dilateKernel } from './nodes.ts';

test('SavedModel export dilates a convolution kernel by inserting zeros between its rows or columns', () => {
  const kernel = constantValue({ name: 'kernel', shape: [2, 2, 2, 1] }, () =>
    Float32Array.of(1, -1, 2, -2, 3, -3, 4, -4),
  );
  // biome-ignore format: a table
  for (const [dilations, shape, values] of [
    [[1, 2], [2, 3, 2, 1], [1, -1, 0, 0, 2, -2, 3, -3, 0, 0, 4, -4]],
    [[2, 1], [3, 2, 2, 1], [1, -1, 2, -2, 0, 0, 0, 0, 3, -3, 4, -4]],
  ] as const) {
    const spread = dilateKernel(kernel, dilations);
    assert.deepEqual([spread.shape, constantIn(spread)], [shape, Float32Array.from(values)]);
  }
});
