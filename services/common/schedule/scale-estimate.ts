// Estimates the speedup from more trainers, based on one trainer's timings. Feature extraction scales linearly; a
// training step scales only until the all-reduce takes longer than the computation.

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
  /** Bytes of one gradient on the network, which depend on train.gradientPrecision. */
  readonly wireBytes: number;
  /** Forward passes through the frozen prefix before the stage trains; 0 if an earlier stage cached the features. */
  readonly passes: number;
}

export interface StageEstimate {
  readonly trainers: number;
  /** Seconds for feature extraction before the stage trains. */
  readonly firstPassSeconds: number;
  readonly epochSeconds: number;
}

export interface Topology {
  /** Bandwidth of a node's network link in each direction. */
  readonly linkBitsPerSecond: number;
  readonly trainersPerNode: number;
}

export const defaultTopology: Topology = { linkBitsPerSecond: 1e9, trainersPerNode: 1 };
/** Network latency per step, independent of message size. */
const latencySeconds = 0.002;
/** Total copy bandwidth between the trainers of one node, in bytes per second. */
const copyBytesPerSecond = 1.5e9;

/** Seconds for one step's all-reduce: a reduction within each node, then one between the nodes. */
export function exchangeSeconds(trainers: number, wireBytes: number, topology = defaultTopology): number {
  const nodes = nodesFor(trainers, topology);
  const withinNode = withinNodeSeconds(Math.min(trainers, topology.trainersPerNode), wireBytes);
  return withinNode + betweenNodesSeconds(nodes, wireBytes, topology.linkBitsPerSecond);
}

/** Seconds for the part of an all-reduce among the trainers of one node. */
export function withinNodeSeconds(trainers: number, wireBytes: number): number {
  return trainers === 1 ? 0 : latencySeconds + (trainers * wireBytes) / copyBytesPerSecond;
}

/** Seconds for the part of an all-reduce between H nodes. Each link carries 2 (H - 1) / H gradients each way. */
export function betweenNodesSeconds(
  nodes: number,
  wireBytes: number,
  linkBitsPerSecond = defaultTopology.linkBitsPerSecond,
): number {
  const bytesPerLink = (2 * (nodes - 1) * wireBytes) / nodes;
  return nodes === 1 ? 0 : latencySeconds + (8 * bytesPerLink) / linkBitsPerSecond;
}

/** Bytes that all nodes together send to each other in one step. */
export function networkBytes(trainers: number, wireBytes: number, topology: Topology): number {
  return 2 * (nodesFor(trainers, topology) - 1) * wireBytes;
}

function nodesFor(trainers: number, { trainersPerNode }: Topology): number {
  return Math.ceil(trainers / trainersPerNode);
}

export interface StepSize extends Pick<StageSize, 'shards' | 'wireBytes'>, Pick<MeasuredStage, 'shardSeconds'> {}

/** Seconds for one training step. At most one trainer per shard takes part. */
export function stepSeconds(
  { shards, wireBytes, shardSeconds }: StepSize,
  trainers: number,
  topology: Topology,
): number {
  const activeTrainers = Math.min(trainers, shards);
  return Math.ceil(shards / activeTrainers) * shardSeconds + exchangeSeconds(activeTrainers, wireBytes, topology);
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
  { stepsPerEpoch, shards, wireBytes, passes }: StageSize,
  measured: MeasuredPass,
  trainers: number,
  topology = defaultTopology,
): StageEstimate {
  const step = stepSeconds({ shards, wireBytes, shardSeconds: measured.stage.shardSeconds }, trainers, topology);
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
