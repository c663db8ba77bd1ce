// Training does not wait for the best epoch to be stored. Every member that trained it keeps a copy, and one of them
// uploads it in the background. Until then no checkpoint can refer to it, and losing all of these members rolls the job
// back. In the last stage, the members also keep its weights for the test.

import type { BestEpoch } from '@thaw/proto/gen/thaw/v1/BestEpoch.ts';
import { dueStages } from './accepted-stages.ts';
import { isListed } from './memoized.ts';
import type { StoredState } from './stage-record.ts';
import type { JobState } from './state.ts';

type Progress = Pick<JobState, 'stages' | 'latestState'>;

/** The current stage's best epoch if its state has yet to be stored, and otherwise null. */
export function unstoredBestEpoch({ stages }: Pick<JobState, 'stages'>): number | null {
  const { best, rolledBack } = stages.at(-1) ?? {};
  return best && !best.stored && !rolledBack ? best.epoch : null;
}

/** Fills in the state of the best epoch, if `stored` is that state. */
export function withStoredBest<T extends Progress>(progress: T, stored: StoredState): T {
  const stage = progress.stages.at(-1);
  if (!stage?.best || unstoredBestEpoch(progress) !== stored.epoch) return progress;
  const stages = [...progress.stages.slice(0, -1), { ...stage, best: { ...stage.best, stored } }];
  return { ...progress, stages, latestState: stored };
}

export function holdsBest({ bestHolders }: Pick<JobState, 'bestHolders'>, incarnation: string): boolean {
  return isListed(bestHolders, incarnation);
}

/** Whether the test would use the members' copies of the current stage's best weights. */
export function isBestKeptForTest({ plan, stages, bestHolders = [] }: JobState): boolean {
  const isLastStage = stages.length === dueStages({ plan, stages }).length && !stages.at(-1)?.rolledBack;
  // The test of a served model replaces the members' weights, including those that the last stage does not train.
  return isLastStage && bestHolders.length > 0 && plan.weights === 'best' && plan.artifacts.served === undefined;
}

/** The part of every directive that tells members what to do with their copies. */
export function bestEpochMessage(state: JobState): BestEpoch | null {
  const { best } = state.stages.at(-1) ?? {};
  const member = state.generation?.members.findIndex(({ incarnation }) => holdsBest(state, incarnation)) ?? -1;
  const [isUnstored, isTested] = [unstoredBestEpoch(state) !== null, isBestKeptForTest(state)];
  if (!best || member < 0 || !(isUnstored || isTested)) return null;
  return { epoch: best.epoch, isTested, ...(isUnstored && { member }) };
}
