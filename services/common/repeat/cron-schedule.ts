// Evaluates and validates the cron schedule of a recurring job. Never reads the clock.

import { Cron } from 'croner';
import type { Problem } from '../job/problem.ts';

export interface CronSchedule {
  /** A five-field cron expression, or a macro such as @daily. */
  readonly schedule: string;
  readonly timeZone: string;
}

/** The first time of the schedule after the given one, both in milliseconds since 1970; null where there is none. */
export function nextTime({ schedule, timeZone }: CronSchedule, after: number): number | null {
  return new Cron(schedule, { timezone: timeZone, mode: '5-part' }).nextRun(new Date(after))?.getTime() ?? null;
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
