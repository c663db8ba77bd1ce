import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { evaluated } from '../testing/evaluated.ts';
import { classification } from './classification.ts';
import { logitsOfClasses } from './losses.ts';
import { crossEntropies } from './metrics.ts';
import { storedCalibrationSchema } from './stored-calibration.ts';

test('top-5 ranks by probability, with ties going to the lower index', () => {
  const outputs = [0.1, 0.3, 0.05, 0.1, 0.2, 0.1, 0.15];
  const isAmong = (label: number) =>
    evaluated(classification, { outputs: 7, scale }, [{ label, outputs }]).metrics.top5;
  assert.deepEqual([0, 1, 2, 3, 4, 5, 6].map(isAmong), [1, 1, 0, 1, 1, 0, 1]);
});

test('classification evaluation reports the AUC and the worst mistakes', () => {
  const answers = [0.1, 0.6, 0.4, 0.9].map((ofSecond, i) => ({
    label: i < 2 ? 0 : 1,
    outputs: [1 - ofSecond, ofSecond],
  }));
  const { metrics, problem, details } = evaluated(classification, { outputs: 2, scale }, answers);
  // Three of the four pairs are in the right order.
  assert.deepEqual([metrics.auc, problem], [0.75, null]);
  const { worstMistakes } = details(['cat', 'dog'], { ids: ['a', 'b'] });
  assert.deepEqual(
    worstMistakes.map(({ id }) => id),
    ['b', 'sample 2'],
  );
});

test('evaluation computes the cross-entropy at each candidate calibration temperature', () => {
  const network = { outputs: 2, scale, temperatures: [1, 2] };
  const { sums } = evaluated(
    classification,
    network,
    [0, 1].map((label) => ({ label, outputs: [0.2, 0.8] })),
  );
  // At 2 the odds are their root, 1 to 2.
  assertNear(
    crossEntropies(sums, network.temperatures).map((sum) => sum / fixedPointScale),
    [-Math.log(0.2 * 0.8), -Math.log((1 / 3) * (2 / 3))],
  );
});

test('converting probabilities to logits gives finite values, even for 0 and 1', () => {
  const logits = (kind: 'crossEntropy' | 'binaryCrossEntropy') =>
    logitsOfClasses(Float32Array.of(0.2, 0, 1), { kind, labelSmoothing: 0 });
  assertNear(logits('crossEntropy'), [Math.log(0.2), -126 * Math.LN2, 0]);
  assertNear(logits('binaryCrossEntropy'), [Math.log(0.2 / 0.8), -126 * Math.LN2, 24 * Math.LN2]);
});

test('misclassified samples and confidence histograms are collected only for the test set', () => {
  const { sums } = evaluated(classification, { outputs: 2, scale, isTest: false }, [{ label: 0, outputs: [0.2, 0.8] }]);
  assert.deepEqual(
    [sums.kept, Object.keys(sums.counts).sort()],
    [{}, ['confusion', 'negativeScores', 'positiveScores']],
  );
});

test('a stored calibration temperature must be positive', () => {
  const isRead = (temperature: number) =>
    storedCalibrationSchema.safeParse({ version: 1, temperature, samples: 0 }).success;
  assert.deepEqual([-1, 0, 0.25, 16].filter(isRead), [0.25, 16]);
});
