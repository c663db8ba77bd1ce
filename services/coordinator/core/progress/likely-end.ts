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
  const { advanceOn } = plan;
  const epochs = record?.epochs.slice(-newestEpochs) ?? [];
  const values = epochs.map(({ validation }) => validation?.[advanceOn?.metric ?? ''] ?? Number.NaN);
  const trend = {
    epochsDone: record?.epochsDone,
    stale: record?.plateau?.stale,
    ...(advanceOn && values.length > fewEpochs && trendOf(values, advanceOn)),
  };
  return expectedSteps({ ...plan, steps: left }, isFirst, trend);
};

/** Number of recent epochs used for the trend. With `fewEpochs` or fewer, the prior is used instead. */
const newestEpochs = 10;
const fewEpochs = 3;

function trendOf(values: readonly number[], rule: AdvanceRule) {
  let [plateau, better]: [PlateauState | null, number] = [null, 0];
  const bests = values.map((value) => {
    plateau = nextPlateau(rule, plateau, value);
    if (plateau.stale === 0) better += 1;
    return plateau.best;
  });
  // The first epoch has none before it, and always counts as an improvement.
  return { lateness: 0.1 + (0.8 * (better - 1)) / (values.length - 1), gainingEpochs: gainingEpochs(bests, rule) };
}

/** Gains shrink more slowly than geometrically, so they are given this many times as long. */
const decayMargin = 2;

/** The epochs until shrinking gains fall below `minDelta`. Infinite if they do not shrink, or any gain counts. */
function gainingEpochs(bests: readonly number[], { minDelta }: AdvanceRule): number {
  const span = (bests.length - 1) >> 1;
  const [first = 0, middle = 0, last = 0] = [2, 1, 0].map((spans) => bests.at(-1 - spans * span));
  const [earlier, later] = [Math.abs(middle - first) / span, Math.abs(last - middle) / span];
  if (!(later > 0 && later < earlier)) return Number.POSITIVE_INFINITY;
  return Math.max(0, (decayMargin * span * Math.log(later / minDelta)) / Math.log(earlier / later));
}
