import assert from 'node:assert/strict';
import { test } from 'node:test';
import { largeTensor, storedFormOf } from './large-tensor.ts';
import { channelsLast, transposed } from './layouts.ts';

const counted = (...shape: number[]) => ({
  shape,
  data: Float32Array.from({ length: shape.reduce((product, size) => product * size) }, (_, i) => i),
});

test('the tiled matrix transpose is correct for dimensions that are not multiples of the tile size', () => {
  for (const rows of [1, 7, 8, 21]) {
    for (const columns of [1, 63, 64, 131]) {
      const data = Float32Array.from({ length: rows * columns }, (_, i) => (i % rows) * columns + Math.floor(i / rows));
      assert.deepEqual(transposed(counted(rows, columns)), { shape: [columns, rows], data });
    }
  }
});

test('channelsLast converts a kernel from [out, in, height, width] to [height, width, in, out]', () => {
  for (const [outputs, inputs, side] of [
    [9, 5, 3],
    [9, 1, 3],
    [2, 70, 1],
  ] as const) {
    const locations = side * side;
    const data = Float32Array.from({ length: outputs * inputs * locations }, (_, i) => {
      const [location, input, output] = [
        Math.floor(i / outputs / inputs),
        Math.floor(i / outputs) % inputs,
        i % outputs,
      ];
      return (output * inputs + input) * locations + location;
    });
    assert.deepEqual(channelsLast(counted(outputs, inputs, side, side)), {
      shape: [side, side, inputs, outputs],
      data,
    });
  }
});

test('a lazily loaded tensor and its transpose have different cache keys', () => {
  const { shape, data } = counted(3, 3);
  const large = largeTensor(shape, { type: 'F32', origin: 'a file' }, () => data);
  const origins = [large, transposed(large), channelsLast(large)].map((tensor) => storedFormOf(tensor)?.origin);
  assert.equal(new Set(origins).size, 3);
  assert.equal(transposed(transposed(large)), large);
});

test('transposing a lazily loaded tensor does not invent a cache key for it', () => {
  const { shape, data } = counted(3, 3);
  const large = largeTensor(shape, { type: 'F32' }, () => data);
  for (const moved of [transposed(large), channelsLast(large)]) assert.deepEqual(storedFormOf(moved), { type: 'F32' });
});
