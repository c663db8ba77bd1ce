// Computes the number of steps in epochs and stages, independently of the number of trainers.

import type { AdvanceRule, ResolvedStage } from './resolved-stage.ts';

/** Steps per epoch. An epoch ends when the largest shard is exhausted. */
export function stepsPerEpoch(shardSizes: readonly number[], microBatch: number): number {
  return Math.ceil(Math.max(...shardSizes) / microBatch);
}

/** Upper bound on a stage's steps: a plateau may end it earlier. */
export function stageStepsMax({ length }: Pick<ResolvedStage, 'length'>, perEpoch: number): number {
  return length.kind === 'steps' ? length.steps : length.epochs * perEpoch;
}

interface StoppingStage {
  readonly stepsPerEpoch: number;
  /** Upper bound on the steps. */
  readonly steps: number;
  readonly advanceOn: AdvanceRule | null;
}

/** What the validated epochs of a stage show about its end. */
interface Trend {
  readonly epochsDone?: number | undefined;
  /** Epochs since the metric last improved. */
  readonly stale?: number | undefined;
  /** From 0 for the earliest possible stop to 1 for the latest. */
  readonly lateness?: number | undefined;
  /** Upper bound on the further epochs that improve the metric. */
  readonly gainingEpochs?: number;
}

/** Prior lateness of a job's first stage, which starts with a new head. */
const firstLateness = 0.6;
/** Prior for later stages, which start from an earlier best epoch and plateau sooner. */
const laterLateness = 0.25;

/** The steps that a stage is likely to take, interpolated geometrically between its earliest and latest possible stop. */
export function expectedSteps(stage: StoppingStage, isFirst: boolean, trend: Trend = {}): number {
  const { advanceOn, stepsPerEpoch, steps } = stage;
  if (!advanceOn) return steps;
  const { epochsDone, stale, gainingEpochs = Infinity, lateness = isFirst ? firstLateness : laterLateness } = trend;
  // Without a baseline, the first epoch always counts as an improvement.
  const firstWait = advanceOn.patience + (advanceOn.baseline ? 0 : 1);
  const waiting = stale === undefined ? firstWait : Math.max(1, advanceOn.patience - stale);
  const soonest = waiting + Math.max(0, (advanceOn.minEpochs ?? 1) - (epochsDone || 1));
  const latest = Math.min(steps, Math.max(soonest, gainingEpochs + advanceOn.patience) * stepsPerEpoch);
  return Math.min(steps, (soonest * stepsPerEpoch) ** (1 - lateness) * latest ** lateness);
}
