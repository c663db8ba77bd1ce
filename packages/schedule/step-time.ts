// The one model of a training step's time: the busiest trainer's shards, a fixed cost, and the all-reduce. The plan
// fills it with estimates (`stepTime`), the scale advisor fits it to a measured step (`fitStep`), and the forecast
// carries a measured step over to other stages (`extrapolateStep`).

import { exchangeCosts } from './cost-constants.ts';
import { roundsPerEpoch } from './rounds.ts';

/** A trainer's compute time in a step. */
export interface StepCost {
  /** Seconds for one micro-batch's forward and backward pass through the trainable layers. */
  readonly shardSeconds: number;
  /** Seconds per step that do not depend on the number of shards. Default: 0. */
  readonly fixedSeconds?: number;
}

export interface ExchangeSize {
  readonly shards: number;
  readonly stepsPerEpoch: number;
  /** Steps per all-reduce. */
  readonly localSteps: number;
  /** Bytes of one all-reduce's vector on the network. */
  readonly wireBytes: number;
}

export interface StepTime {
  /** Includes the exchange. */
  readonly stepSeconds: number;
  /** The all-reduce of a round, spread over its steps. */
  readonly exchangeSeconds: number;
}

/** The shards of the trainer that has the most, and that every step waits for. */
export function shardsPerTrainer(shards: number, trainers: number): number {
  return Math.ceil(shards / trainers);
}

/** The numbers of trainers, up to `max`, whose busiest trainer has fewer shards than with one trainer less. */
export function fasterTrainerCounts(shards: number, max = shards): number[] {
  return Array.from({ length: Math.min(shards, max) }, (_, i) => i + 1).filter(
    (count) => count === 1 || shardsPerTrainer(shards, count) < shardsPerTrainer(shards, count - 1),
  );
}

/** The time of a step without the exchange. */
export function computeSeconds({ shardSeconds, fixedSeconds = 0 }: StepCost, shards: number, trainers: number): number {
  return shardsPerTrainer(shards, trainers) * shardSeconds + fixedSeconds;
}

/** The mean time of a training step. At most one trainer per shard takes part. */
export function stepTime(step: ExchangeSize & StepCost, trainers: number, topology: Topology): StepTime {
  const { shards, wireBytes, stepsPerEpoch, localSteps } = step;
  const active = Math.min(trainers, shards);
  const exchange = exchangeSeconds(active, wireBytes, topology) * exchangesPerStep(stepsPerEpoch, localSteps);
  return { stepSeconds: computeSeconds(step, shards, active) + exchange, exchangeSeconds: exchange };
}

export interface MeasuredGroup extends Pick<ExchangeSize, 'shards' | 'wireBytes'> {
  readonly trainers: number;
  readonly nodes: number;
  /** Whether further trainers join the same nodes. Otherwise, the number of trainers per node stays the same. */
  readonly isOneMachine: boolean;
  readonly exchangesPerStep: number;
}

/** Returns the step time by number of trainers, calibrated to one group's measured compute and exchange times. */
export function fitStep(group: MeasuredGroup, compute: number, exchange: number): (trainers: number) => number {
  const shardSeconds = compute / shardsPerTrainer(group.shards, group.trainers);
  const exchangeOn = fitExchange(group, exchange);
  return (trainers) => computeSeconds({ shardSeconds }, group.shards, trainers) + exchangeOn(trainers);
}

/** Returns the time of the exchange by number of trainers, calibrated to that of one group. */
function fitExchange(group: MeasuredGroup, exchange: number): (trainers: number) => number {
  const { wireBytes, isOneMachine } = group;
  const modeled = (trainers: number) => {
    const nodes = isOneMachine ? Math.min(trainers, group.nodes) : Math.ceil((trainers * group.nodes) / group.trainers);
    const trainersPerNode = Math.ceil(trainers / nodes);
    const topology = {
      ...defaultTopology,
      trainersPerNode,
      sharesMemory: isOneMachine,
    };
    const { within, between } = exchangeParts(nodes * trainersPerNode, wireBytes, topology);
    return { within: group.exchangesPerStep * within, between: group.exchangesPerStep * between };
  };
  const current = modeled(group.trainers);
  // With several nodes, time beyond the model is attributed to the links. A part that has not run keeps its default.
  const ratio = exchange / (current.within + current.between);
  const withinFactor = current.within === 0 ? 1 : current.between === 0 ? ratio : Math.min(1, ratio);
  const betweenFactor = current.between === 0 ? 1 : (exchange - withinFactor * current.within) / current.between;
  return (trainers) => {
    const { within, between } = modeled(trainers);
    return withinFactor * within + betweenFactor * between;
  };
}

/** The time of a step that computes `addedSeconds` longer than a known one. Overhead is the same in all stages. */
export function extrapolateStep(knownSeconds: number, addedSeconds: number): number {
  return Math.max(knownSeconds / 2, knownSeconds + addedSeconds);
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

/** Unmeasured links count as fast, because the coordinator can detect a slow exchange only after it has tried one. */
export const fastTopology: Topology = { ...defaultTopology, linkBitsPerSecond: 25e9 };

/** Seconds for one all-reduce: a reduction within each node, then one between the nodes. */
export function exchangeSeconds(trainers: number, wireBytes: number, topology = defaultTopology): number {
  const { within, between } = exchangeParts(trainers, wireBytes, topology);
  return within + between;
}

/** Seconds for the two levels of an all-reduce. A transfer between nodes waits for the link or for the CPUs. */
function exchangeParts(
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
