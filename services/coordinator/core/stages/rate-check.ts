// Detects a learning rate that is too high, in a stage's first epoch (ADR 49). The checks follow from
// the plan and the stage's record, so a resumed run repeats one that its checkpoint lacks.

import { sumOf } from '@thaw/common/data/sum.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { StageRestart } from '@thaw/tasks/evaluation/measurements.ts';
import type { LossRecord, StageRecord } from '../state/stage-record.ts';
import type { TrainWork } from '../state/state.ts';
import { harmOf } from './subset-validation.ts';

/** A strike is an interval whose mean loss is this many times the initial loss. A good rate can raise it by half. */
const riseMin = 1.7;
const strikesMax = 2;
const restartsMax = 2;
/** Each restart multiplies the learning rates by this. */
const restartRateFactor = 0.25;
/** The factor on the learning rates after one restart, after two, and so on. */
export const restartRateFactors = Array.from({ length: restartsMax }, (_, index) => restartRateFactor ** (index + 1));

/** The step after which the loss is checked next, or null if no check is left. */
export function nextRateCheck({ rateCheck }: StagePlan, stage: StageRecord): number | null {
  const { firstStep, losses, restarts = [] } = stage;
  if (!rateCheck || restarts.length >= restartsMax) return null;
  const step = losses ? losses.step + rateCheck.everySteps : firstStep - 1 + rateCheck.initialSteps;
  return step < firstStep + rateCheck.withinSteps ? step : null;
}

/**
 * Adds the interval that ends with `step`. `sums` cover the epoch so far. A head that has memorized its samples has a
 * training loss that even a good rate raises, so the initial loss is at least the one on the validation set.
 */
export function judgeLoss({ losses: before, start }: StageRecord, step: number, sums: EpochSums__Output): LossRecord {
  const [count, total] = [sums.count, sums.totals.loss ?? 0];
  const latest = (total - (before?.total ?? 0)) / fixedPointScale / Math.max(1, count - (before?.count ?? 0));
  const initial = before?.initial ?? Math.max(latest, start?.loss ?? 0);
  const strikes = latest > riseMin * initial ? (before?.strikes ?? 0) + 1 : 0;
  return { step, count, total, initial, latest, strikes };
}

/** The restart that the training loss or the validation subset calls for, or null. No finished epoch is ever abandoned. */
export function dueRestart(plan: JobPlan, stage: StageRecord): StageRestart | null {
  const { losses, subset, firstStep, epochsDone, restarts = [] } = stage;
  const { rateCheck } = plan.stages[stage.stage] ?? {};
  if (!rateCheck || epochsDone > 0 || restarts.length >= restartsMax) return null;
  const learningRate = rateCheck.learningRate * rateFactorOf(plan, stage);
  const restart = (step: number, initialLoss: number, loss: number): StageRestart => ({
    step,
    steps: step - firstStep + 1,
    initialLoss,
    loss,
    learningRate,
    nextLearningRate: learningRate * restartRateFactor,
  });
  if (losses && losses.strikes >= strikesMax) return restart(losses.step, losses.initial, losses.latest);
  return subset && harmOf(stage) !== null ? restart(subset.step, subset.baseline.loss, subset.latest.loss) : null;
}

/** The effect of the stage's restarts on the trainers' steps and rates; null without any restart. */
export function restartsOf(plan: JobPlan, stage: StageRecord): TrainWork['restarts'] | null {
  const abandonedSteps = sumOf((stage.restarts ?? []).map(({ steps }) => steps));
  return abandonedSteps > 0 ? { abandonedSteps, rateFactor: rateFactorOf(plan, stage) } : null;
}

/** The factor on the stage's learning rates. A rate that the user has corrected since a restart applies as it is. */
export function rateFactorOf({ stages, corrections = [] }: JobPlan, { stage, restarts = [] }: StageRecord): number {
  const corrected = corrections.findLast((one) => one.field === 'learningRate' && one.stage === stages[stage]?.name);
  return restarts.reduce(
    (factor, { step }) => (step < (corrected?.step ?? 0) ? factor : factor * restartRateFactor),
    1,
  );
}
