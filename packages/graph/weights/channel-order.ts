// Folds a channel permutation, such as RGB to BGR, into the weights up to the next convolution. The model computes the
// same output, and every export format can represent it.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '../graph.ts';
import type { Layer } from '../layers/layer.ts';

export interface ChannelOrder {
  /** Path of the layer whose output channels are permuted. */
  readonly after: string;
  /** The source channel for each position, or `reversed`. */
  readonly order: readonly number[] | 'reversed';
}

export interface Model {
  readonly graph: Graph;
  readonly weights: Weights;
}

/** Layers that commute with a channel permutation. */
const commutingKinds = new Set([
  'ZeroPadding2D',
  'Cropping2D',
  'Dropout',
  'Activation',
  'ReLU',
  'MaxPooling2D',
  'AveragePooling2D',
]);

/** Folds a channel permutation into the weights. Throws ModelInvalid if no convolution follows. */
export function withChannelOrder({ graph, weights }: Model, { after, order: requestedOrder }: ChannelOrder): Model {
  const channels = graph.layers.find(({ path }) => path === after)?.outputShape.at(-1) ?? 0;
  const order =
    requestedOrder === 'reversed' ? Array.from({ length: channels }, (_, i) => channels - 1 - i) : requestedOrder;
  const isPermutation =
    order.length === channels && order.toSorted((a, b) => a - b).every((channel, i) => channel === i);
  const changed = new Map<string, Layer>();
  let at = after;
  for (;;) {
    const [next, ...others] = graph.layers.filter(({ inputs }) => inputs.includes(at));
    if (!next || others.length > 0 || !isPermutation) throw noConvolution(next?.path ?? at);
    if (next.kind === 'Conv2D' && (next.config.groups ?? 1) === 1) {
      const layers = graph.layers.map((layer) => changed.get(layer.path) ?? layer);
      const name = next.weights.find(({ role }) => role === 'kernel')?.name as string;
      const kernel = reordered(weights.get(name) as Tensor, order);
      return { graph: { ...graph, layers }, weights: new Map([...weights, [name, kernel]]) };
    }
    if (next.kind === 'Rescaling') changed.set(next.path, { ...next, config: rescaledFor(next, order) });
    else if (!commutingKinds.has(next.kind)) throw noConvolution(next.path);
    at = next.path;
  }
}

/** Permutes a kernel, [height, width, channels, filters]: the weights at position p move to channel order[p]. */
function reordered({ shape, data }: Tensor, order: readonly number[]): Tensor {
  const filters = shape.at(-1) as number;
  const permuted = new Float32Array(data.length);
  for (let start = 0; start < data.length; start += order.length * filters) {
    for (const [position, channel] of order.entries()) {
      const from = start + position * filters;
      permuted.set(data.subarray(from, from + filters), start + channel * filters);
    }
  }
  return { shape, data: permuted };
}

function rescaledFor({ config }: Layer, order: readonly number[]): Layer['config'] {
  const permuted = (value: unknown): unknown =>
    Array.isArray(value) ? value.map((_, channel) => value[order.indexOf(channel)] as unknown) : value;
  return { ...config, scale: permuted(config.scale), offset: permuted(config.offset) };
}

function noConvolution(path: string): ThawError {
  const expected =
    'expected a convolution after it. Save the model without preprocess_input, and set model.input.preset';
  return new ThawError('ModelInvalid', `${path}: found a reordering of the image's channels; ${expected}`);
}
