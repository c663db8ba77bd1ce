// The learning-rate range test (Smith 2017, "Cyclical Learning Rates"). The rate grows exponentially, and the smoothed
// loss shows where it falls fastest and where training diverges. The constants for smoothing, divergence and skipped
// steps are fastai's.

import { invariant } from '@thaw/common/errors/thaw-error.ts';

export interface RateRange {
  /** Rate of the first step, > 0. */
  readonly from: number;
  /** Rate of the last step, > from. */
  readonly to: number;
  readonly steps: number;
}

export const defaultRateRange: RateRange = { from: 1e-7, to: 10, steps: 100 };
/** Fewest steps of a test. Fewer leave too little between the steps that a suggestion skips. */
export const rangeStepsMin = 20;
export const rangeStepsMax = 10_000;

export interface RangePoint {
  readonly learningRate: number;
  /** Loss of the step that was taken with this rate, measured before its update. */
  readonly loss: number;
  readonly smoothedLoss: number;
}

/** Decay of the loss's moving average. */
const smoothing = 0.98;
/** Training has diverged once the smoothed loss exceeds its minimum by this factor. */
const divergence = 4;
/** Fraction of initial steps that the suggestion ignores, because the average is still noisy. */
const skippedAtStart = 0.1;
/** Number of final points that the suggestion ignores, because training may already be diverging. */
const skippedAtEnd = 5;

/** The rate of a step, counted from 0. */
export function rangeRateAt({ from, to, steps }: RateRange, step: number): number {
  if (step === 0) return from;
  return step === steps - 1 ? to : from * (to / from) ** (step / (steps - 1));
}

export interface RangeRecord {
  readonly points: readonly RangePoint[];
  /** Whether the test has ended because training diverged, at the last loss that was added. */
  readonly diverged: boolean;
  add(learningRate: number, loss: number): void;
}

/** Records the losses of one test and their moving average, bias-corrected as in Adam. */
export function rangeRecord(): RangeRecord {
  const points: RangePoint[] = [];
  let average = 0;
  let least = Number.POSITIVE_INFINITY;
  let diverged = false;
  return {
    points,
    get diverged() {
      return diverged;
    },
    add(learningRate, loss) {
      invariant(!diverged, 'a loss after the end of the range test');
      average = smoothing * average + (1 - smoothing) * loss;
      const smoothedLoss = average / (1 - smoothing ** (points.length + 1));
      points.push({ learningRate, loss, smoothedLoss });
      least = Math.min(least, smoothedLoss);
      diverged = smoothedLoss > divergence * least;
    },
  };
}

/**
 * The learning rate with the steepest loss decrease on a log scale, ignoring both ends; ties go to the lowest rate.
 * Null if no points remain or the loss never decreases.
 */
export function suggestedRate(points: readonly RangePoint[], steps: number): number | null {
  const first = Math.floor(steps * skippedAtStart);
  const last = points.length - 1 - skippedAtEnd;
  let steepest = 0;
  let suggested: number | null = null;
  for (let i = first; i <= last; i++) {
    const slope = slopeAt(points, Math.max(first, i - 1), Math.min(last, i + 1));
    if (slope >= steepest) continue;
    steepest = slope;
    suggested = points[i]?.learningRate ?? null;
  }
  return suggested;
}

/** Slope of the loss per step (steps are evenly spaced in log rate); 0 for a single point. */
function slopeAt(points: readonly RangePoint[], before: number, after: number): number {
  const [a, b] = [points[before], points[after]];
  if (!a || !b || before === after) return 0;
  return (b.smoothedLoss - a.smoothedLoss) / (after - before);
}
