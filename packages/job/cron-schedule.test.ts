import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cronProblems, nextTime } from './cron-schedule.ts';

test("the next scheduled time is strictly after the given time, in the schedule's time zone", () => {
  const nightly = { schedule: '0 2 * * *', timeZone: 'Europe/Berlin' };
  const first = Date.UTC(2030, 0, 31, 1);
  assert.deepEqual([nextTime(nightly, first - 1000), nextTime(nightly, first)], [first, Date.UTC(2030, 1, 1, 1)]);
});

test('the schedule of a recurring job must be a cron expression or a macro such as @weekly', () => {
  const wrongFields = (schedule: string, timeZone = 'UTC') =>
    cronProblems({ schedule, timeZone }).map(({ path }) => path.join('.'));
  assert.deepEqual(wrongFields('@weekly'), []);
  assert.deepEqual(wrongFields('@weekly', 'Mars/Olympus'), ['spec.repeat.timeZone']);
  for (const schedule of ['2030-01-31T02:00:00', '0 0 2 * * *', 'nightly']) {
    assert.deepEqual(wrongFields(schedule), ['spec.repeat.schedule'], schedule);
  }
});

test('a schedule supports the step and @every syntax of a Kubernetes CronJob', () => {
  const next = (schedule: string) => nextTime({ schedule, timeZone: 'UTC' }, 60_000);
  assert.deepEqual([next('0/15 * * * *'), next('@every 1h30m')], [15 * 60_000, 91 * 60_000]);
  assert.equal(cronProblems({ schedule: '@every 0s', timeZone: 'UTC' }).length, 1);
});

test('the next scheduled time is never in the past when clocks go back for daylight saving', () => {
  for (const minutes of [0, 20, 44, 59]) {
    const after = Date.UTC(2026, 9, 25, 1, minutes);
    const next = nextTime({ schedule: '*/15 * * * *', timeZone: 'Europe/Berlin' }, after) ?? 0;
    assert.ok(next > after && next <= Date.UTC(2026, 9, 25, 2), `${minutes}`);
  }
});
