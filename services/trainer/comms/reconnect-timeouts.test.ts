import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerMilliseconds, coordinatorSeconds } from './reconnect-timeouts.ts';

test('a manually started trainer waits 10 s for its first connection and 10 minutes for a reconnection', () => {
  const seconds = (launched: boolean) => [false, true].map((isWelcome) => coordinatorSeconds({ launched, isWelcome }));
  assert.deepEqual(seconds(false), [10, 600]);
  assert.deepEqual(seconds(true), [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
});

test('a manually started trainer waits one minute for a lost broker, and a managed trainer ten minutes', () => {
  assert.deepEqual(
    [false, true].map((launched) => brokerMilliseconds({ launched })),
    [60_000, 600_000],
  );
});
