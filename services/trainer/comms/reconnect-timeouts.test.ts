import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerMilliseconds, coordinatorSeconds } from './reconnect-timeouts.ts';

test('the coordinator timeout is 10 s before admission, 10 minutes after, and unlimited under a launcher', () => {
  const seconds = (launched: boolean) => [false, true].map((isWelcome) => coordinatorSeconds({ launched, isWelcome }));
  assert.deepEqual(seconds(false), [10, 600]);
  assert.deepEqual(seconds(true), [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
});

test('the broker reconnect timeout is one minute, or ten minutes under a launcher', () => {
  assert.deepEqual(
    [false, true].map((launched) => brokerMilliseconds({ launched })),
    [60_000, 600_000],
  );
});
