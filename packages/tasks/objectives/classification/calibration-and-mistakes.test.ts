import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPlan, aStage, JobDriver } from '@thaw/coordinator/testing/builders.ts';
import { type EvaluationSums, sumEvaluated } from '../../evaluation/evaluation-sums.ts';
import { newTally } from '../../evaluation/totals.ts';
import { calibrationMetrics, calibrationOf, worstMistakes } from './calibration-and-mistakes.ts';
import { countPrediction } from './tally.ts';

/**
 * The sums that a trainer counts for samples of two classes. `probabilities`: those of the first class, which is the
 * truth.
 */
function counted(probabilities: readonly number[], temperatures: readonly number[] = []): EvaluationSums {
  const tally = newTally();
  for (const [sample, probability] of probabilities.entries()) {
    const answer = { sample, truth: 0, probabilities: Float32Array.of(probability, 1 - probability) };
    countPrediction(tally, answer, { temperatures, isTest: true });
  }
  const part = { part: 0, count: probabilities.length, badSamples: 0, ...tally.totals() };
  return sumEvaluated([{ parts: [part], counts: {} }]);
}

it('the calibration report gives the accuracy and mean confidence of each confidence bin', () => {
  const calibration = calibrationOf(counted([0.75, 0.75, 0.25, 1]), 'confidence');
  assert.equal(calibration.length, 10);
  assert.deepEqual(calibration[7], { count: 3, correct: 2, confidence: 0.75 });
  assert.deepEqual(calibration[9], { count: 1, correct: 1, confidence: 1 });
  assert.deepEqual(calibration[0], { count: 0, correct: 0, confidence: 0 });
  assert.deepEqual(calibrationMetrics(calibration), { meanConfidence: 0.8125, accuracy: 0.75, error: 0.0625 });
});

it('the calibration report includes temperature-scaled confidences only if a temperature is given', () => {
  assert.deepEqual(calibrationOf(counted([0.75]), 'temperedConfidence'), []);
  const [plain, tempered] = (['confidence', 'temperedConfidence'] as const).map((name) =>
    calibrationOf(counted([0.95], [2]), name).findIndex(({ count }) => count > 0),
  );
  assert.deepEqual([plain, tempered], [9, 8]);
});

it('misclassified samples are listed with the most confident prediction first', () => {
  assert.deepEqual(worstMistakes(counted([0.25, 0.75, 0, 0.25])), [
    { sample: 2, truth: 0, prediction: 1, probability: 1 },
    { sample: 0, truth: 0, prediction: 1, probability: 0.75 },
    { sample: 3, truth: 0, prediction: 1, probability: 0.75 },
  ]);
});

it('collecting misclassified test samples for the report does not change the test metrics', () => {
  const play = () => new JobDriver(aPlan({ replicas: 1, stages: [aStage({ steps: 4 })] })).gather(1);
  const tested = play();
  while (tested.kind() !== 'evaluate' || tested.work('evaluate').split !== 'test') tested.reportAll([5]);
  const [[from, report] = assert.fail('no report')] = tested.reports([5]);
  const samples = [{ sample: 3, rank: 0.9, about: { truth: 0, prediction: 1 } }];
  const parts = (report.evaluated?.parts ?? []).map((part) => ({ ...part, kept: { mistakes: { samples } } }));
  const evaluated = { parts, counts: report.evaluated?.counts ?? {} };
  tested.dispatch({ kind: 'report', from, report: { ...report, evaluated } });
  assert.deepEqual(tested.state.test, play().runToEnd([5]).state.test);
  const { testSums } = tested.state.pending;
  assert.ok(testSums);
  assert.deepEqual(
    worstMistakes(testSums).map(({ sample }) => sample),
    [3, 3, 3],
  );
  assert.deepEqual(calibrationOf(testSums, 'confidence'), [], 'nobody has said how sure it was');
});
