import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cronProblems, nextTime } from './cron-schedule.ts';

test('the next time is after the given one, by the clocks of the time zone', () => {
  const nightly = { schedule: '0 2 * * *', timeZone: 'Europe/Berlin' };
  const first = Date.UTC(2030, 0, 31, 1);
  assert.deepEqual([nextTime(nightly, first - 1000), nextTime(nightly, first)], [first, Date.UTC(2030, 1, 1, 1)]);
});

test('a schedule is a cron expression or macro, not a single date', () => {
  const wrongFields = (schedule: string, timeZone = 'UTC') =>
    cronProblems({ schedule, timeZone }).map(({ path }) => path.join('.'));
  assert.deepEqual(wrongFields('@weekly'), []);
  assert.deepEqual(wrongFields('@weekly', 'Mars/Olympus'), ['spec.repeat.timeZone']);
  for (const schedule of ['2030-01-31T02:00:00', '0 0 2 * * *', 'nightly']) {
    assert.deepEqual(wrongFields(schedule), ['spec.repeat.schedule'], schedule);
  }
});
