// I3D inflation (Carreira and Zisserman, 2017) turns an image model into a video model. Each kernel is repeated along
// time and divided by its temporal size, so a static clip gives the same output as its image.
// - Layers keep their names, so blocks, cuts and selectors still apply.
// - Square kernels become cubes; 1 x 7 and 7 x 1 kernels stay within one frame.
// - Time is halved at the first spatial downsampling, and again from the fourth on: 16 frames end as 2.
// - Pooling spans time only where it has a temporal stride. Global pooling, as in squeeze-and-excitation, covers the
// whole clip.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import { type Graph, graphVersion } from './graph.ts';
import { addLayer, type NewLayer } from './infer.ts';
import type { Layer } from './layers/layer.ts';
import { countOf, sidesOf, sizesOf } from './layers/layer-config.ts';
import { kindOf } from './layers/layers.ts';
import type { Model } from './weights/channel-order.ts';

/**
 * Inflates a model and any of its weights that are provided. Throws NotSupported for a layer that depends on the 2D
 * shape.
 */
export function inflate(graph: Graph, weights: Weights, frames: number): Model {
  const layers = new Map<string, Layer>();
  const inflated = new Map<string, Tensor>();
  const halvings = new Map<string, number>();
  const layers2d = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const attends = graph.layers.some(({ kind }) => kind === 'Attention' || kind === 'WindowAttention');
  for (const layer of graph.layers) {
    const before = Math.max(0, ...layer.inputs.map((input) => halvings.get(input) ?? 0));
    const after = before + halvingsIn(layer);
    halvings.set(layer.path, after);
    const inputs = layer.inputs.map((input) => ({
      image: layers2d.get(input)?.outputShape ?? [],
      clip: layers.get(input)?.outputShape ?? [],
    }));
    for (const { kernel, ...newLayer } of inflateLayer(layer, {
      frames,
      timeStride: timeStride(before, after),
      inputs,
      attends,
    })) {
      if (layers.has(newLayer.path)) throw refused(layer, `an existing layer named ${newLayer.path}`, 'another name');
      const added = addLayer(layers, newLayer);
      for (const { name, shape } of added.weights) {
        const weight = name.slice(added.path.length + 1);
        const source = weight === 'kernel' && kernel !== undefined ? kernel : weight;
        const found = weights.get(`${layer.path}/${source}`);
        if (found) inflated.set(name, inflateKernel(found, shape));
      }
    }
  }
  return { graph: { ...graph, version: graphVersion, layers: [...layers.values()] }, weights: inflated };
}

/** Returns the number of times that the layer halves height and width: log2 of its stride. */
function halvingsIn(layer: Layer): number {
  if (layer.config.strides === undefined && layer.config.pool_size === undefined) return 0;
  const strides = sizesOf(layer, 'strides', layer.config.pool_size === undefined ? 1 : sizesOf(layer, 'pool_size'));
  return Math.round(Math.log2(Math.max(...strides)));
}

/**
 * Returns a layer's temporal stride. As in I3D, the second and third spatial downsamplings leave time unchanged, while
 * receptive fields are still small.
 */
function timeStride(before: number, after: number): number {
  let stride = 1;
  for (let halving = before + 1; halving <= after; halving++) if (halving === 1 || halving > 3) stride *= 2;
  return stride;
}

interface Context {
  readonly frames: number;
  readonly timeStride: number;
  /** Whether the model is a transformer. */
  readonly attends: boolean;
  /** The layer's input shapes in the 2D and the 3D model. */
  readonly inputs: readonly { readonly image: readonly number[]; readonly clip: readonly number[] }[];
}

/** An inflated layer. `kernel` names the 2D source weight of its kernel, if that name differs. */
type InflatedLayer = NewLayer & { readonly kernel?: string };

/** Returns the one or two 3D layers that replace a 2D layer. The last one keeps the original path. */
function inflateLayer(layer: Layer, context: Context): InflatedLayer[] {
  const { path, kind, config, inputs } = layer;
  const changed = (changes: object, kind3d = kind): InflatedLayer => {
    return { path, kind: kind3d, config: { ...config, ...changes }, inputs };
  };
  switch (kind) {
    case 'InputLayer':
      return [changed({ batch_input_shape: [null, context.frames, ...layer.outputShape] })];
    case 'Conv2D':
      return [changed(inflateConvolution(layer, context.timeStride), 'Conv3D')];
    case 'DepthwiseConv2D':
      return [{ ...inflateDepthwise(layer, context), path }];
    case 'SeparableConv2D': {
      const depthwise = { ...inflateDepthwise(layer, context), path: `${path}_depthwise` };
      const { filters, use_bias, activation } = config;
      const pointwise = { filters, use_bias, activation, kernel_size: [1, 1, 1] };
      const linear = { ...depthwise, config: { ...depthwise.config, use_bias: false, activation: 'linear' } };
      return [
        linear,
        { path, kind: 'Conv3D', config: pointwise, inputs: [depthwise.path], kernel: 'pointwise_kernel' },
      ];
    }
    case 'MaxPooling2D':
    case 'AveragePooling2D':
      return inflatePooling(layer, context.timeStride);
    case 'GlobalAveragePooling2D':
    case 'GlobalMaxPooling2D':
      return [changed({}, kind.replace('2D', '3D'))];
    case 'ZeroPadding2D':
      return [changed({ padding: [[0, 0], ...sidesOf(layer, 'padding')] }, 'ZeroPadding3D')];
    case 'BatchNormalization':
    case 'Normalization':
    case 'Concatenate':
    case 'Softmax':
      return [changed({ axis: -1 })];
    case 'Dropout':
      return [changed(inflateNoiseShape(config.noise_shape))];
    case 'Flatten':
    case 'Reshape':
      return [changed(inflateReshape(layer, context))];
    default:
      if (kindOf(layer).countsAxes)
        throw refused(layer, 'a layer that depends on the axes of an image', 'convolutions');
      return [changed({})];
  }
}

/** Returns the 3D config for a 2D convolution. */
function inflateConvolution(layer: Layer, timeStride: number): object {
  const kernel = sizesOf(layer, 'kernel_size');
  const frames = Math.min(...kernel);
  return {
    kernel_size: [frames, ...kernel],
    strides: [timeStride, ...sizesOf(layer, 'strides', 1)],
    dilation_rate: [1, ...sizesOf(layer, 'dilation_rate', 1)],
    ...(frames > 1 && { time_padding: 'edge' }),
  };
}

function inflateDepthwise(layer: Layer, { timeStride, inputs }: Context): Omit<InflatedLayer, 'path'> {
  const channels = inputs[0]?.image.at(-1) as number;
  const { padding, use_bias, activation } = layer.config;
  const filters = channels * countOf(layer, 'depth_multiplier', 1);
  const config = { filters, groups: channels, padding, use_bias, activation, ...inflateConvolution(layer, timeStride) };
  return { kind: 'Conv3D', config, inputs: layer.inputs, kernel: 'depthwise_kernel' };
}

/**
 * Returns the 3D layers for a 2D pooling. Temporal pooling comes first, so that the last layer keeps the original path.
 */
function inflatePooling({ path, kind, config, inputs }: Layer, timeStride: number): InflatedLayer[] {
  const kind3d = kind.replace('2D', '3D');
  const window = sizesOf({ path, kind, config }, 'pool_size', 2);
  const strides = sizesOf({ path, kind, config }, 'strides', window);
  const settings = { ...config, pool_size: [1, ...window], strides: [1, ...strides] };
  if (timeStride === 1) return [{ path, kind: kind3d, config: settings, inputs }];
  const steps = [timeStride, 1, 1];
  const temporalPooling = {
    path: `${path}_time`,
    kind: kind3d,
    config: { pool_size: steps, strides: steps, padding: 'same' },
  };
  return [
    { ...temporalPooling, inputs },
    { path, kind: kind3d, config: settings, inputs: [temporalPooling.path] },
  ];
}

/** Inflates a dropout's noise shape by treating the time axis like the height axis. */
function inflateNoiseShape(noise: unknown): object {
  if (!Array.isArray(noise) || noise.length !== 4) return {};
  const [batch, rows] = noise as unknown[];
  return { noise_shape: [batch, rows, ...noise.slice(1)] };
}

/** Inflates a reshape. Only tensors without temporal extent can be reshaped: `[channels]` and `[1, 1, channels]`. */
function inflateReshape(layer: Layer, { inputs, attends }: Context): object {
  const [input] = inputs;
  if (elementsOf(input?.image ?? []) !== elementsOf(input?.clip ?? [])) {
    const others = 'a convolutional model, or a video model such as hf:facebook/vjepa2-vitl-fpc64-256';
    if (attends) throw refused(layer, 'an image transformer', others);
    throw refused(layer, `a fixed 2D shape [${input?.image}]`, 'a cut before this layer, or global pooling instead');
  }
  if (layer.kind === 'Flatten') return {};
  return { target_shape: layer.outputShape.length === 3 ? [1, ...layer.outputShape] : layer.outputShape };
}

/** Repeats a kernel along time and divides it by the number of repeats. */
function inflateKernel({ data }: Tensor, shape: readonly number[]): Tensor {
  const times = elementsOf(shape) / data.length;
  if (times === 1) return { shape, data };
  const whole = new Float32Array(data.length * times);
  for (let i = 0; i < data.length; i++) whole[i] = (data[i] as number) / times;
  for (let time = 1; time < times; time++) whole.copyWithin(time * data.length, 0, data.length);
  return { shape, data: whole };
}

function refused({ path, kind }: Layer, found: string, expected: string): ThawError {
  return new ThawError(
    'NotSupported',
    `${path} (${kind}) cannot be inflated for video: found ${found}; expected ${expected}`,
    {
      data: { layer: path },
    },
  );
}
