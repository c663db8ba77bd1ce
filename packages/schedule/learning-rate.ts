// Learning-rate schedules: linear warmup, then the stage's schedule over the rest of its maximum length.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { LearningRateSchedule, ResolvedStage } from './resolved-stage.ts';

export interface LearningRateOptions {
  readonly stage: Pick<ResolvedStage, 'learningRate' | 'warmupSteps' | 'curve'>;
  /** The step's number in the stage, from 0. */
  readonly stepInStage: number;
  /** How many steps the stage has at most. */
  readonly stageSteps: number;
}

export function learningRateAt({ stage, stepInStage, stageSteps }: LearningRateOptions): number {
  const { learningRate, warmupSteps, curve } = stage;
  if (stepInStage < warmupSteps) return (learningRate * (stepInStage + 1)) / warmupSteps;
  return learningRate * scheduleFactor(curve, stepInStage - warmupSteps, Math.max(1, stageSteps - warmupSteps));
}

/** Whether a schedule starts below its peak. After an extra warmup, the learning rate would drop back to that start. */
export function includesWarmup(curve: LearningRateSchedule): boolean {
  return scheduleFactor(curve, 0, 1) < 1;
}

/** Returns the multiplier of the peak learning rate at zero-based step `t` of `total`. */
export function scheduleFactor(curve: LearningRateSchedule, t: number, total: number): number {
  const progress = Math.min(1, t / total);
  switch (curve) {
    case 'constant':
      return 1;
    case 'linear':
      return 1 - progress;
    case 'cosine':
      return cosineBetween(1, 0, progress);
    case 'oneCycle':
      return oneCycle(progress);
    case 'slantedTriangular':
      return slantedTriangular(t, total);
    default:
      return assertNever(curve, 'curve');
  }
}

function cosineBetween(from: number, to: number, progress: number): number {
  return to + ((from - to) * (1 + Math.cos(Math.PI * progress))) / 2;
}

/**
 * One-cycle curve (Smith & Topin 2019), with the constants of PyTorch's OneCycleLR: rise for 30 %, from 1/25, down to
 * 1/250,000.
 */
function oneCycle(progress: number): number {
  const rise = 0.3;
  const start = 1 / 25;
  return progress < rise
    ? cosineBetween(start, 1, progress / rise)
    : cosineBetween(1, start / 1e4, (progress - rise) / (1 - rise));
}

/** Slanted triangular curve (Howard & Ruder, ACL 2018, equation 3): cut_frac 0.1, ratio 32. */
function slantedTriangular(t: number, total: number): number {
  const ratio = 32;
  const cut = Math.max(1, Math.floor(total * 0.1));
  const p = t < cut ? t / cut : 1 - Math.min(1, (t - cut) / Math.max(1, total - cut));
  return (1 + p * (ratio - 1)) / ratio;
}
