import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPlan, JobDriver } from '../../testing/builders.ts';
import { scheduleOf } from './checkpoint.ts';

test('a checkpoint includes the metrics that were measured before training started', () => {
  const { state } = new JobDriver(aPlan({ prompts: [] })).gather(2).runToEnd();
  const { cursor, stages, latestState, startedAt, baseline } = state;
  const previousTask = { loss: 0.5, accuracy: 0.75, macroF1: 0.7, count: 10 };
  assert.deepEqual(scheduleOf({ ...state, previousTask } as typeof state), {
    cursor,
    stages,
    latestState,
    startedAt,
    previousTask,
    baseline,
  });
});
