import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerMilliseconds, coordinatorSeconds } from './patience.ts';

test('a coordinator is waited for 10 s by a stranger, 10 minutes by a member, and for ever under a launcher', () => {
  const seconds = (launched: boolean) => [false, true].map((isWelcome) => coordinatorSeconds({ launched, isWelcome }));
  assert.deepEqual(seconds(false), [10, 600]);
  assert.deepEqual(seconds(true), [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
});

test('a broker is tried for a minute, and for ten where it is restarted', () => {
  assert.deepEqual(
    [false, true].map((launched) => brokerMilliseconds({ launched })),
    [60_000, 600_000],
  );
});
