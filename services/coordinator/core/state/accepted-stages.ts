// Accepted stages are those that were not rolled back. The last one determines the next stage's initial state and the
// final weights.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import { metricsIn } from '@thaw/results/metric-text.ts';
import type { Serving } from '@thaw/results/report.ts';
import { decideServing } from '@thaw/results/serving.ts';
import type { StageRecord, StoredState } from './stage-record.ts';
import type { JobState } from './state.ts';

export function lastAcceptedStage(stages: readonly StageRecord[]): StageRecord | undefined {
  return stages.findLast(({ rolledBack }) => rolledBack === undefined);
}

/** The stages that the job trains, as far as is known: a fallback is due only once the stage before it is rolled back. */
export function dueStages({
  plan,
  stages,
}: Pick<JobState, 'stages'> & { readonly plan: Pick<JobPlan, 'stages'> }): StagePlan[] {
  return plan.stages.filter(({ isFallback }, index) => !isFallback || stages[index - 1]?.rolledBack !== undefined);
}

/** A validation metric of the best epoch of the last accepted stage. */
export function acceptedValue(stages: readonly StageRecord[], metric: string): number | undefined {
  const accepted = lastAcceptedStage(stages);
  return accepted?.epochs.find(({ epoch }) => epoch === accepted.best?.epoch)?.validation?.[metric];
}

/** The initial state of a stage that is entered now. Null means the pretrained model, which is not stored. */
export function entryOf(
  { stages, latestState }: JobState,
  { onEnter }: Pick<StagePlan, 'onEnter'>,
): StoredState | null {
  const best = onEnter === 'restoreBest' ? lastAcceptedStage(stages)?.best?.stored : null;
  return best ?? latestState;
}

/**
 * Number of a finished stage's last epoch, counted over the whole job. `latestState` is the state at its end, which is
 * older if it was rolled back.
 */
export function lastEpochOf({ rolledBack, epochs }: StageRecord, latestState: StoredState): number {
  return rolledBack ? (epochs.at(-1)?.epoch ?? latestState.epoch) : latestState.epoch;
}

export interface ChosenWeights {
  /** The stage that trained these weights. */
  readonly stage: number;
  readonly epoch: number;
  readonly stored: StoredState;
}

/** The weights to test and export. Requires at least one accepted stage and none left to train. */
export function chosenWeights({ stages, plan, latestState }: JobState): ChosenWeights {
  const last = lastAcceptedStage(stages);
  const stored = plan.weights === 'best' ? last?.best?.stored : latestState;
  invariant(last !== undefined && stored != null, 'an accepted stage must exist, with its best and last states stored');
  return { stage: last.stage, epoch: stored.epoch, stored };
}

/** The stage and epoch of chosenWeights(), which are known before these weights are stored. */
export function chosenEpoch(state: JobState): Omit<ChosenWeights, 'stored'> {
  const { plan, stages, cursor, storesAfterTest } = state;
  if (!storesAfterTest) return chosenWeights(state);
  const best = plan.weights === 'best' ? stages.at(-1)?.best : null;
  return { stage: cursor.stage, epoch: (best ?? cursor).epoch };
}

/** Whether the selected weights replace the served model; null until they are tested, and in jobs that do not repeat. */
export function servingOf({ plan, test, servedTest }: JobState): Serving | null {
  return plan.repeat && test ? decideServing(plan.repeat, metricsIn(test), servedTest) : null;
}
