import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { newTally } from '../../evaluation/totals.ts';
import { countPredictions, predictionCounts, tuneConfidenceThreshold } from './operating-point.ts';

function counted(hits: readonly number[], misses: readonly number[], threshold = 0.5) {
  const part = newTally();
  const found = [misses, hits].flatMap((scores, right) =>
    scores.map((score) => ({ score: Math.fround(score), right, ignored: 0 })),
  );
  countPredictions(part, [{ found, objects: hits.length }], threshold);
  return part.totals();
}

test('the tuned confidence threshold is a round number between the scores of true and false positives', () => {
  for (const [hits, misses, threshold] of [
    [[0.9, 0.8], [0.2, 0.1], 0.5],
    [[0.25, 0.2], [0.05], 0.1],
    [[0.9999, 0.999], [0.99, 0.9], 0.997],
    [[0.98], [], 0.5],
    [[], [0.5], undefined],
  ] as const)
    assert.equal(tuneConfidenceThreshold(counted(hits, misses)), threshold);
});

test('confidence threshold tuning is not misled by a single true positive with a very low score', () => {
  const hits = [...Array<number>(19).fill(0.8), 0.1];
  assert.equal(tuneConfidenceThreshold(counted(hits, [0.9, 0.9, 0.9, ...Array<number>(30).fill(0.09)])), 0.39);
});

test('the tuned confidence threshold gives an F1 within half a standard error of the best possible', () => {
  const scores = fc.array(
    fc.integer({ min: 20, max: 1000 }).map((one) => Math.fround(one / 1000)),
    { minLength: 1, maxLength: 20 },
  );
  fc.assert(
    fc.property(scores, scores, (hits, misses) => {
      const f1At = (threshold?: number): number => {
        const { correct, predicted, labeled } = predictionCounts(counted(hits, misses, threshold));
        return (2 * correct) / (predicted + labeled);
      };
      const best = Math.max(...hits.map(f1At));
      assert.ok(f1At(tuneConfidenceThreshold(counted(hits, misses))) >= best - 0.2501 / Math.sqrt(hits.length));
    }),
    { seed: 1 },
  );
});
