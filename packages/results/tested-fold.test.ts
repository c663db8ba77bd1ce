import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { newTally } from '@thaw/tasks/evaluation/totals.ts';
import { regression } from '@thaw/tasks/objectives/regression/regression.ts';
import { evaluated } from '@thaw/tasks/objectives/testing/evaluated.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { poolFolds, type TestedFold, testedFoldVersion } from './tested-fold.ts';

const task = 'imageClassification';
const { evaluation } = objectiveOf(task);
const network = { outputs: 2, scale: unscaled };

/** Accumulates predictions for samples of class `label`, with this probability for class b. */
function sumsOf(samples: readonly (readonly [label: number, ofB: number])[]) {
  const part = newTally();
  const counting = evaluation.accumulator({ ...network, samples: samples.length, temperatures: [], isTest: true });
  for (const [sample, [label, ofB]] of samples.entries()) {
    part.add('loss', 1);
    counting.add(part, { sample, label, loss: 1, outputs: Float32Array.of(1 - ofB, ofB) });
  }
  const counted = { part: 0, count: samples.length, badSamples: 0, ...part.totals() };
  return sumEvaluated([{ parts: [counted], counts: counting.counts() }]);
}

function aFold(samples: Parameters<typeof sumsOf>[0], names = ['a', 'b']): TestedFold {
  return { version: testedFoldVersion, task, names, outputs: 2, scale: unscaled, sums: sumsOf(samples) };
}

test('cross-validation metrics are computed over the predictions of all folds together', () => {
  const [first, second] = [
    [
      [0, 0.1],
      [1, 0.9],
      [1, 0.2],
    ],
    [
      [0, 0.6],
      [0, 0.3],
    ],
  ] as const;
  const together = poolFolds([aFold(first), aFold(second)]);
  const all = sumsOf([...first, ...second]);
  assert.deepEqual({ ...together, ...evaluation.metrics(all, network) }, together);
  assert.deepEqual(
    [together?.accuracy, together?.confusion],
    [
      0.6,
      [
        [2, 1],
        [1, 1],
      ],
    ],
  );
});

test('cross-validation gives no combined metrics if the folds have different classes', () => {
  assert.equal(poolFolds([aFold([[0, 0.1]]), aFold([[0, 0.1]], ['a', 'c'])]), null);
  const fold = aFold([[0, 0.1]]);
  assert.equal(poolFolds([fold, fold, { ...fold, outputs: 3 }]), null);
  assert.equal(poolFolds([]), null);
});

test('cross-validation combines regression errors correctly even if the folds standardize labels differently', () => {
  const foldOf = (deviation: number, label: number, answer: number): TestedFold => {
    const own = { outputs: 1, scale: { scale: deviation, offset: deviation } };
    const { sums } = evaluated(regression, own, [{ label, outputs: [answer] }]);
    return { version: testedFoldVersion, task: 'regression', names: [], ...own, sums };
  };
  const together = poolFolds([foldOf(2, 0, 1), foldOf(8, 8, 5)]);
  assert.deepEqual(together, { ...together, mae: (1 + 3) / 2, r2: 1 - (1 + 9) / (16 + 16) });
});
