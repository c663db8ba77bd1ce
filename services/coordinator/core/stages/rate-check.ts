// Detects a learning rate that is too high, in a stage's first epoch (ADR 49). The checks follow from
// the plan and the stage's record, so a resumed run repeats one that its checkpoint lacks.

import { sumOf } from '@thaw/common/data/sum.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import { localStepsOf, roundsPerEpoch } from '@thaw/schedule/rounds.ts';
import type { StageRestart } from '@thaw/tasks/evaluation/measurements.ts';
import type { LossRecord, StageRecord } from '../state/stage-record.ts';
import type { TrainWork } from '../state/state.ts';
import { harmOf } from './subset-validation.ts';

/** A strike is an interval whose mean loss is some multiple of the initial loss. A good rate can raise it by half. */
const rise = { min: 1.1, max: 1.7 };
/** Twice the typical standard deviation of one sample's cross-entropy. */
const sampleNoise = 2;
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
export function judgeLoss(
  { rateCheck }: StagePlan,
  { losses: before, start }: StageRecord,
  { step, sums }: { readonly step: number; readonly sums: EpochSums__Output },
): LossRecord {
  const [count, total] = [sums.count, sums.totals.loss ?? 0];
  const samples = Math.max(1, count - (before?.count ?? 0));
  const latest = (total - (before?.total ?? 0)) / fixedPointScale / samples;
  const initial = before?.initial ?? Math.max(latest, start?.loss ?? 0);
  const strikes = latest > lossLimit(initial, samples, rateCheck?.labelEntropy) ? (before?.strikes ?? 0) + 1 : 0;
  return { step, count, total, initial, latest, strikes };
}

/**
 * A collapsed model's loss is the labels' entropy, which on a hard dataset is not far above the initial loss. The limit
 * is then halfway between the two, as far as that is beyond the noise of `samples`.
 */
function lossLimit(initial: number, samples: number, labelEntropy = Number.POSITIVE_INFINITY): number {
  const noticeable = rise.min * initial + sampleNoise / Math.sqrt(samples);
  return Math.min(rise.max * initial, Math.max(noticeable, (initial + labelEntropy) / 2));
}

/** Whether divergence restarts the stage, or ends it after its last restart, instead of failing the job. */
export function mayDiverge({ rateCheck }: StagePlan, { epochsDone, divergedAt }: StageRecord): boolean {
  return rateCheck !== undefined && epochsDone === 0 && divergedAt === undefined;
}

/** The restart that the training loss or the validation subset calls for, or null. */
export function dueRestart(plan: JobPlan, stage: StageRecord): StageRestart | null {
  const { losses, subset } = stage;
  if (losses && losses.strikes >= strikesMax)
    return restartFor(plan, stage, { step: losses.step, initialLoss: losses.initial, loss: losses.latest });
  if (!subset || harmOf(stage) === null) return null;
  return restartFor(plan, stage, { step: subset.step, initialLoss: subset.baseline.loss, loss: subset.latest.loss });
}

/** Null if the stage cannot restart any more. No validated epoch is ever abandoned. */
export function restartFor(
  plan: JobPlan,
  stage: StageRecord,
  cause: Pick<StageRestart, 'step' | 'initialLoss' | 'loss'>,
): StageRestart | null {
  const { firstStep, epochsDone, restarts = [] } = stage;
  const { rateCheck } = plan.stages[stage.stage] ?? {};
  if (!rateCheck || epochsDone > 0 || restarts.length >= restartsMax) return null;
  const learningRate = rateCheck.learningRate * rateFactorOf(plan, stage);
  return {
    ...cause,
    steps: cause.step - firstStep + 1,
    learningRate,
    nextLearningRate: learningRate * restartRateFactor,
  };
}

/** The effect of the stage's restarts on the trainers' steps and rates; null without any restart. */
export function restartsOf(plan: JobPlan, stage: StageRecord): TrainWork['restarts'] | null {
  const attempts = (stage.restarts ?? []).map(({ steps }) => steps);
  if (attempts.length === 0) return null;
  const abandonedRounds = sumOf(
    attempts.map((steps) => roundsPerEpoch(steps, localStepsOf(plan.stages[stage.stage] ?? {}))),
  );
  return { abandonedSteps: sumOf(attempts), abandonedRounds, rateFactor: rateFactorOf(plan, stage) };
}

/** The factor on the stage's learning rates. A rate that the user has corrected since a restart applies as it is. */
export function rateFactorOf({ stages, corrections = [] }: JobPlan, { stage, restarts = [] }: StageRecord): number {
  const corrected = corrections.findLast((one) => one.field === 'learningRate' && one.stage === stages[stage]?.name);
  return restarts.reduce(
    (factor, { step }) => (step < (corrected?.step ?? 0) ? factor : factor * restartRateFactor),
    1,
  );
}
