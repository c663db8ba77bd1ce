// Head replacement for transfer learning: keeps the backbone up to the cut, attaches the job's head and initializes it.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { addFeaturePyramid } from './feature-pyramid.ts';
import type { Graph } from './graph.ts';
import { addClipPooling, type ClipPoolingLayer } from './head-search/clip-pooling.ts';
import { addLayer } from './infer.ts';
import { kerasName, numberedName } from './keras-name.ts';
import { attentivePoolingConfig } from './layers/attentive-pooling.ts';
import type { Layer } from './layers/layer.ts';
import { addQueryHeads } from './query-heads.ts';
import { featurePoolingConfig, type StoredFeatures } from './stored-features.ts';
import { initialWeights } from './weights/initial-weights.ts';
import { parametersOf } from './weights/parameters.ts';
import { windowsOfSample } from './windows.ts';

const headKinds: Readonly<Record<HeadLayer['kind'], { readonly name: string; readonly kind: string }>> = {
  storedFeatures: { name: 'features', kind: 'AveragePooling3D' },
  globalAveragePooling: { name: 'global_average_pooling', kind: 'GlobalAveragePooling' },
  globalMaxPooling: { name: 'global_max_pooling', kind: 'GlobalMaxPooling' },
  attentivePooling: { name: 'attentive_pooling', kind: 'AttentivePooling' },
  clipPooling: { name: 'pooling', kind: 'Flatten' },
  flatten: { name: 'flatten', kind: 'Flatten' },
  dense: { name: 'dense', kind: 'Dense' },
  convolution: { name: 'conv2d', kind: 'Conv2D' },
  featurePyramid: { name: 'pyramid', kind: 'Add' },
  dropout: { name: 'dropout', kind: 'Dropout' },
  batchNormalization: { name: 'batch_normalization', kind: 'BatchNormalization' },
  activation: { name: 'activation', kind: 'Activation' },
  rescaling: { name: 'rescaling', kind: 'Rescaling' },
  vocabulary: { name: 'vocabulary', kind: 'TiedDense' },
  queryHeads: { name: 'query_heads', kind: 'Activation' },
  standardization: { name: 'standardization', kind: 'Standardization' },
};

/** Path of an untied LM head. */
const untiedLmHead = 'backbone/vocabulary';

export interface HeadOptions {
  /** Name of the backbone layer that the head is put on. */
  readonly cut: string;
  /** Layers of the head. They end with the output layer, which is called `head/output`. */
  readonly head: readonly HeadLayer[];
  /** Shape of one sample: [224, 224, 3]. */
  readonly inputShape: readonly number[];
}

/**
 * Returns the model with its new head. Throws HeadMismatch, JobInvalid (unknown cut) or ModelInvalid (weights before
 * the cut depend on the input size).
 */
export function replaceHead(graph: Graph, { cut, head: wanted, inputShape }: HeadOptions): Graph {
  const cutPath = findCut(graph, cut);
  // A language model with an untied LM head keeps it and needs no other.
  const head = cutPath === untiedLmHead ? wanted.filter(({ kind }) => kind !== 'vocabulary') : wanted;
  const layers = new Map<string, Layer>();
  for (const layer of ancestorsOf(graph, cutPath)) addResized(layers, layer, inputShape);
  const names = headNames(head.slice(0, -1).map(({ kind }) => kind));
  let last = cutPath;
  for (const [index, layer] of head.entries()) {
    if (layer.kind === 'queryHeads') {
      last = addQueryHeads(layers, last, { scope: 'head', classes: layer.classes });
      continue;
    }
    const before = layers.get(last) as Layer;
    const path = `head/${names[index] ?? 'output'}`;
    if (layer.kind === 'featurePyramid') {
      last = addFeaturePyramid(layers, before, { path, filters: layer.filters });
      continue;
    }
    if (layer.kind === 'clipPooling') {
      last = addClipPooling(layers, before, { ...layer, path });
      continue;
    }
    if (layer.kind === 'dense') requireVectors(path, before);
    const config = { ...configOf(layer, before, layers), ...(layer.kind === 'vocabulary' && capOf(graph)) };
    last = addLayer(layers, { path, kind: kindAfter(layer, before), config, inputs: [last] }).path;
  }
  requireUniqueNames([...layers.keys()]);
  requireSize([...layers.values()].filter(({ path }) => path.startsWith('head/')));
  return { ...graph, layers: [...layers.values()], output: last };
}

/** Throws if a head's Dense layer would receive a feature map instead of a vector or a sequence. */
function requireVectors(path: string, { outputShape }: Layer): void {
  if (outputShape.length <= 2) return;
  const found = `found an input of shape [${outputShape}]; expected a vector`;
  throw new ThawError('HeadMismatch', `${path} (Dense): ${found}. Put globalAveragePooling or flatten before it`);
}

/** Returns the model's logit soft cap, if any. The new head keeps it because pretraining used it. */
function capOf({ layers }: Graph): { readonly cap?: unknown } {
  const cap = layers.find(({ kind }) => kind === 'TiedDense')?.config.cap;
  return cap === undefined ? {} : { cap };
}

/** Returns a head layer's Keras class. Global pooling is 3D if its input has a time axis. */
function kindAfter(layer: HeadLayer, { outputShape }: Layer): string {
  const { kind } = headKinds[layer.kind];
  return kind.startsWith('Global') ? `${kind}${outputShape.length === 4 ? '3D' : '2D'}` : kind;
}

/** Path of the layer that the head was put on. */
export function headInput({ layers }: Graph): string {
  const first = layers.find(({ path }) => path.startsWith('head/'));
  invariant(first?.inputs[0] !== undefined, 'a model with a head');
  return first.inputs[0];
}

/** Names of the head's layers before the output layer: `dense`, `dense_1` and so on. */
export function headNames(kinds: readonly HeadLayer['kind'][]): string[] {
  const used = new Map<string, number>();
  return kinds.map((kind) => numberedName(used, headKinds[kind].name));
}

/** Maximum parameters in a head: 2 GB in float32, which fits in a file. Training needs several times that memory. */
const headParametersMax = 500_000_000;

function requireSize(head: readonly Layer[]): void {
  let parameters = 0;
  for (const layer of head) {
    parameters += parametersOf([layer]);
    if (parameters <= headParametersMax) continue;
    const found = `found ${parameters} parameters up to this layer of the head`;
    throw new ThawError(
      'HeadMismatch',
      `${layer.path} (${layer.kind}): ${found}; expected at most ${headParametersMax}: use fewer units, or pool first`,
    );
  }
}

/** Throws if two layers would have the same exported name, which is the path with '/' replaced by '_'. */
function requireUniqueNames(paths: readonly string[]): void {
  const byName = new Map<string, string>();
  for (const path of paths) {
    const other = byName.get(kerasName(path));
    if (other !== undefined) {
      throw new ThawError(
        'ModelInvalid',
        `found the layers ${other} and ${path}, which would both be exported as "${kerasName(path)}"; rename one`,
      );
    }
    byName.set(kerasName(path), path);
  }
}

function findCut(graph: Graph, cut: string): string {
  const found = graph.layers.find(({ path }) => path === cut || path === `backbone/${cut}`);
  if (found) return found.path;
  const names = graph.layers.map(({ path }) => path.replace(/^backbone\//, ''));
  const near = nearest(cut, names, 3);
  const offered = near.length > 0 ? near : names.slice(-3);
  throw new ThawError(
    'JobInvalid',
    `spec.model.cut: there is no layer "${cut}"; candidates include ${offered.join(', ')}`,
  );
}

/** Adds a layer with shapes inferred for the requested input. Its weight shapes must not change. */
function addResized(layers: Map<string, Layer>, layer: Layer, inputShape: HeadOptions['inputShape']): void {
  const { path, kind, inputs } = layer;
  const isInput = kind === 'InputLayer';
  const config = isInput ? { ...layer.config, batch_input_shape: [null, ...inputShape] } : layer.config;
  const added = addLayer(layers, { path, kind, config, inputs });
  const changed = added.weights.find(({ shape }, i) => shape.join() !== layer.weights[i]?.shape.join());
  if (!changed) return;
  throw new ThawError(
    'ModelInvalid',
    `${changed.name} has a shape that depends on the input's size, so model.input.size cannot be ${sizeText(inputShape)}; ` +
      'choose an earlier cut, or the native input size',
  );
}

/** Formats a size without the channels. */
function sizeText(shape: readonly number[]): string {
  return shape.slice(0, -1).join(' x ');
}

/** Returns the layer at `path` and all layers that it depends on. */
export function ancestorsOf(graph: Pick<Graph, 'layers'>, path: string): Layer[] {
  const wanted = new Set([path]);
  for (const layer of [...graph.layers].reverse()) {
    if (wanted.has(layer.path)) for (const input of layer.inputs) wanted.add(input);
  }
  return graph.layers.filter((layer) => wanted.has(layer.path));
}

function configOf(layer: HeadLayer, before: Layer, layers: ReadonlyMap<string, Layer>): Record<string, unknown> {
  switch (layer.kind) {
    case 'storedFeatures':
      return featurePoolingConfig(layer, before);
    case 'dense': {
      const { units, activation, useBias } = layer;
      return { units, activation, use_bias: useBias, ...outputSettings(layer) };
    }
    case 'convolution':
      return {
        filters: layer.filters,
        // A temporal feature map has height 1.
        kernel_size: [windowsOfSample({ layers: [...layers.values()] }) > 1 ? 1 : layer.size, layer.size],
        padding: 'same',
        activation: layer.activation,
        ...(layer.skeleton && { skeleton: layer.skeleton }),
        ...outputSettings(layer),
      };
    case 'attentivePooling':
      return attentivePoolingConfig(layer.heads);
    case 'dropout':
      return { rate: layer.rate };
    case 'batchNormalization':
      return { axis: -1, momentum: layer.momentum, epsilon: layer.epsilon, center: true, scale: true };
    case 'activation':
      return { activation: layer.activation };
    case 'vocabulary': {
      const table = [...layers.values()].find(({ kind }) => kind === 'Embedding');
      if (!table) throw new ThawError('ModelInvalid', 'found a model without token embeddings; expected a text model');
      return { of: table.path, units: table.config.input_dim };
    }
    case 'rescaling':
      return { scale: layer.scale, offset: layer.offset };
    case 'clipPooling':
    case 'featurePyramid':
    case 'queryHeads':
    case 'standardization':
    case 'globalAveragePooling':
    case 'globalMaxPooling':
    case 'flatten':
      return {};
  }
}

function outputSettings({ deviation: stddev, decoding }: Extract<HeadLayer, { kind: 'dense' | 'convolution' }>) {
  const initializer = { class_name: 'TruncatedNormal', config: { stddev } };
  return { ...(stddev !== undefined && { kernel_initializer: initializer }), ...(decoding && { decoding }) };
}

/** Returns the head's initial weights. */
export function initialHeadWeights(graph: Graph, seed: number): Weights {
  return initialWeights(
    graph.layers.filter(({ path }) => path.startsWith('head/')),
    seed,
  );
}

export type HeadLayer =
  | ({ readonly kind: 'storedFeatures' } & StoredFeatures)
  | { readonly kind: 'globalAveragePooling' }
  | { readonly kind: 'globalMaxPooling' }
  | { readonly kind: 'attentivePooling'; readonly heads: number }
  | ({ readonly kind: 'clipPooling' } & ClipPoolingLayer)
  | { readonly kind: 'flatten' }
  | {
      readonly kind: 'dense';
      readonly units: number;
      readonly activation: Activation;
      readonly useBias: boolean;
      /** Standard deviation of the initial weights; absent means Keras' default initializer. */
      readonly deviation?: number;
      /** Set on the output layer of a token classifier whose tags are decoded as one sequence. */
      readonly decoding?: 'viterbi';
    }
  /** A zero-padded convolution with a [size, size] kernel. */
  | {
      readonly kind: 'convolution';
      readonly filters: number;
      readonly size: number;
      readonly activation: Activation;
      /** The keypoint definition, if this is the output layer of a keypoint model. */
      readonly skeleton?: Skeleton;
      /** Standard deviation of the initial weights; absent means Keras' default initializer. */
      readonly deviation?: number;
      /** Set on the output layer of a detector whose boxes are refined by box voting. */
      readonly decoding?: 'voting';
    }
  /** Merges the backbone's feature maps into one with a stride of 4. */
  | { readonly kind: 'featurePyramid'; readonly filters: number }
  | { readonly kind: 'dropout'; readonly rate: number }
  | { readonly kind: 'batchNormalization'; readonly momentum: number; readonly epsilon: number }
  | { readonly kind: 'activation'; readonly activation: Activation }
  /** The LM head tied to the input embedding. Returns a logit per vocabulary token. */
  | { readonly kind: 'vocabulary' }
  /** DETR's class and box heads. */
  | { readonly kind: 'queryHeads'; readonly classes: number }
  /** Standardizes the input of a linear probe's output layer. */
  | { readonly kind: 'standardization' }
  /** Computes scale * x + offset. Not trainable. */
  | { readonly kind: 'rescaling'; readonly scale: number; readonly offset: number };

export type Activation = 'linear' | 'relu' | 'relu6' | 'sigmoid' | 'tanh' | 'softmax' | 'elu' | 'gelu' | 'silu';
