import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobState } from '../state/state.ts';
import { withoutDowntime } from './progression.ts';

test('the downtime between a stop and a resume is excluded from the job, epoch and current stage times', () => {
  const stages = [
    { startedAt: 10, endedAt: 20 },
    { startedAt: 30, endedAt: null },
  ];
  const state = {
    startedAt: 5,
    cursor: { epochStartedAt: 40 },
    stages,
    resumed: { times: 1, stepsRedone: 0, at: { stoppedAt: 100 } },
  } as unknown as JobState;
  const moved = withoutDowntime(state, 160);
  assert.deepEqual([moved.startedAt, moved.cursor.epochStartedAt], [65, 100]);
  assert.deepEqual(
    moved.stages.map(({ startedAt }) => startedAt),
    [10, 90],
  );
  assert.equal(withoutDowntime(state, 90).startedAt, 5);
  const running = { ...state, resumed: { ...state.resumed, at: null } };
  assert.equal(withoutDowntime(running, 160), running);
});
