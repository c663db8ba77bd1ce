import assert from 'node:assert/strict';
import { test } from 'node:test';
import { notANumber, sumVectors } from '@thaw/common/wire/frames/announcement.ts';
import { addPooled, statisticsOf, toWords } from './feature-statistics.ts';

function wordsOf(width: number, sample: readonly number[]): BigInt64Array {
  const sums = new Float64Array(2 * width + 1);
  addPooled(sums, Float32Array.from(sample));
  return toWords(sums);
}

for (const scale of [1e-5, 1, 1e6]) {
  test(`feature means and variances are combined correctly across shards for values of magnitude ${scale}`, () => {
    const shards = [
      [-2, 7, -4, 7],
      [0, 7, 2, 7],
    ].map((sample) =>
      wordsOf(
        2,
        sample.map((value) => value * scale),
      ),
    );
    const found = [...statisticsOf(sumVectors(shards)).values()].map(({ data }, index) =>
      Array.from(data, (value) => Number((value / scale ** (index + 1)).toFixed(3))),
    );
    assert.deepEqual(found, [
      [-1, 7],
      [4.08, 0.08],
    ]);
  });
}

test('a fixed-point sum of features is set to NaN instead of overflowing', () => {
  assert.ok(wordsOf(1, [1e9]).includes(notANumber));
});
