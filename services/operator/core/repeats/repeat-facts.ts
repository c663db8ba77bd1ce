// What the operator knows of a job that repeats. Such a job has no pods: like a CronJob it has runs, which are jobs.

import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { annotations, nameLengthMax } from '@thaw/common/cluster/names.ts';
import { stampLength } from '@thaw/common/repeat/run-names.ts';
import { nextTime, timetableProblems } from '@thaw/common/repeat/timetable.ts';
import type { Problem } from '../facts.ts';
import { recorded } from '../outcome.ts';

export interface RepeatFacts {
  readonly job: FineTuneJob;
  /** The job's runs that are there, the oldest first. */
  readonly runs: readonly FineTuneJob[];
  /** Milliseconds since 1970. */
  readonly now: number;
}

export function runUnderWay({ runs }: RepeatFacts): FineTuneJob | undefined {
  return runs.findLast((job) => recorded({ job }) === null);
}

/** Why the job is to end, where its user wants that. */
export function cancelReason({ job }: RepeatFacts): string | undefined {
  return job.metadata.annotations?.[annotations.cancelled];
}

/** When the newest run was begun, also if it has been deleted since; null before the first one. */
export function lastRunTime({ job, runs }: RepeatFacts): number | null {
  const times = [job.status?.repeat?.lastRunTime, runs.at(-1)?.metadata.creationTimestamp];
  const known = times.flatMap((time) => (time === undefined ? [] : [new Date(time).getTime()]));
  return known.length === 0 ? null : Math.max(...known);
}

/** When the schedule has the next run, which may be past; null where it has none. */
export function nextRunTime(facts: RepeatFacts): number | null {
  const { repeat, suspend } = facts.job.spec;
  if (!repeat || suspend || cancelReason(facts) !== undefined || recorded(facts) || refusalOf(facts)) return null;
  const last = lastRunTime(facts);
  return last === null ? facts.now : nextTime(repeat, last);
}

/** Why the job can have no runs: what the API server could not check. */
export function refusalOf({ job: { metadata, spec } }: RepeatFacts): Problem | null {
  const [problem] = spec.repeat ? timetableProblems(spec.repeat) : [];
  if (problem) return { reason: 'JobInvalid', message: `${problem.path.join('.')}: ${problem.message}` };
  const most = nameLengthMax - stampLength;
  if (metadata.name.length <= most) return null;
  const expected = `expected at most ${most}, because the names of its runs have their times at the end`;
  return { reason: 'JobInvalid', message: `metadata.name: found ${metadata.name.length} characters; ${expected}` };
}
