// Estimates the speedup from more trainers, based on one trainer's timings. Feature extraction scales linearly; a
// training step scales only until the all-reduce takes longer than the computation. The plan and the
// coordinator's advice share this model of the all-reduce.

import { exchangeCosts } from './cost-constants.ts';
import { roundsPerEpoch } from './rounds.ts';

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
  /** Steps per all-reduce. */
  readonly localSteps: number;
  /** Bytes of one all-reduce's vector on the network. */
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
  /** CPU cores for a trainer and its nats-server. A fraction if trainers share cores. */
  readonly coresPerTrainer: number;
  /** Whether the trainers of a node share memory. Processes on one machine do, and pods do not. */
  readonly sharesMemory: boolean;
  readonly hasTls: boolean;
}

/** A cluster with one GPU per node. */
export const defaultTopology: Topology = {
  linkBitsPerSecond: 1e9,
  trainersPerNode: 1,
  coresPerTrainer: 8,
  sharesMemory: false,
  hasTls: true,
};

/** Seconds for one all-reduce: a reduction within each node, then one between the nodes. */
export function exchangeSeconds(trainers: number, wireBytes: number, topology = defaultTopology): number {
  const { within, between } = exchangeParts(trainers, wireBytes, topology);
  return within + between;
}

/** Seconds for the two levels of an all-reduce. A transfer between nodes waits for the link or for the CPUs. */
export function exchangeParts(
  trainers: number,
  wireBytes: number,
  topology: Topology,
): { readonly within: number; readonly between: number } {
  const { latencySeconds, sharedMemorySecondsPerByte } = exchangeCosts;
  const [nodes, neighbors] = [nodesFor(trainers, topology), Math.min(trainers, topology.trainersPerNode)];
  const sentAmong = (peers: number): number => (2 * (peers - 1) * wireBytes) / peers;
  const within = topology.sharesMemory
    ? (wireBytes * sharedMemorySecondsPerByte) / Math.min(1, topology.coresPerTrainer)
    : natsSeconds(sentAmong(neighbors), topology);
  // A node's trainers share its link, and each relays a part of its traffic.
  const between = Math.max(
    linkSeconds(sentAmong(nodes), topology),
    natsSeconds(sentAmong(nodes) / neighbors, topology),
  );
  return { within: neighbors === 1 ? 0 : latencySeconds + within, between: nodes === 1 ? 0 : latencySeconds + between };
}

/** Seconds that a trainer's CPUs need to send and receive this many bytes. No thread uses more than one core. */
function natsSeconds(bytes: number, { coresPerTrainer, hasTls }: Topology): number {
  const { cpuSecondsPerByte, threadShare } = exchangeCosts;
  const cpuSeconds = bytes * cpuSecondsPerByte[hasTls ? 'tls' : 'plaintext'];
  return cpuSeconds * Math.max(threadShare, 1 / coresPerTrainer);
}

/** The mean number of all-reduces per step. */
export function exchangesPerStep(stepsPerEpoch: number, localSteps: number): number {
  return roundsPerEpoch(stepsPerEpoch, localSteps) / stepsPerEpoch;
}

/** Bytes that all nodes together send to each other in one all-reduce. */
export function networkBytes(trainers: number, wireBytes: number, topology: Topology): number {
  return 2 * (nodesFor(trainers, topology) - 1) * wireBytes;
}

export function linkSeconds(bytes: number, { linkBitsPerSecond }: Topology): number {
  return (8 * bytes) / linkBitsPerSecond;
}

export function nodesFor(trainers: number, { trainersPerNode }: Topology): number {
  return Math.ceil(trainers / trainersPerNode);
}

/** A trainer's compute time in a step. */
export interface StepCost extends Pick<MeasuredStage, 'shardSeconds'> {
  /** Seconds per step that do not depend on the number of shards. Default: 0. */
  readonly fixedSeconds?: number;
}

export interface StepTime {
  /** Includes the exchange. */
  readonly stepSeconds: number;
  /** The all-reduce of a round, spread over its steps. */
  readonly exchangeSeconds: number;
}

/** The mean time of a training step. At most one trainer per shard takes part. */
export function stepTime(step: Omit<StageSize, 'passes'> & StepCost, trainers: number, topology: Topology): StepTime {
  const { shards, wireBytes, stepsPerEpoch, localSteps, shardSeconds, fixedSeconds = 0 } = step;
  const active = Math.min(trainers, shards);
  const exchange = exchangeSeconds(active, wireBytes, topology) * exchangesPerStep(stepsPerEpoch, localSteps);
  return {
    stepSeconds: Math.ceil(shards / active) * shardSeconds + fixedSeconds + exchange,
    exchangeSeconds: exchange,
  };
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
