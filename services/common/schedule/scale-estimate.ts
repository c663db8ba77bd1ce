// Estimates the speedup from more trainers, based on one trainer's timings. Feature extraction scales linearly; a
// training step scales only until the all-reduce takes longer than the computation. Assumes one machine per trainer.

export interface MeasuredTimes {
  /** Seconds that one trainer takes to read and decode a sample. */
  readonly readSeconds: number;
  /** Fraction of a trainer's CPU cores that computation takes away from prefetching; 1 if it does not prefetch. */
  readonly computingShare: number;
  /** Peak memory of the process, excluding the feature cache. */
  readonly peakBytes: number;
  readonly stages: readonly MeasuredStage[];
}

export interface MeasuredStage {
  /** Seconds per sample in the frozen prefix. */
  readonly frozenSeconds: number;
  /** Seconds for one micro-batch's forward and backward pass through the trainable layers. */
  readonly shardSeconds: number;
}

export interface StageSize {
  readonly shards: number;
  readonly stepsPerEpoch: number;
  /** Bytes of one gradient. */
  readonly gradientBytes: number;
  /** Forward passes through the frozen prefix before the stage trains; 0 if an earlier stage cached the features. */
  readonly passes: number;
}

export interface StageEstimate {
  readonly trainers: number;
  /** Seconds for feature extraction before the stage trains. */
  readonly firstPassSeconds: number;
  readonly epochSeconds: number;
}

/** Assumed network bandwidth of a machine, in bytes per second. */
export const linkBytes = 125e6;
/** Network latency per step, independent of message size. */
const latencySeconds = 0.002;

/** Seconds for one step's all-reduce among `trainers` trainers. */
export function exchangeSeconds(trainers: number, gradientBytes: number): number {
  return trainers === 1 ? 0 : latencySeconds + (sentGradients(trainers) * gradientBytes) / linkBytes;
}

/** Total copy bandwidth between the trainers of one machine, in bytes per second. */
const copyBytesPerSecond = 1.5e9;

/** Seconds for one step's all-reduce among trainers on the same machine. */
export function localExchangeSeconds(trainers: number, gradientBytes: number): number {
  return trainers === 1 ? 0 : latencySeconds + (trainers * gradientBytes) / copyBytesPerSecond;
}

/**
 * Returns the broker's traffic per step, in multiples of the gradient size. Each gradient slice goes to the trainer
 * that sums it, and each sum goes to all trainers.
 */
export function sentGradients(trainers: number): number {
  return 3 * trainers - 2;
}

export interface MeasuredPass extends Pick<MeasuredTimes, 'readSeconds' | 'computingShare'> {
  readonly stage: MeasuredStage;
}

/** Seconds per sample that one trainer takes for feature extraction. */
export function passSeconds({ readSeconds, computingShare, stage: { frozenSeconds } }: MeasuredPass): number {
  return Math.max(frozenSeconds, readSeconds + computingShare * frozenSeconds);
}

/** Estimates a stage with this number of trainers; at most as many as there are shards take part in a step. */
export function estimateStage(
  { stepsPerEpoch, shards, gradientBytes, passes }: StageSize,
  measured: MeasuredPass,
  trainers: number,
): StageEstimate {
  const { stage } = measured;
  const activeTrainers = Math.min(trainers, shards);
  const step = Math.ceil(shards / activeTrainers) * stage.shardSeconds + exchangeSeconds(activeTrainers, gradientBytes);
  return {
    trainers,
    firstPassSeconds: (passes * passSeconds(measured)) / trainers,
    epochSeconds: stepsPerEpoch * step,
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
