import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { denseOf } from '../../evaluation/sparse-counts.ts';
import { newTally, type Totals } from '../../evaluation/totals.ts';
import { type ClassifiedSample, countPrediction } from './tally.ts';

/** Few distinct probabilities, including bin edges, so that ties are frequent. */
const probability = fc.constantFrom(0, 0.05, 0.1, 0.5, 0.7, 0.95, 1).map(Math.fround);
const answers = fc
  .array(fc.record({ truth: fc.nat(2), prediction: fc.nat(2), probability }), { maxLength: 40 })
  .map((all) => all.map((one, sample) => ({ sample, ...one })));

/** The others are a little less probable than the prediction. */
function answerOf({
  sample,
  truth,
  prediction,
  probability: largest,
}: { prediction: number; probability: number } & Omit<ClassifiedSample, 'probabilities'>): ClassifiedSample {
  const probabilities = new Float32Array(3).fill(largest - 0.01);
  probabilities[prediction] = largest;
  return { sample, truth, probabilities };
}

function tallied(all: readonly ClassifiedSample[]): Totals {
  const tally = newTally();
  for (const one of all) countPrediction(tally, one, { temperatures: [], isTest: true });
  return tally.totals();
}

test('confidence bins and the most confident errors do not depend on the sample order', () => {
  fc.assert(
    fc.property(answers, fc.nat(), (all, cut) => {
      const totals = tallied(all.map(answerOf));
      const column = (name: string): number[] => [...denseOf(totals.counts[name] ?? { cells: [], counts: [] }, 10)];
      const cells = Array.from({ length: 10 }, (_, cell) =>
        all.filter(({ probability: p }) => (p >= cell / 10 && p < (cell + 1) / 10) || (cell === 9 && p === 1)),
      );
      assert.deepEqual(column('confidence'), cells.map(({ length }) => length)); // biome-ignore format: short
      assert.deepEqual(
        column('confidenceRight'),
        cells.map((of) => of.filter(({ truth, prediction }) => truth === prediction).length),
      );
      assert.deepEqual(
        column('confidenceSum'),
        cells.map((of) => of.reduce((sum, { probability: p }) => sum + Math.round(p * 2 ** 24), 0)),
      );
      const wrong = all.filter(({ truth, prediction }) => truth !== prediction);
      wrong.sort((a, b) => b.probability - a.probability || a.sample - b.sample);
      assert.deepEqual(
        (totals.kept.mistakes?.samples ?? []).map(({ sample, rank, about }) => ({
          sample,
          ...about,
          probability: rank,
        })),
        wrong.slice(0, 8),
      );
      const at = cut % (all.length + 1);
      assert.deepEqual(tallied([...all.slice(at), ...all.slice(0, at)].reverse().map(answerOf)), totals);
    }),
  );
});

test('classification evaluation fails on a NaN probability, and names the sample', () => {
  const one = { sample: 3, truth: 0, probabilities: Float32Array.of(Number.NaN, Number.NaN) };
  assert.throws(() => tallied([one]), { name: 'ThawError(NonFinite)', message: /test sample 3 is NaN/ });
});
