import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { sparseOf } from '../../evaluation/sparse-counts.ts';
import { addTotals, newTally } from '../../evaluation/totals.ts';
import { metricsOf, perClassMetrics } from './metrics.ts';
import { countPrediction } from './tally.ts';

function sumsOf(confusion: readonly number[], sums: EvaluationSums['sums'] = {}): EvaluationSums {
  const count = confusion.reduce((sum, samples) => sum + samples, 0);
  return { count, badSamples: 0, sums, counts: { confusion: sparseOf(confusion) }, kept: {} };
}

function countedBy(answers: readonly { readonly truth: number; readonly guess: number }[]): EvaluationSums {
  const tally = newTally();
  for (const [sample, { truth, guess }] of answers.entries()) {
    const probabilities = Float32Array.from({ length: 4 }, (_, label) => (label === guess ? 0.7 : 0.1));
    countPrediction(tally, { sample, truth, probabilities }, { temperatures: [], isTest: false });
  }
  return { ...tally.totals(), count: answers.length, badSamples: 0 };
}

it('macro-F1 is averaged over the classes that occur in the labels or the predictions', () => {
  const cells = fc.array(fc.nat(1000), { minLength: 9, maxLength: 9 });
  fc.assert(
    fc.property(cells, (confusion) => {
      const f1s: number[] = [];
      for (const c of [0, 1, 2]) {
        let [tp, fp, fn] = [0, 0, 0];
        for (const truth of [0, 1, 2]) {
          for (const guess of [0, 1, 2]) {
            const n = confusion[truth * 3 + guess] ?? 0;
            if (truth === c && guess === c) tp += n;
            else if (guess === c) fp += n;
            else if (truth === c) fn += n;
          }
        }
        if (tp + fp + fn > 0) f1s.push((2 * tp) / (2 * tp + fp + fn));
      }
      const expected = f1s.length === 0 ? 0 : f1s.reduce((a, b) => a + b, 0) / f1s.length;
      assert.ok(Math.abs(metricsOf(sumsOf(confusion), 3).macroF1 - expected) < 1e-12);
    }),
  );
});

/** Predictions split across three trainers. Any of the four classes may have no sample. */
const dealt = fc.array(fc.record({ truth: fc.nat(3), guess: fc.nat(3), trainer: fc.nat(2) }), { maxLength: 60 });

it('balanced accuracy is averaged over the classes that have samples', () => {
  fc.assert(
    fc.property(dealt, (answers) => {
      const shares = [0, 1, 2, 3].flatMap((label) => {
        const own = answers.filter(({ truth }) => truth === label);
        return own.length === 0 ? [] : [own.filter(({ guess }) => guess === label).length / own.length];
      });
      const expected = shares.reduce((sum, share) => sum + share, 0) / Math.max(shares.length, 1);
      assert.ok(Math.abs(metricsOf(countedBy(answers), 4).balancedAccuracy - expected) < 1e-12);
    }),
  );
});

it('metrics are bitwise identical for any number of trainers', () => {
  fc.assert(
    fc.property(dealt, (answers) => {
      const parts = [2, 0, 1].map((trainer) => countedBy(answers.filter((one) => one.trainer === trainer)));
      const sums = { ...addTotals(parts), count: answers.length, badSamples: 0 };
      assert.deepEqual(metricsOf(sums, 4), metricsOf(countedBy(answers), 4));
    }),
  );
});

it('the mean loss and the accuracy are computed from the summed loss and the confusion matrix', () => {
  assert.deepEqual(
    { ...metricsOf(sumsOf([2, 1, 0, 1], { loss: 6 * fixedPointScale }), 2), macroF1: 0 },
    { loss: 1.5, accuracy: 0.75, balancedAccuracy: (2 / 3 + 1) / 2, macroF1: 0, auc: 0.5, count: 4 },
  );
});

it('top-5 accuracy is reported only if there are more than five classes', () => {
  const five = sumsOf([4], { topFive: 3 * fixedPointScale });
  assert.equal(metricsOf(five, 6).top5, 0.75);
  assert.equal('top5' in metricsOf(five, 5), false);
});

it('a class that is never predicted has precision 0, not NaN', () => {
  const [first] = perClassMetrics(sparseOf([0, 3, 0, 5]), 2);
  assert.deepEqual(first, { precision: 0, recall: 0, f1: 0, support: 3, predicted: 0 });
});

it('macro-F1 excludes a class that has no samples and is never predicted', () => {
  assert.equal(metricsOf(sumsOf([2, 0, 0, 0, 0, 0, 0, 0, 3]), 3).macroF1, 1);
});
