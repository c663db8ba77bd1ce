import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { joinedCells, ScoreTally, scoresOf } from './scores.ts';

/** The probabilities that come back from the counts, the highest first. */
function kept(values: readonly number[], samples: number): readonly number[] {
  const tally = new ScoreTally(1, samples);
  for (const value of values) tally.add(0, true, value);
  return Array.from(scoresOf(tally.counts(), 0).cuts, ({ probability }) => probability);
}

test('multi-label evaluation records the scores of a small dataset without rounding', () => {
  const probability = fc.float({ min: 0, max: 1, noNaN: true });
  const near = probability.map((one) => Math.fround(1 - one * 2 ** -12));
  fc.assert(
    fc.property(fc.array(fc.oneof(probability, near), { maxLength: 30 }), (values) => {
      const expected = [...new Set(values.map((one) => one + 0))].sort((a, b) => b - a);
      assert.deepEqual(kept(values, values.length), expected);
    }),
  );
});

test('the score histogram of a very large dataset still distinguishes probabilities close to 0 or 1', () => {
  assert.deepEqual(
    [joinedCells(100, 40_000), joinedCells(100, 42_000), joinedCells(600, 50_000)],
    [1, 2 ** 14, 2 ** 17],
  );
  const [sure, surer, low = 0, lower = 0] = [0.9999, 0.99999, 0.001, 0.0001];
  const found = kept([surer, sure, low, lower], 1e7);
  assert.equal(found.length, 4);
  for (const [i, value] of [surer, sure, low, lower].entries()) {
    const distance = Math.min(value, 1 - value);
    assert.ok(Math.abs((found[i] as number) - value) <= distance / 64, `${found[i]} for ${value}`);
  }
});

test('multi-label evaluation starts rounding scores once there are more than 2²² of them', () => {
  const neighbours = [0.25 + 3 * 2 ** -25, 0.25 + 2 ** -25];
  assert.deepEqual([kept(neighbours, 2 ** 22), kept(neighbours, 2 ** 22 + 1)], [neighbours, [0.25]]);
});

test('each label has separate score histograms for positive and negative samples', () => {
  const tally = new ScoreTally(2, 3);
  for (const [isOwn, probability] of [[false, 0.25], [true, 0.25], [false, 0.75]] as const) tally.add(1, isOwn, probability); // biome-ignore format: a table
  assert.deepEqual(Object.keys(tally.counts()), ['with 1', 'without 1']);
  const { support, others, cuts } = scoresOf(tally.counts(), 1);
  assert.deepEqual([support, others], [1, 2]);
  assert.deepEqual(
    [...cuts],
    [
      { probability: 0.75, right: 0, wrong: 1 },
      { probability: 0.25, right: 1, wrong: 2 },
    ],
  );
});
