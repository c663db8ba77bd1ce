// The observed state of a recurring job. Like a CronJob, it has no pods of its own and creates a job for each run.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { annotations, nameLengthMax } from '@thaw/cluster/names.ts';
import { cronProblems, nextTime } from '@thaw/job/cron-schedule.ts';
import { stampLength } from '@thaw/job/run-names.ts';
import type { Problem } from '../facts.ts';
import { recordedOutcome } from '../outcome.ts';

export interface RepeatFacts {
  readonly job: FineTuneJob;
  /** The job's existing runs, oldest first. */
  readonly runs: readonly FineTuneJob[];
  /** Unix time in milliseconds. */
  readonly now: number;
}

export function activeRun({ runs }: RepeatFacts): FineTuneJob | undefined {
  return runs.findLast((job) => recordedOutcome({ job }) === null);
}

/** The cancellation reason, if the user has cancelled the job. */
export function cancelReason({ job }: RepeatFacts): string | undefined {
  return job.metadata.annotations?.[annotations.cancelled];
}

/** Start time of the newest run, even if it has been deleted. Null before the first run. */
export function lastRunTime({ job, runs }: RepeatFacts): number | null {
  const times = [job.status?.repeat?.lastRunTime, runs.at(-1)?.metadata.creationTimestamp];
  const known = times.flatMap((time) => (time === undefined ? [] : [new Date(time).getTime()]));
  return known.length === 0 ? null : Math.max(...known);
}

/** The next scheduled time, which can be in the past, or null if there is none. */
export function nextRunTime(facts: RepeatFacts): number | null {
  const { repeat, suspend } = facts.job.spec;
  if (!repeat || suspend || cancelReason(facts) !== undefined || recordedOutcome(facts) || refusalOf(facts))
    return null;
  const last = lastRunTime(facts);
  return last === null ? facts.now : nextTime(repeat, last);
}

/** Validates the fields that the API server cannot check. Returns the problem, or null. */
export function refusalOf({ job: { metadata, spec } }: RepeatFacts): Problem | null {
  const [problem] = spec.repeat ? cronProblems(spec.repeat) : [];
  if (problem) return { reason: 'JobInvalid', message: `${problem.path.join('.')}: ${problem.message}` };
  const maxLength = nameLengthMax - stampLength;
  if (metadata.name.length <= maxLength) return null;
  const expected = `expected at most ${maxLength}, because a timestamp is appended to the name of each run`;
  return { reason: 'JobInvalid', message: `metadata.name: found ${metadata.name.length} characters; ${expected}` };
}
