import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPlan, JobDriver } from '../../testing/builders.ts';
import { continueLog, eventLine, record } from './event-log.ts';

test('event sequence numbers are consecutive, and continue after the last event in the log file', () => {
  const { state } = new JobDriver(aPlan());
  const logged = record(record(state, 5, { kind: 'jobCancelled', reason: 'a' }), 6, {
    kind: 'jobCancelled',
    reason: 'b',
  });
  assert.deepEqual(
    logged.outbox.map(({ id, sequence }) => [id, sequence]),
    [
      ['1.1', 1],
      ['1.2', 2],
    ],
  );
  assert.equal(
    eventLine(logged.outbox[0] as (typeof logged.outbox)[0]),
    '{"id":"1.1","sequence":1,"at":"1970-01-01T00:00:00.005Z","kind":"jobCancelled","reason":"a"}',
  );
  const ahead = continueLog(logged, 1);
  assert.deepEqual([ahead.eventSequence, ahead.outbox.length], [2, 1]);
  assert.deepEqual([continueLog(logged, 9).eventSequence, continueLog(logged, 9).outbox.length], [9, 0]);
});
