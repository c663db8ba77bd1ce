// Estimates the peak of TensorFlow's GPU allocator in a stage. The CUDA context and cuDNN's workspace come on top.
// test/gpu/memory.gpu.ts compares the estimate with the allocator.

import { blockSizeOf } from '@thaw/common/data/block-size.ts';
import type { Graph, Layer } from '@thaw/common/model/graph.ts';
import { floatsOf } from '@thaw/common/model/stages/partition.ts';
import { elementsOf, parametersOf } from '@thaw/common/model/weights/parameters.ts';
import { storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { largestLive, withLossPositions } from './trainer-needs.ts';

const floatBytes = 4;

/** Number of output-sized tensors that each activation function saves for the backward pass; 3 if it is not listed. */
const activationTensors: Readonly<Record<string, number>> = { linear: 0, relu: 1, relu6: 1, softmax: 2 };

/** The larger of a forward pass through the frozen layers, an evaluation batch and a training micro-batch. */
export function gpuMemoryBytes(prepared: PreparedJob, planned: PreparedStage): number {
  const { stage, partition, trainable } = planned;
  const graph = withLossPositions(prepared);
  const layersOf = (paths: readonly string[]) => graph.layers.filter(({ path }) => paths.includes(path));
  const inference = (paths: readonly string[]) =>
    weightBytes(prepared, layersOf(paths)) + floatBytes * blockSizeOf(graph) * largestLive(graph, paths);
  const suffix = layersOf(partition.suffix);
  const gradient = floatBytes * trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const activations = floatBytes * stage.microBatch * savedFloats(graph, suffix, planned);
  // Gradients replace activations during the backward pass, and are then copied into one vector.
  const training = weightBytes(prepared, suffix) + Math.max(activations, 2 * gradient);
  return Math.max(inference(partition.prefix), inference(partition.suffix), training);
}

/** Weights stored in 16 bits stay in 16 bits, and are converted one at a time. A tied LM head needs the embedding too. */
function weightBytes({ graph, weights }: PreparedJob, layers: readonly Layer[]): number {
  const tied = graph.layers.filter(({ path }) =>
    layers.some(({ kind, config }) => kind === 'TiedDense' && config.of === path),
  );
  const used = [...new Set([...layers, ...tied])];
  const isHalf = (name: string): boolean => (storedFormOf(weights.get(name) ?? {})?.type ?? 'F32') !== 'F32';
  const halfPrecisionSizes = used
    .flatMap((layer) => layer.weights)
    .flatMap(({ name, shape }) => (isHalf(name) ? [elementsOf(shape)] : []));
  return (
    floatBytes *
    (parametersOf(used) -
      halfPrecisionSizes.reduce((sum, count) => sum + count / 2, 0) +
      Math.max(0, ...halfPrecisionSizes))
  );
}

/** Floats per sample that the forward pass saves for the backward pass. */
function savedFloats(graph: Graph, layers: readonly Layer[], { trainable, statistics }: PreparedStage): number {
  const trained = new Set(trainable.map(({ name }) => name));
  const batchStatisticsLayers = new Set(statistics.moved.entries.map(({ path }) => path));
  const savesInputs = ({ kind, path, weights }: Layer): boolean => {
    if (kind.endsWith('Normalization')) return batchStatisticsLayers.has(path);
    return /Attention|Multiply|MaxPool/.test(kind) || weights.some(({ name }) => trained.has(name));
  };
  const inputs = new Set(layers.filter(savesInputs).flatMap((layer) => layer.inputs));
  const inputFloats = graph.layers.filter(({ path }) => inputs.has(path)).map(floatsOf);
  const internal = layers.map((layer) =>
    batchStatisticsLayers.has(layer.path) ? floatsOf(layer) : internalFloats(layer),
  );
  return [...inputFloats, ...internal].reduce((sum, floats) => sum + floats, 0);
}

/** Floats per sample that a layer saves in addition to its inputs. */
function internalFloats(layer: Layer): number {
  const { kind, config, dropout, outputShape } = layer;
  // Attention saves its probabilities, and with dropout also the mask and their product.
  if (kind === 'Attention') return (dropout ? 3 : 1) * Number(config.heads) * (outputShape[0] as number) ** 2;
  const activation = /^(ReLU|Softmax)$/.test(kind) ? kind.toLowerCase() : String(config.activation ?? 'linear');
  const normalized = /^(Layer|RMS)Normalization$/.test(kind) ? 1 : 0;
  const masks = dropout || kind === 'Dropout' ? 1 : 0;
  return floatsOf(layer) * ((activationTensors[activation] ?? 3) + normalized + masks);
}
