// Builds the status of a FineTuneSweep: the columns of `kubectl get`, the trials and the conditions.

import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweepStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import { sweepProgress } from '@thaw/cluster/sweep-progress.ts';
import { type SweepPlan, type SweepState, wantedRuns } from '@thaw/sweep/advance.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import { activeTime } from '../active-time.ts';
import { type ConditionState, falseCondition, withTransitionTimes } from '../conditions.ts';
import type { Outcome } from '../outcome.ts';
import { immutableSpecDigest, isOfSweep, jobOfTrial, type SweepFacts } from './sweep-facts.ts';
import { recordOf, shortened } from './trial-record.ts';

/** A sweep's progress and parsed plan. */
type PlannedState = SweepState & { readonly plan: SweepPlan };

/** Builds the status. `state` is null for an ended or invalid sweep, whose recorded trials stay unchanged. */
export function sweepStatus(
  facts: SweepFacts,
  state: PlannedState | null,
  outcome: Outcome | null,
): FineTuneSweepStatus {
  const { sweep, now } = facts;
  const before = sweep.status;
  const training = outcome ? [] : jobsOf(facts).filter((job) => conditionOf(job, 'Running')?.status === 'True');
  const running = runningOf(facts, { state, outcome, training: training.length });
  const suspended = suspendedOf(facts, outcome);
  const conditions = withTransitionTimes(
    sweep,
    {
      Running: running,
      Suspended: suspended,
      ...(outcome && { [outcome.type]: { status: 'True', reason: outcome.reason, message: outcome.message } }),
    },
    now,
  );
  const isActive = training.length > 0;
  const time = new Date(now).toISOString();
  const startTime = before?.startTime ?? (isActive ? time : undefined);
  const records = state ? recordsOf(facts, state) : previousRecords(before);
  const label = stateName({ running, suspended, outcome });
  const reason = outcome ? outcome.reason : running.status === 'True' ? label : running.reason;
  return {
    conditions,
    observedGeneration: sweep.metadata.generation,
    state: label,
    ...(reason !== label && outcome?.type !== 'Complete' && { reason }),
    ...(startTime !== undefined && { startTime }),
    ...(outcome && { completionTime: before?.completionTime ?? time }),
    ...activeTime(before, isActive, now),
    training: training.length,
    ...records,
  };
}

function jobsOf({ sweep, jobs }: SweepFacts): readonly FineTuneJob[] {
  return [...jobs.values()].filter((job) => isOfSweep(sweep, job));
}

type TrialRecords = Pick<
  FineTuneSweepStatus,
  'begunWith' | 'tried' | 'best' | 'tested' | 'trials' | 'winner' | 'result'
>;

function previousRecords(before: FineTuneSweepStatus | undefined): TrialRecords {
  const { begunWith, tried, best, tested, trials = [], winner, result } = before ?? {};
  return {
    ...(begunWith !== undefined && { begunWith }),
    ...(tried !== undefined && { tried }),
    ...(best && { best }),
    ...(tested !== undefined && { tested }),
    trials,
    ...(winner !== undefined && { winner }),
    ...(result && { result }),
  };
}

function recordsOf(facts: SweepFacts, { plan, trials, winner }: PlannedState): TrialRecords {
  const { tried, best, tested } = sweepProgress(plan, { trials, winner });
  const result = winner === null ? undefined : jobOfTrial(facts, winner)?.status?.result;
  return {
    begunWith: immutableSpecDigest(facts.sweep),
    tried,
    ...(best && { best: { ...best, settings: shortened(best.settings) } }),
    ...(tested !== undefined && { tested }),
    trials: trials.map(recordOf),
    ...(winner !== null && { winner }),
    ...(result && { result }),
  };
}

interface RunningContext {
  readonly state: PlannedState | null;
  readonly outcome: Outcome | null;
  /** Number of trials that train. */
  readonly training: number;
}

function runningOf(facts: SweepFacts, { state, outcome, training }: RunningContext): ConditionState {
  const { sweep, read, jobs } = facts;
  if (outcome) return falseCondition(outcome.reason, 'the sweep has ended');
  if (!state) {
    if (!('parsed' in read)) return falseCondition(read.reason, read.message);
    return falseCondition(
      'Changed',
      'the spec has changed since the sweep started; revert the change or create a new sweep',
    );
  }
  if (sweep.spec.suspend) return falseCondition('Suspended', 'spec.suspend is true');
  const { winner } = state;
  if (training > 0) {
    if (winner !== null)
      return { status: 'True', reason: 'Testing', message: `${trialName(sweep, winner)} is the best trial` };
    return { status: 'True', reason: 'Training', message: 'trials are training; the best ones are promoted' };
  }
  const [first] = wantedRuns(state.plan, state);
  if (!first) return falseCondition('Starting', 'the next trial is starting');
  const name = trialName(sweep, first.trial.number);
  const job = jobOfTrial(facts, first.trial.number);
  if (!job && jobs.has(name)) {
    return falseCondition(
      'NameTaken',
      `the FineTuneJob ${name} exists but is not a trial of this sweep; delete it or rename the sweep`,
    );
  }
  if (!job && facts.refusal) return falseCondition(facts.refusal.reason, facts.refusal.message);
  const { reason, message } = (job && conditionOf(job, 'Running')) ?? { reason: 'Starting', message: 'starting' };
  return falseCondition(reason, `${name}: ${message}`);
}

function suspendedOf(facts: SweepFacts, outcome: Outcome | null): ConditionState {
  if (outcome) return falseCondition('Over', 'the sweep has ended');
  if (!facts.sweep.spec.suspend) return falseCondition('NotAsked', 'spec.suspend is false');
  const isOver = (job: FineTuneJob): boolean =>
    (['Complete', 'Failed', 'Suspended'] as const).some((type) => conditionOf(job, type)?.status === 'True');
  return jobsOf(facts).every(isOver)
    ? { status: 'True', reason: 'Suspended', message: 'all trials are saved and their pods have terminated' }
    : falseCondition('Suspending', 'trials are saving checkpoints before their pods terminate');
}

function stateName({
  running,
  suspended,
  outcome,
}: Record<'running' | 'suspended', ConditionState> & Pick<RunningContext, 'outcome'>): string {
  if (outcome) return outcome.type;
  if (suspended.reason !== 'NotAsked') return suspended.reason;
  return running.status === 'True' ? running.reason : 'Pending';
}
