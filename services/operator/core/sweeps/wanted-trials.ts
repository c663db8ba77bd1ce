// Diffs the trials' jobs against the sweep's status: creates a job, advances it to its next pause point, suspends it
// with the sweep, or cancels it once another trial is better.

import { type FineTuneJob, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { type SweepPlan, type SweepState, wantedRuns } from '@thaw/sweep/advance.ts';
import { ranked, type Trial } from '@thaw/sweep/compare-trials.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import type { Outcome } from '../outcome.ts';
import { isOfSweep, jobOfTrial, type SweepFacts } from './sweep-facts.ts';
import { pauseText } from './trial-record.ts';

export type TrialChange =
  | {
      readonly kind: 'create';
      readonly trial: Trial;
      /** The pause point, or null for the best trial, which runs to completion. */
      readonly pause: string | null;
    }
  /** A merge patch of the job. */
  | { readonly kind: 'patch'; readonly name: string; readonly body: object };

interface DesiredState extends Omit<SweepState, 'failure'> {
  readonly outcome: Outcome | null;
}

/** Computes the changes. `plan` is null if the sweep is invalid or has ended. */
export function trialChanges(facts: SweepFacts, plan: SweepPlan | null, state: DesiredState): readonly TrialChange[] {
  const { winner, outcome } = state;
  const contenderNames = contenders(facts, plan, state);
  const cancellations = [...facts.jobs.values()].flatMap((job) => {
    const isEliminated = isOfSweep(facts.sweep, job) && !contenderNames.includes(job.metadata.name);
    return isEliminated
      ? cancelled(job, winner === null && outcome ? 'the sweep has ended' : 'another trial of the sweep is better')
      : [];
  });
  if (!plan || outcome) return cancellations;
  const changed = wantedRuns(plan, state).flatMap(({ trial, pause: at }): TrialChange[] => {
    const pause = at && pauseText(plan, at);
    const job = jobOfTrial(facts, trial.number);
    if (job) return continueTrial(job, { pause, suspend: plan.parsed.sweep.spec.suspend });
    // Never take over an unrelated job with the same name.
    return facts.jobs.has(trialName(facts.sweep, trial.number)) ? [] : [{ kind: 'create', trial, pause }];
  });
  return [...cancellations, ...changed];
}

/** Names of the jobs that can still win or continue. Only the best of the fully trained trials can. */
function contenders(
  { sweep }: SweepFacts,
  plan: SweepPlan | null,
  { trials, winner, outcome }: DesiredState,
): string[] {
  if (winner !== null) return [trialName(sweep, winner)];
  if (!plan || outcome) return [];
  const trained = trials.filter(({ state }) => state === 'trained');
  const others = trials.filter(({ state }) => state === 'running' || state === 'paused');
  return [...ranked(trained, plan.rules).slice(0, 1), ...others].map(({ number }) => trialName(sweep, number));
}

function continueTrial(
  job: FineTuneJob,
  { pause, suspend }: { pause: string | null; suspend: boolean },
): TrialChange[] {
  const currentPause = job.metadata.annotations?.[annotations.pause] ?? null;
  const isSame = currentPause === pause && job.spec.suspend === suspend;
  if (isSame || terminalCondition(job)) return [];
  const body = { metadata: { annotations: { [annotations.pause]: pause } }, spec: { suspend } };
  return [{ kind: 'patch', name: job.metadata.name, body }];
}

function cancelled(job: FineTuneJob, reason: string): TrialChange[] {
  if (terminalCondition(job) || job.metadata.annotations?.[annotations.cancelled] !== undefined) return [];
  return [
    {
      kind: 'patch',
      name: job.metadata.name,
      body: { metadata: { annotations: { [annotations.cancelled]: reason } } },
    },
  ];
}
