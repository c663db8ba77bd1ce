import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobState } from '../core/state/state.ts';
import { bucketWaitStatus, createBucketWait } from './bucket-wait.ts';

const jobWith = (names: string, phase = 'Training') =>
  ({ phase, members: Array.from(names, (incarnation) => ({ incarnation })) }) as unknown as JobState;

/** Only the trainer `b` has a problem. */
function aWait(problem: string | null = null) {
  const told: string[] = [];
  const log = { warn: () => told.push('start'), info: () => told.push('end') } as never;
  const of = (name: string) => ({ bucketProblem: name === 'b' ? '503' : '' }) as Heartbeat__Output;
  return { told, ...createBucketWait({ of }, { log, warn: () => told.push('user'), ownRequests: { problem } }) };
}

test("a running job's status shows that it waits for the bucket while bucket access fails", () => {
  const jobs = [jobWith('ab'), jobWith('a'), jobWith('ab', 'Failed'), jobWith('ab', 'Suspended')];
  assert.deepEqual(jobs.map(aWait().status), [bucketWaitStatus('503'), null, null, null]);
  assert.deepEqual(aWait('no keys').status(jobWith('a')), bucketWaitStatus('no keys'));
});

test('each bucket outage is logged and shown to the user once', () => {
  const { observe, told } = aWait();
  for (const names of ['a', 'ab', 'ab', 'a', 'a', 'b']) observe(jobWith(names));
  assert.deepEqual(told, ['start', 'user', 'end', 'start', 'user']);
});
