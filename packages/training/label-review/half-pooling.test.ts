import assert from 'node:assert/strict';
import { it } from 'node:test';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { fromFloat16, toFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { clipPoolings, poolClip } from '@thaw/graph/head-search/clip-pooling.ts';
import { halfPooling } from './half-pooling.ts';

it('every pooling agrees with that of the head search', () => {
  const stream = keyedStream(1, 'example');
  for (const shape of [
    [12, 2, 2, 8],
    [8, 4, 2, 5],
    [4, 1, 1, 3],
  ]) {
    const row = viewBytes(toFloat16(Float32Array.from({ length: elementsOf(shape) }, () => 8 * stream.uniform() - 4)));
    for (const pooling of clipPoolings) {
      const pool = halfPooling(shape, pooling);
      const [expected, found] = [poolClip(fromFloat16(row), shape, pooling), pool(row)];
      assert.equal(found.length, expected.length);
      assert.ok(
        found.every((value, i) => Math.abs(value - (expected[i] as number)) < 1e-5),
        `${shape} ${pooling}`,
      );
      assert.deepEqual(pool(row), found);
    }
  }
});

it('extreme values are exact, and an infinity is NaN', () => {
  const row = viewBytes(toFloat16(Float32Array.of(2 ** -24, -65_504, 0, Number.POSITIVE_INFINITY)));
  assert.deepEqual([...halfPooling([1, 1, 1, 4], 'mean')(row)], [2 ** -24, -65_504, 0, Number.NaN]);
});
