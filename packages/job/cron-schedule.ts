// Evaluates and validates the cron schedule of a recurring job. Never reads the clock.

import type { Problem } from '@thaw/common/schema/problem.ts';
import { Cron } from 'croner';

export interface CronSchedule {
  /** A five-field cron expression, or a macro such as @daily or `@every 6h`. */
  readonly schedule: string;
  readonly timeZone: string;
}

/** The first time of the schedule after the given one, both in milliseconds since 1970; null where there is none. */
export function nextTime({ schedule, timeZone }: CronSchedule, after: number): number | null {
  const interval = intervalOf(schedule);
  if (interval !== null) return after + interval;
  // Like a CronJob, accept 0/15 for 0-59/15.
  const cron = new Cron(schedule, { timezone: timeZone, mode: '5-part', sloppyRanges: true });
  // In the hour that repeats when daylight saving time ends, the library returns times of its first occurrence.
  for (let minutes = 0; minutes <= repeatedMinutesMax; minutes++) {
    const next = cron.nextRun(new Date(after + minutes * unitMilliseconds.m))?.getTime() ?? null;
    if (next === null || next > after) return next;
  }
  return null;
}

const repeatedMinutesMax = 180;
const unitMilliseconds = { h: 3_600_000, m: 60_000, s: 1000 };

/** Returns the milliseconds of a schedule such as `@every 1h30m`; null for other schedules, and below one minute. */
function intervalOf(schedule: string): number | null {
  const [, h = 0, m = 0, s = 0] = /^@every (?:([\d.]{1,6})h)?(?:([\d.]{1,6})m)?(?:(\d{1,9})s)?$/.exec(schedule) ?? [];
  const interval = Number(h) * unitMilliseconds.h + Number(m) * unitMilliseconds.m + Number(s) * unitMilliseconds.s;
  return interval >= unitMilliseconds.m ? Math.round(interval) : null;
}

export function cronProblems({ schedule, timeZone }: CronSchedule): Problem[] {
  const at = (key: keyof CronSchedule, message: string): Problem[] => [{ path: ['spec', 'repeat', key], message }];
  if (!hasTimes({ schedule: '@daily', timeZone })) {
    return at('timeZone', `found "${timeZone}"; expected the name of a time zone, such as Europe/Berlin or UTC`);
  }
  // The cron library would parse a string with a colon as a single date and time.
  if (!schedule.includes(':') && hasTimes({ schedule, timeZone })) return [];
  const expected =
    "expected a cron expression (minute, hour, day, month, weekday) that can occur, such as '0 2 * * *' or '@daily'";
  return at('schedule', `found "${schedule}"; ${expected}`);
}

function hasTimes(cron: CronSchedule): boolean {
  try {
    return nextTime(cron, 0) !== null;
  } catch {
    return false;
  }
}
