// Estimates a trainer's compute times on a GPU, from the layers' FLOPs, memory traffic and kernels, and from the host's
// overhead. Pure.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { adapterPaths, withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { isFusableAttention } from '@thaw/graph/layers/attention.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { prefixComputes } from '@thaw/graph/stages/feature-levels.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { forwardMacs, stepMacs } from '@thaw/models/mac-count.ts';
import {
  compiledCosts,
  type GpuProfile,
  hostCosts,
  kernelCosts,
  kernelCounts,
  memoryPasses,
  referenceGpu,
} from '@thaw/schedule/cost-constants.ts';
import { isRecipeHead } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import type { StepCost } from '@thaw/schedule/step-time.ts';
import { outputsOf, withLossPositions } from './activation-sizes.ts';
import { mixesInput } from './mixing.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';

const floatBytes = 4;

/** Seconds per sample for inference through these layers, in blocks. `slowdown` applies to the kernels. */
export function gpuInferenceSeconds(
  prepared: PreparedJob,
  paths: readonly string[],
  slowdown = 1,
  blockSize = blockSizeOf(prepared.graph),
): number {
  return (slowdown * forwardSeconds(prepared, paths, blockSize) + hostCosts.secondsPerBlock) / blockSize;
}

/** Seconds for one micro-batch's forward and backward pass through the trainable layers. */
export function gpuBackwardSeconds(prepared: PreparedJob, planned: PreparedStage): number {
  const { stage, partition, trainable, layers } = planned;
  // The estimate decides whether a job is compiled, so jobs without the video recipe still count all layers in full.
  const first = isRecipeHead(prepared.job.stages, 0) ? partition.suffix.findIndex((path) => layers.includes(path)) : 0;
  const [frozen, suffix] = [partition.suffix.slice(0, first), partition.suffix.slice(first)];
  const macs = stepMacs(
    withLossPositions(prepared),
    { ...partition, suffix },
    new Set(trainable.map(({ name }) => name)),
  );
  const work = { paths: suffix, samples: stage.microBatch, macs, isForward: false };
  return forwardSeconds(prepared, frozen, stage.microBatch) + kernelSeconds(prepared, work) + hostCosts.secondsPerShard;
}

export interface ShardCosts {
  /** Estimated by gpuBackwardSeconds(), or measured. */
  readonly backwardSeconds: number;
  /** The share of the cached features that stays on the GPU. */
  readonly residentShare: number;
}

/** The compute time of a step. With local steps every shard is updated; otherwise every shard is quantized. */
export function gpuStepCost(prepared: PreparedJob, planned: PreparedStage, shard: ShardCosts): Required<StepCost> {
  const { stage, partition, trainable } = planned;
  const parameters = trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const passSeconds = (floatBytes * parameters) / memoryRate(prepared);
  const [shardPasses, stepPasses] =
    localStepsOf(stage) > 1 ? [memoryPasses.update, 0] : [memoryPasses.quantization, memoryPasses.update];
  const uploadedBytes = readsFeatures(prepared, planned)
    ? (1 - shard.residentShare) * sampleBytesAt(prepared.graph, partition)
    : inputValues(prepared);
  const prefixSeconds = mixesInput(prepared.job) ? forwardSeconds(prepared, partition.prefix, stage.microBatch) : 0;
  const exposedShare = stage.accumulatesGradients ? 0 : localStepsOf(stage) > 1 ? hostCosts.uploadShare : 1;
  const inputSeconds = stage.microBatch * uploadedBytes * hostCosts.secondsPerInputByte * exposedShare;
  return {
    shardSeconds: inputSeconds + prefixSeconds + shard.backwardSeconds + shardPasses * passSeconds,
    fixedSeconds: hostCosts.secondsPerStep + trainable.length * hostCosts.secondsPerTensor + stepPasses * passSeconds,
  };
}

/** Whether the stage's steps start from cached features instead of preprocessed samples. */
export function readsFeatures({ job }: PreparedJob, { partition }: PreparedStage): boolean {
  return prefixComputes(partition) && !mixesInput(job);
}

/** The number of values in a preprocessed sample. Images and clips have one byte per value. */
export function inputValues({ graph }: PreparedJob): number {
  return floatsOf(graph.layers.find(({ path }) => path === graph.input) as Layer);
}

function forwardSeconds(prepared: PreparedJob, paths: readonly string[], samples: number): number {
  const graph = withLossPositions(prepared);
  const wanted = new Set(paths);
  const macs = graph.layers.reduce((sum, layer) => sum + (wanted.has(layer.path) ? forwardMacs(graph, layer) : 0), 0);
  return kernelSeconds(prepared, { paths, samples, macs, isForward: true });
}

interface KernelWork {
  readonly paths: readonly string[];
  readonly samples: number;
  /** Per sample. */
  readonly macs: number;
  /** False for a forward and backward pass. */
  readonly isForward: boolean;
}

/** The GPU's time for a batch, or the time to launch its kernels if that is longer. */
function kernelSeconds(prepared: PreparedJob, { paths, samples, macs, isForward }: KernelWork): number {
  const [{ trainers }, graph] = [prepared.job, withLossPositions(prepared)];
  const isCompiled = trainers.compile === true && paths.some((path) => path.startsWith('backbone/'));
  const share = isForward ? (isCompiled ? compiledCosts : memoryPasses).forwardShare : 1;
  const floats = (isCompiled ? compiledTraffic : opByOpTraffic)(graph, paths);
  const attentionMacs = isCompiled ? fusedAttentionMacs(graph, paths) * (isForward ? 1 : 3) : 0;
  const { matmulShare, attentionShare, fixedSeconds, launchSeconds } = kernelCosts;
  const peakMacs = peakFlops(prepared, isCompiled) / 2;
  const matmulSeconds = ((macs - attentionMacs) / matmulShare + attentionMacs / attentionShare) / peakMacs;
  const memorySeconds = (share * floatBytes * floats) / memoryRate(prepared);
  const kernels = kernelsOf(
    graph,
    paths,
    kernelCounts[isCompiled ? 'compiled' : 'opByOp'][isForward ? 'forward' : 'step'],
  );
  return Math.max(samples * (matmulSeconds + memorySeconds) + kernels * fixedSeconds, kernels * launchSeconds);
}

/** The GPU whose speed the estimates assume. */
export function assumedGpu({ gpuProfile = referenceGpu }: Pick<PreparedJob, 'gpuProfile'>): GpuProfile {
  return gpuProfile;
}

/** The GPU's peak rate in the precision of the job's matmuls. */
export function peakFlops(prepared: PreparedJob, isCompiled = prepared.job.trainers.compile === true): number {
  return assumedGpu(prepared).matmulFlops[prepared.job.trainers.products ?? (isCompiled ? 'bfloat16' : 'tf32')];
}

function memoryRate(prepared: PreparedJob): number {
  return kernelCosts.memoryShare * assumedGpu(prepared).memoryBytesPerSecond;
}

function kernelsOf(
  graph: Graph,
  paths: readonly string[],
  counts: Record<'layer' | 'adapter' | 'pass', number>,
): number {
  const wanted = new Set(paths);
  const layers = withoutAdapters(graph).layers.filter(({ path }) => wanted.has(path));
  const adapters = graph.adapters?.filter((adapter) => wanted.has(adapterPaths(adapter).sum)) ?? [];
  return layers.reduce(
    (sum, layer) => sum + counts.layer + counts.pass * additionalPasses(layer),
    counts.adapter * adapters.length,
  );
}

function fusedAttentionMacs(graph: Graph, paths: readonly string[]): number {
  const fused = graph.layers.filter((layer) => isFusableAttention(layer) && paths.includes(layer.path));
  return fused.reduce((sum, layer) => sum + forwardMacs(graph, layer), 0);
}

/** The floats that a sample's forward and backward pass read and write. */
function opByOpTraffic(graph: Graph, paths: readonly string[]): number {
  const wanted = new Set(paths);
  return graph.layers.reduce(
    (sum, layer) => sum + (wanted.has(layer.path) ? additionalPasses(layer) * floatsOf(layer) : 0),
    memoryPasses.layer * outputsOf(graph, paths),
  );
}

/** Adapters are merged into their layers, or fused with them. */
function compiledTraffic(graph: Graph, paths: readonly string[]): number {
  const wanted = new Set(paths);
  const layers = withoutAdapters(graph).layers.filter(({ path }) => wanted.has(path));
  return compiledCosts.layerPasses * layers.reduce((sum, layer) => sum + floatsOf(layer), 0);
}

function additionalPasses({ kind, config }: Layer): number {
  if (/^(Layer|RMS)Normalization$/.test(kind)) return memoryPasses.layerNormalization;
  const activation = String(config.activation);
  if (/gelu/i.test(activation)) return memoryPasses.gelu;
  return /silu|swish/i.test(activation) ? memoryPasses.silu : 0;
}
