// Estimates the peak of TensorFlow's GPU allocator in a stage. The CUDA context and convolution workspaces come on top.
// Cached features are left out, because a trainer evicts them when it needs the memory.
// test/gpu/memory.gpu.ts compares the estimate with the allocator. Video jobs get their activation checkpoints from this
// estimate, so a change here can move those.

import { isStoredAsHalf } from '@thaw/common/tensors/large-tensor.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { attentionScores, fusedWorkspaceBytes, isFusableAttention } from '@thaw/graph/layers/attention.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { rankedCount } from '@thaw/graph/stages/ranked.ts';
import { stageGraph } from '@thaw/graph/stages/stage-parts.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { type Optimizer, stageShards } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { largestLive, withLossPositions } from './activation-sizes.ts';
import { chunkShares } from './gpu-tensors.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';

export type SizedJob = Pick<PreparedJob, 'job' | 'graph' | 'weights' | 'lossPositionsMax'>;

const floatBytes = 4;

/** Number of output-sized tensors that each activation function saves for the backward pass; 3 if it is not listed. */
const activationTensors: Readonly<Record<string, number>> = { linear: 0, relu: 1, relu6: 1, softmax: 2 };

/** The update replaces the state vectors in chunks of this size. */
const chunkBytes = 256 * 2 ** 20;

/**
 * The resident weights and optimizer state, plus the largest of an inference block, the last shard's backward pass and
 * the update.
 */
export function gpuMemoryBytes(prepared: SizedJob, planned: PreparedStage): number {
  const { stage, partition, trainable } = planned;
  const graph = stageGraph(withLossPositions(prepared), stage);
  const gradient = floatBytes * trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const shareOf = chunkShares(prepared.job.task, graph);
  const inference = (paths: readonly string[]) => floatBytes * blockSizeOf(graph) * largestLive(graph, paths, shareOf);
  const { compile, products } = prepared.job.trainers;
  const roundsWeights = compile === true && products !== 'float32';
  const isMixed = roundsWeights && partition.suffix.some((path) => path.startsWith('backbone/'));
  const parts = backwardParts(graph, planned, isMixed);
  const saved = parts.map((layers) => savedFloats(graph, layers, planned, isMixed));
  // The backward pass holds the saved activations, and the gradients of the activations that are live at once.
  const sampleFloats = Math.max(...saved) + largestLive(graph, partition.suffix, shareOf);
  // The layers take turns with the workspace.
  const workspace = Math.max(
    0,
    ...parts.flat().map((layer) => (isFused(layer, isMixed) ? fusedWorkspaceBytes(layer) : 0)),
  );
  const activations = stage.microBatch * (floatBytes * sampleFloats + workspace);
  const { vectors, waiting, update } = stepVectorBytes(prepared, planned, gradient);
  // Gradients replace activations during the backward pass, and are then copied into one vector.
  const backward = waiting + Math.max(activations + (1 - 1 / saved.length) * gradient, 2 * gradient);
  const rounded = roundsWeights
    ? Math.max(roundedKernelBytes(prepared, partition.prefix), roundedKernelBytes(prepared, partition.suffix))
    : 0;
  const weights = weightBytes(prepared, planned) + foldedBytes(graph, planned) + rounded;
  const resident = weights + stateVectors(planned) * gradient;
  return resident + vectors + Math.max(inference(partition.prefix), inference(partition.suffix), backward, update);
}

/** The layers that save activations, split at the stage's checkpoints. Frozen layers after a shared boundary save none. */
function backwardParts(
  { layers }: Graph,
  { stage, partition, layers: trained }: PreparedStage,
  isMixed: boolean,
): Layer[][] {
  const suffix = layers.filter(({ path }) => partition.suffix.includes(path));
  const first =
    stage.boundary && rankedCount(stage.select) === null ? suffix.findIndex(({ path }) => trained.includes(path)) : 0;
  const parts: Layer[][] = [[]];
  for (const layer of suffix.slice(Math.max(0, first))) {
    parts.at(-1)?.push(layer);
    if (stage.checkpoints?.includes(layer.path) && !(isMixed && stage.fitsFused)) parts.push([]);
  }
  return parts;
}

interface StepVectorBytes {
  /** Allocated throughout the stage, in addition to the training state. */
  readonly vectors: number;
  /** The gradients of earlier shards, during the last shard's backward pass. */
  readonly waiting: number;
  /** The peak of quantization and the update. */
  readonly update: number;
}

/**
 * Without local steps, a trainer holds a gradient per shard, and the most with trainers.min trainers. With local steps,
 * its shards take turns on one working copy of the values and optimizer slots, and add up in one int32 vector. Gradient
 * accumulation holds such a sum, and the gradients of two queued micro-batches.
 */
function stepVectorBytes({ job }: SizedJob, { stage }: PreparedStage, gradient: number): StepVectorBytes {
  const slots = optimizerSlots(stage.optimizer);
  if (stage.accumulatesGradients)
    return { vectors: gradient, waiting: 2 * gradient, update: updateBytes(gradient, slots) };
  if (localStepsOf(stage) > 1)
    return { vectors: (slots + 2) * gradient, waiting: 0, update: updateBytes(gradient, slots) };
  const shards = Math.ceil(stageShards(job.data, stage) / job.trainers.min);
  const update = Math.max((shards + 1) * gradient, updateBytes(gradient, slots + Number(stage.emaDecay !== null)));
  return { vectors: 0, waiting: (shards - 1) * gradient, update };
}

/** The gradient and the new values, with a new chunk of each other vector. Several chunks of values are then joined. */
function updateBytes(gradient: number, otherVectors: number): number {
  const joined = gradient > chunkBytes ? gradient : 0;
  return 2 * gradient + Math.max(otherVectors * Math.min(gradient, chunkBytes), joined);
}

/** Number of gradient-sized vectors besides the weights: optimizer slots, the EMA and the L2-SP anchors. */
export function stateVectors({ stage: { optimizer, emaDecay, l2sp } }: PreparedStage): number {
  return optimizerSlots(optimizer) + Number(emaDecay !== null) + Number(l2sp > 0);
}

/** Number of gradient-sized vectors in an optimizer's state. */
function optimizerSlots(optimizer: Optimizer): number {
  const slots = { sgd: 0, momentum: 1, adam: 2, adamw: 2, rmsprop: 1 }[optimizer.kind];
  return slots + Number(optimizer.kind === 'rmsprop' && optimizer.momentum > 0);
}

/** Frozen weights stored in 16 bits stay in 16 bits, and are converted one at a time. */
function weightBytes({ graph, weights }: SizedJob, { trainable }: PreparedStage): number {
  const trained = new Set(trainable.map(({ name }) => name));
  const isHalf = (name: string): boolean => isStoredAsHalf(weights.get(name));
  const halfPrecisionSizes = graph.layers
    .flatMap((layer) => layer.weights)
    .flatMap(({ name, shape }) => (isHalf(name) && !trained.has(name) ? [elementsOf(shape)] : []));
  return (
    floatBytes *
    (parametersOf(graph.layers) -
      halfPrecisionSizes.reduce((sum, count) => sum + count / 2, 0) +
      Math.max(0, ...halfPrecisionSizes))
  );
}

/** A layer has a second copy of its kernel, with the frozen batch normalization that follows it folded in. */
function foldedBytes({ layers }: Graph, { statistics }: PreparedStage): number {
  const unfolded = new Set(statistics.moved.entries.map(({ path }) => path));
  const folded = layers.filter(({ kind, path }) => kind === 'BatchNormalization' && !unfolded.has(path));
  const normalized = new Set(folded.flatMap(({ inputs }) => inputs));
  return floatBytes * parametersOf(layers.filter(({ path }) => normalized.has(path)));
}

/** The GPU holds the bfloat16 copies of the kernels of the compiled layers that ran last. */
function roundedKernelBytes({ graph, weights }: SizedJob, paths: readonly string[]): number {
  const kernels = graph.layers
    .filter(({ kind, path }) => kind !== 'Embedding' && path.startsWith('backbone/') && paths.includes(path))
    .flatMap((layer) => layer.weights);
  return kernels.reduce(
    (sum, { name, shape }) => sum + (isStoredAsHalf(weights.get(name)) ? 0 : 2 * elementsOf(shape)),
    0,
  );
}

/** Floats per sample that the forward pass saves for the backward pass. A bfloat16 value counts as half a float. */
function savedFloats(
  graph: Graph,
  layers: readonly Layer[],
  { trainable, statistics }: PreparedStage,
  isMixed: boolean,
): number {
  const trained = new Set(trainable.map(({ name }) => name));
  const batchStatisticsLayers = new Set(statistics.moved.entries.map(({ path }) => path));
  const savesInputs = ({ kind, path, weights }: Layer): boolean => {
    if (kind.endsWith('Normalization')) return batchStatisticsLayers.has(path);
    return /Attention|Multiply|MaxPool/.test(kind) || weights.some(({ name }) => trained.has(name));
  };
  const inputs = new Set(layers.filter(savesInputs).flatMap((layer) => layer.inputs));
  const inputFloats = graph.layers
    .filter(({ path }) => inputs.has(path))
    .map((layer) => floatsOf(layer) / (isMixed ? 2 : 1));
  const internal = layers.map((layer) =>
    batchStatisticsLayers.has(layer.path) ? floatsOf(layer) : internalFloats(layer, isMixed),
  );
  return [...inputFloats, ...internal].reduce((sum, floats) => sum + floats, 0);
}

/** Floats per sample that a layer saves in addition to its inputs. */
function internalFloats(layer: Layer, isMixed: boolean): number {
  const { kind, config, dropout } = layer;
  if (isFused(layer, isMixed)) return 0;
  // Attention saves its probabilities, and with dropout also the mask and their product.
  if (kind === 'Attention') return (dropout ? 3 : 1) * attentionScores(layer);
  const activation = /^(ReLU|Softmax)$/.test(kind) ? kind.toLowerCase() : String(config.activation ?? 'linear');
  const normalized = /^(Layer|RMS)Normalization$/.test(kind) ? 1 : 0;
  const masks = dropout || kind === 'Dropout' ? 1 : 0;
  // A compiled backward pass recomputes an activation from its input.
  const tensors = Math.min(activationTensors[activation] ?? 3, isMixed ? 0.5 : 3);
  return floatsOf(layer) * (tensors + normalized + masks);
}

function isFused(layer: Layer, isMixed: boolean): boolean {
  return isMixed && !layer.dropout && isFusableAttention(layer);
}
