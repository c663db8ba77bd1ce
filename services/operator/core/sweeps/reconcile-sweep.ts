// Reconciles one sweep. Trial scheduling is shared with local sweeps (advance.ts). The status records every trial and
// is stored before any trial's job is changed.

import { conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweepStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { advance, type SweepPlan, type SweepState } from '@thaw/sweep/advance.ts';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import { activeSeconds } from '../active-time.ts';
import { type Outcome, recordedOutcome } from '../outcome.ts';
import { isChanged, jobOfTrial, type SweepFacts } from './sweep-facts.ts';
import { sweepStatus } from './sweep-status.ts';
import { trialOf, updateFromJob } from './trial-record.ts';
import { type TrialChange, trialChanges } from './wanted-trials.ts';

export interface SweepDecision {
  readonly status: FineTuneSweepStatus;
  /** Changes to apply to the trials' jobs after the status is stored. */
  readonly changes: readonly TrialChange[];
}

export function reconcileSweep(facts: SweepFacts): SweepDecision {
  const { sweep, read } = facts;
  const end = recorded(facts);
  if (end || !('parsed' in read) || isChanged(sweep)) {
    const outcome = end ?? (sweep.status?.begunWith === undefined && !('parsed' in read) ? refused(read) : null);
    // A failed or cancelled sweep does not test its best trial.
    const chosen = outcome?.type === 'Complete' ? (sweep.status?.winner ?? null) : null;
    const changes = outcome ? trialChanges(facts, null, { trials: [], winner: chosen, outcome }) : [];
    return { status: sweepStatus(facts, null, outcome), changes };
  }
  const state = stateOf(facts, read);
  const outcome = outcomeOf(facts, state);
  return {
    status: sweepStatus(facts, { ...state, plan: read }, outcome),
    changes: trialChanges(facts, read, { ...state, outcome }),
  };
}

/** The sweep's recorded outcome, or its cancellation by the user. */
function recorded({ sweep }: SweepFacts): Outcome | null {
  const end = recordedOutcome({ job: sweep });
  if (end) return end;
  const why = sweep.metadata.annotations?.[annotations.cancelled];
  return why === undefined ? null : { type: 'Failed', reason: 'Cancelled', message: why || 'cancelled by the user' };
}

function refused(problem: { readonly reason: string; readonly message: string }): Outcome {
  return { type: 'Failed', reason: problem.reason, message: problem.message };
}

function stateOf(facts: SweepFacts, plan: SweepPlan): SweepState {
  const { sweep, now } = facts;
  const { trials: records = [], winner = null } = sweep.status ?? {};
  const trials = records.map((one) => updateFromJob(plan, trialOf(plan, one), jobOfTrial(facts, one.number)));
  if (winner !== null || plan.parsed.sweep.spec.suspend) return { trials, winner, failure: null };
  return advance(plan, trials, { atOnce: parallelism(facts, plan, trials), seconds: activeSeconds(sweep.status, now) });
}

/**
 * Maximum number of concurrent trials. By default, exactly one trial waits for resources, so the cluster's quotas set
 * the parallelism and an adaptive search does not run ahead of its results.
 */
function parallelism(facts: SweepFacts, { parsed }: SweepPlan, trials: readonly Trial[]): number {
  const running = trials.filter(({ state }) => state === 'running');
  const isAnyWaiting = running.some(({ number }) => {
    const job = jobOfTrial(facts, number);
    return !job || conditionOf(job, 'Running')?.status !== 'True';
  });
  return parsed.sweep.spec.atOnce ?? (isAnyWaiting ? running.length : running.length + 1);
}

function outcomeOf(facts: SweepFacts, { winner, failure }: SweepState): Outcome | null {
  if (failure !== null) return { type: 'Failed', reason: 'SweepFailed', message: failure };
  return winner === null ? null : tested(facts, winner);
}

/** The sweep's outcome once its best trial is tested, otherwise null. */
function tested(facts: SweepFacts, winner: number): Outcome | null {
  const job = jobOfTrial(facts, winner);
  const name = trialName(facts.sweep, winner);
  const failed = job && conditionOf(job, 'Failed');
  if (failed?.status === 'True') {
    return { type: 'Failed', reason: failed.reason, message: `${name}, the best trial: ${failed.message}` };
  }
  const isComplete = job && conditionOf(job, 'Complete')?.status === 'True';
  return isComplete
    ? { type: 'Complete', reason: 'Chosen', message: `${name} is the best trial and has been tested` }
    : null;
}
