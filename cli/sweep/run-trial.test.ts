import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { summarize } from '@thaw/results/run-summary.ts';
import { trialProgress } from './run-trial.ts';

const shape = { sharedStages: 1, sharedEpochs: 2, epochs: 4, order: [], early: [], metric: 'accuracy' };
const figures = (accuracy: number) => ({ validation: { loss: 1, accuracy, count: 9 } });
const head = { kind: 'stageReused', stage: 0, epochs: 2, lastEpoch: 1, bestEpoch: 1, ...figures(0.9) };
const progress = (...events: readonly object[]) =>
  trialProgress(
    summarize([{ kind: 'jobStarted', stages: ['head', 'all'] }, head, ...events] as unknown as JobEvent[]),
    shape,
  );

test("a trial's progress is counted in epochs since the end of the stages it shares with other trials", () => {
  assert.deepEqual(progress(), { standing: null, isTrained: false });
  const { standing } = progress({ kind: 'epochEvaluated', stage: 1, epoch: 2, ...figures(0.5) });
  assert.deepEqual(standing, { epochs: 1, value: 0.5, loss: 1 });
});

test('a resumed trial counts each epoch once, including the epochs before the resume', () => {
  const kept = { kind: 'stageContinued', stage: 1, epochs: 2, lastEpoch: 3, bestEpoch: 2, ...figures(0.8) };
  const more = { kind: 'epochEvaluated', stage: 1, epoch: 4, ...figures(0.7) };
  assert.deepEqual(progress(kept).standing, { epochs: 2, value: 0.8, loss: 1 });
  const whole = progress(kept, more, more, { kind: 'stageEnded', stage: 1 });
  assert.deepEqual(whole, { standing: { epochs: 3, value: 0.8, loss: 1 }, isTrained: true });
});

test('a trial that reuses a cached result for its last training stage is marked as finished training', () => {
  const last = { kind: 'stageReused', stage: 1, epochs: 3, lastEpoch: 4, bestEpoch: 3, ...figures(0.8) };
  assert.deepEqual(progress(last), { standing: { epochs: 3, value: 0.8, loss: 1 }, isTrained: true });
});
