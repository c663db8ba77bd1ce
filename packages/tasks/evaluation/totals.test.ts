import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { addTotals, newTally, retainedMax, retainedSamplesProblem, type Totals } from './totals.ts';

/** One sample's contribution. There are few names and ranks, so that they collide. */
const drawn = fc.record({
  name: fc.constantFrom('a', 'b'),
  amount: fc.constantFrom(-1.5, 0, 2 ** -24, 3),
  cell: fc.nat(5),
  rank: fc.constantFrom(0.5, 0.75, 1),
});
const samples = fc.array(drawn, { maxLength: 60 }).map((all) => all.map((one, sample) => ({ sample, ...one })));
type Sample = ReturnType<typeof samples.generate>['value_'][number];

function totalsOf(all: readonly Sample[]): Totals {
  const tally = newTally();
  for (const { sample, name, amount, cell, rank } of all) {
    tally.add(name, amount);
    tally.count(name, cell);
    tally.keep(name, { sample, rank, about: { cell } });
  }
  return tally.totals();
}

it('evaluation totals do not depend on the order in which samples are added', () => {
  fc.assert(
    fc.property(samples, fc.integer({ min: 1, max: 8 }), (all, size) => {
      const parts = Array.from({ length: Math.ceil(all.length / size) }, (_, i) => all.slice(i * size, (i + 1) * size));
      const added = addTotals(parts.map(totalsOf));
      assert.deepEqual(addTotals(parts.map((part) => totalsOf(part.toReversed())).reverse()), added);
      for (const name of Object.keys(added.sums)) {
        const own = all.filter((one) => one.name === name);
        assert.equal((added.sums[name] ?? 0) / 2 ** 24, own.reduce((sum, { amount }) => sum + amount, 0)); // biome-ignore format: short
        assert.equal(added.counts[name]?.counts.reduce((sum, count) => sum + count, 0), own.length); // biome-ignore format: short
        const ranked = own.toSorted((a, b) => b.rank - a.rank || a.sample - b.sample).slice(0, retainedMax);
        assert.deepEqual(added.kept[name]?.samples.map(({ sample }) => sample), ranked.map(({ sample }) => sample)); // biome-ignore format: short
      }
    }),
  );
});

it('an evaluation accumulator keeps only the eight worst samples as examples for the report', () => {
  const tally = newTally();
  for (let sample = 0; sample < 12; sample++) tally.keep('worst', { sample, rank: sample % 3, about: {} });
  const { samples: kept = [] } = tally.totals().kept.worst ?? {};
  assert.deepEqual(
    kept.map(({ sample }) => sample),
    [2, 5, 8, 11, 1, 4, 7, 10],
  );
  assert.equal(retainedSamplesProblem(kept, 12), null);
  assert.match(retainedSamplesProblem(kept, 11) ?? '', /invalid sample: .*"sample":11/);
  assert.match(retainedSamplesProblem([{ sample: 0, rank: Number.NaN, about: {} }], 12) ?? '', /invalid sample/);
  assert.equal(retainedSamplesProblem([...kept, ...kept], 12), '16 samples; expected at most 8');
});

it('summing evaluation losses throws an error if the total exceeds the safe integer range', () => {
  const half = { sums: { loss: 2 ** 52 }, counts: {}, kept: {} };
  assert.equal(addTotals([half]).sums.loss, 2 ** 52);
  assert.throws(() => addTotals([half, half]), /9007199254740992 of loss .*integer/);
});

it('evaluation losses are summed in fixed point, so that the sum has no floating-point error', () => {
  const tally = newTally();
  for (const units of [0.75, 0.75, 2.25]) tally.add('loss', units * 2 ** -24);
  tally.count('hits', 10, 3);
  tally.count('hits', 9);
  tally.count('hits', 4, 0);
  assert.deepEqual(tally.totals(), {
    sums: { loss: 4 },
    counts: { hits: { cells: [9, 10], counts: [1, 3] } },
    kept: {},
  });
});

it('partial evaluation results merge to identical JSON in any order', () => {
  const parts = ['b', 'a'].map((name) => ({ sums: { [name]: 1 }, counts: {}, kept: {} }));
  assert.equal(JSON.stringify(addTotals(parts)), JSON.stringify(addTotals(parts.toReversed())));
});
