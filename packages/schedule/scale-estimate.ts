// Estimates the speedup from more trainers, based on one trainer's timings. Feature extraction scales linearly; a
// training step scales only until the all-reduce takes longer than the computation.

import { defaultTopology, type ExchangeSize, type StepCost, stepTime } from './step-time.ts';

export interface MeasuredTimes {
  /** Seconds that one trainer takes to read and decode a sample. */
  readonly readSeconds: number;
  /** Fraction of a trainer's CPU cores that computation takes away from prefetching; 1 if it does not prefetch. */
  readonly computingShare: number;
  /** Peak memory of the process, excluding the feature cache. */
  readonly peakBytes: number;
  readonly stages: readonly MeasuredStage[];
}

export interface MeasuredStage extends Pick<StepCost, 'shardSeconds'> {
  /** Seconds per sample in the frozen prefix. */
  readonly frozenSeconds: number;
}

export interface StageSize extends ExchangeSize {
  /** Forward passes through the frozen prefix before the stage trains; 0 if an earlier stage cached the features. */
  readonly passes: number;
}

export interface StageEstimate {
  readonly trainers: number;
  /** Seconds for feature extraction before the stage trains. */
  readonly firstPassSeconds: number;
  readonly epochSeconds: number;
}

export interface MeasuredPass extends Pick<MeasuredTimes, 'readSeconds' | 'computingShare'> {
  readonly stage: MeasuredStage;
}

/** Seconds per sample that one trainer takes for feature extraction. */
export function passSeconds({ readSeconds, computingShare, stage: { frozenSeconds } }: MeasuredPass): number {
  return Math.max(frozenSeconds, readSeconds + computingShare * frozenSeconds);
}

/** Estimates a stage with this number of trainers. */
export function estimateStage(
  size: StageSize,
  measured: MeasuredPass,
  trainers: number,
  topology = defaultTopology,
): StageEstimate {
  const { stepSeconds } = stepTime({ ...size, shardSeconds: measured.stage.shardSeconds }, trainers, topology);
  return {
    trainers,
    firstPassSeconds: (size.passes * passSeconds(measured)) / trainers,
    epochSeconds: size.stepsPerEpoch * stepSeconds,
  };
}

/** The numbers of trainers to compare: 1, 2, 4 and so on, and the largest. */
export function trainersToCompare(max: number): number[] {
  const doubling = Array.from({ length: Math.ceil(Math.log2(max)) }, (_, i) => 2 ** i);
  return [...new Set([...doubling, max])];
}

/** The number of trainers with the shortest epoch; ties go to the smallest. */
export function bestTrainers(estimates: readonly StageEstimate[]): number {
  const [first, ...others] = estimates;
  return others.reduce((best, one) => (one.epochSeconds < best.epochSeconds ? one : best), first as StageEstimate)
    .trainers;
}
