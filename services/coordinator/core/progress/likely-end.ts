// Estimates the remaining steps of a stage with early stopping.

import type { StagePlan } from '@thaw/job/job-plan.ts';
import type { AdvanceRule } from '@thaw/schedule/resolved-stage.ts';
import { expectedSteps } from '@thaw/schedule/steps.ts';
import { nextPlateau } from '../stages/judge.ts';
import type { PlateauState, StageRecord } from '../state/stage-record.ts';

export interface OpenStage {
  readonly plan: StagePlan;
  /** Upper bound on the remaining steps of the stage. */
  readonly left: number;
  /** Whether it is the job's first stage, which starts with a new head. */
  readonly isFirst: boolean;
  /** Absent before the stage starts. */
  readonly record: StageRecord | undefined;
}

/** Returns the number of remaining steps to assume for a stage. */
export type StepsOf = (stage: OpenStage) => number;

/** Estimates the remaining steps. The more of the recent epochs improved, the later the estimated stop. */
export const likelySteps: StepsOf = ({ plan, left, isFirst, record }) => {
  const lateness = (plan.advanceOn && latenessOf(record?.epochs ?? [], plan.advanceOn)) ?? undefined;
  const trend = { epochsDone: record?.epochsDone, stale: record?.plateau?.stale, lateness };
  return expectedSteps({ ...plan, steps: left }, isFirst, trend);
};

/** Number of recent epochs used for the trend. With `fewEpochs` or fewer, the prior is used instead. */
const newestEpochs = 10;
const fewEpochs = 3;

/** Estimates when the stage will stop, from 0 (earliest) to 1 (latest). Null if there are too few epochs. */
function latenessOf(epochs: readonly Pick<StageRecord['epochs'][number], 'validation'>[], rule: AdvanceRule) {
  const values = epochs.slice(-newestEpochs).map(({ validation }) => validation?.[rule.metric] ?? Number.NaN);
  if (values.length <= fewEpochs) return null;
  let [plateau, better]: [PlateauState | null, number] = [null, 0];
  for (const value of values) {
    plateau = nextPlateau(rule, plateau, value);
    if (plateau.stale === 0) better += 1;
  }
  // The first epoch has none before it, and always counts as an improvement.
  return 0.1 + (0.8 * (better - 1)) / (values.length - 1);
}
