// The status of a recurring job: the active run's status, or otherwise the time of the next run. It retains the latest
// outcome after runs are deleted.

import {
  type ConditionType,
  conditionOf,
  type FineTuneJob,
  type FineTuneJobStatus,
  type RepeatStatus,
} from '@thaw/cluster/fine-tune-job.ts';
import { annotations, trainerSelector } from '@thaw/cluster/names.ts';
import { type ConditionState, falseCondition, withTransitionTimes } from '../conditions.ts';
import { recordedOutcome } from '../outcome.ts';
import { activeRun, cancelReason, lastRunTime, nextRunTime, type RepeatFacts, refusalOf } from './repeat-facts.ts';

/** The status fields that mirror the active run, or describe the wait between runs. */
type Shown = Pick<FineTuneJobStatus, 'state' | 'reason' | 'progress'> & {
  readonly trainers?: FineTuneJobStatus['trainers'];
  /** The conditions, before transition times are added. */
  readonly stated: Partial<Record<ConditionType, ConditionState>>;
};

/** Builds the status. `begun` is the name of the run that starts now, or null. */
export function repeatStatus(facts: RepeatFacts, begun: string | null): FineTuneJobStatus {
  const { job, runs, now } = facts;
  const repeat = runsStatus(facts, begun);
  const run = activeRun(facts);
  const { stated, trainers, ...shown } = run?.status ? fromRun(run, run.status) : betweenRuns(facts, repeat);
  const served = runs.find(({ metadata }) => metadata.name === repeat.served)?.status?.result;
  const result = served ?? (repeat.served === job.status?.repeat?.served ? job.status?.result : undefined);
  return {
    conditions: withTransitionTimes(job, { ...stated, Degraded: degraded(facts) }, now),
    observedGeneration: job.metadata.generation,
    ...shown,
    ...(stated.Failed && { completionTime: job.status?.completionTime ?? timeText(now) }),
    trainers: trainers ?? { replicas: 0, ready: 0, readyOfWanted: '0/0', selector: trainerSelector(job.metadata.uid) },
    ...(result && { result }),
    repeat,
  };
}

function runsStatus(facts: RepeatFacts, begun: string | null): RepeatStatus {
  const { job, now } = facts;
  const { nextRunTime: _next, ...before } = job.status?.repeat ?? {};
  const isUnderWay = begun !== null || activeRun(facts) !== undefined;
  const begunAt = begun === null ? lastRunTime(facts) : now;
  const newest = begun ?? newestName(facts);
  const ended = newestEnded(facts);
  const end = ended && (ended.status?.serving?.message ?? `failed: ${recordedOutcome({ job: ended })?.message}`);
  const served = ended?.status?.serving?.served;
  const runNow = isUnderWay ? job.metadata.annotations?.[annotations.runNow] : undefined;
  const next = begun === null ? nextRunTime(facts) : null;
  return {
    ...before,
    isUnderWay,
    ...(newest !== undefined && { lastRun: newest }),
    ...(begunAt !== null && { lastRunTime: timeText(begunAt) }),
    ...(ended && { lastEnd: `${ended.metadata.name} ${ended.status?.serving ? 'is' : 'has'} ${end}` }),
    ...(next !== null && { nextRunTime: timeText(next) }),
    ...(served !== undefined && { served }),
    ...(runNow !== undefined && { asked: runNow }),
  };
}

function newestName({ job, runs }: RepeatFacts): string | undefined {
  return [job.status?.repeat?.lastRun, runs.at(-1)?.metadata.name]
    .filter((name) => name !== undefined)
    .sort()
    .at(-1);
}

/** The newest run, if it has ended. Older runs are ignored even if newer ones were deleted. */
function newestEnded(facts: RepeatFacts): FineTuneJob | undefined {
  return facts.runs.find((job) => job.metadata.name === newestName(facts) && recordedOutcome({ job }) !== null);
}

function fromRun(run: FineTuneJob, { state, reason, progress, trainers }: FineTuneJobStatus): Shown {
  const stated = (['Running', 'Suspended', 'Resizing', 'Preprocessing', 'TrainersBlocked'] as const).flatMap((type) => {
    const { status, reason: why, message } = conditionOf(run, type) ?? {};
    return status && why ? [[type, { status, reason: why, message: `${run.metadata.name}: ${message}` }] as const] : [];
  });
  return {
    state,
    ...(reason && { reason }),
    ...(progress && { progress }),
    trainers,
    stated: Object.fromEntries(stated),
  };
}

function betweenRuns(facts: RepeatFacts, { isUnderWay, lastRun, lastEnd, nextRunTime: next }: RepeatStatus): Shown {
  const Suspended = falseCondition('NotAsked', 'spec.suspend is false');
  if (isUnderWay)
    return { state: 'Pending', stated: { Running: falseCondition('Starting', `${lastRun} is starting`), Suspended } };
  const why = recordedOutcome(facts)?.message ?? cancelReason(facts);
  if (why !== undefined) {
    const Failed: ConditionState = { status: 'True', reason: 'Cancelled', message: why || 'cancelled by the user' };
    const over = 'the job has ended';
    return {
      state: 'Cancelled',
      stated: { Running: falseCondition('Cancelled', over), Suspended: falseCondition('Over', over), Failed },
    };
  }
  if (facts.job.spec.suspend) {
    const suspendedCondition: ConditionState = {
      status: 'True',
      reason: 'Suspended',
      message: 'no run is active, and none will start',
    };
    return {
      state: 'Suspended',
      stated: { Running: falseCondition('Suspended', 'spec.suspend is true'), Suspended: suspendedCondition },
    };
  }
  const refusal = refusalOf(facts);
  if (refusal) {
    return {
      state: 'Pending',
      reason: refusal.reason,
      stated: { Running: falseCondition(refusal.reason, refusal.message), Suspended },
    };
  }
  const message = [next ? `the next run starts at ${next}` : 'no further runs are scheduled', lastEnd].filter(Boolean);
  return { state: 'Scheduled', stated: { Running: falseCondition('Scheduled', message.join('; ')), Suspended } };
}

/** Reports a failed run until a later run ends without failing. */
function degraded(facts: RepeatFacts): ConditionState {
  const run = newestEnded(facts);
  const end = run && recordedOutcome({ job: run });
  if (run && end?.type === 'Failed' && end.reason !== 'Cancelled') {
    return { status: 'True', reason: end.reason, message: `${run.metadata.name} has failed: ${end.message}` };
  }
  const before = conditionOf(facts.job, 'Degraded');
  if (end || !before) return falseCondition('AllWell', 'the last run did not fail');
  return { status: before.status, reason: before.reason, message: before.message };
}

function timeText(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace(/\.\d+Z$/, 'Z');
}
