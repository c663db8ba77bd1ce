// Makes a network for clips of one for pictures, by the rule of I3D (Carreira and Zisserman, 2017): a kernel is
// repeated along time and divided by its length there, so that a still clip gives what its picture gives. Layers keep
// their names, and with them blocks, cuts and selectors.
//
// Windows that are square become cubes; a 1 x 7 or 7 x 1 stays in its frame. Where height and width are halved for the
// first time, and from the fourth time on, so is time: 16 frames end as 2. Poolings look along time only where they
// step along it. A global pooling inside of the network, as in squeeze and excitation, is one of the whole clip.

import { ThawError } from '../errors/thaw-error.ts';
import { countOf, sidesOf, sizesOf } from '../layers/layer-config.ts';
import { kindOf } from '../layers/layers.ts';
import { type Graph, graphVersion, type Layer, type Tensor, type Weights } from './graph.ts';
import { addLayer, type NewLayer } from './infer.ts';

export interface InflatedNetwork {
  readonly graph: Graph;
  readonly weights: Weights;
}

/**
 * Inflates a network. Weights that are not given are left out. Throws NotSupported, naming a layer that counts on the
 * size of a picture.
 */
export function inflate(graph: Graph, weights: Weights, frames: number): InflatedNetwork {
  const layers = new Map<string, Layer>();
  const inflated = new Map<string, Tensor>();
  const halvings = new Map<string, number>();
  const pictures = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const attends = graph.layers.some(({ kind }) => kind === 'Attention' || kind === 'WindowAttention');
  for (const layer of graph.layers) {
    const before = Math.max(0, ...layer.inputs.map((input) => halvings.get(input) ?? 0));
    const after = before + halvingsIn(layer);
    halvings.set(layer.path, after);
    const inputs = layer.inputs.map((input) => ({
      picture: pictures.get(input)?.outputShape ?? [],
      clip: layers.get(input)?.outputShape ?? [],
    }));
    for (const { kernel, ...made } of overTime(layer, {
      frames,
      timeStride: timeStride(before, after),
      inputs,
      attends,
    })) {
      if (layers.has(made.path)) throw refused(layer, `a layer called ${made.path} beside it`, 'another name');
      const added = addLayer(layers, made);
      for (const { name, shape } of added.weights) {
        const own = name.slice(added.path.length + 1);
        const source = own === 'kernel' && kernel !== undefined ? kernel : own;
        const found = weights.get(`${layer.path}/${source}`);
        if (found) inflated.set(name, repeated(found, shape));
      }
    }
  }
  return { graph: { ...graph, version: graphVersion, layers: [...layers.values()] }, weights: inflated };
}

/** How often the layer halves height and width. */
function halvingsIn(layer: Layer): number {
  if (layer.config.strides === undefined && layer.config.pool_size === undefined) return 0;
  const strides = sizesOf(layer, 'strides', layer.config.pool_size === undefined ? 1 : sizesOf(layer, 'pool_size'));
  return Math.round(Math.log2(Math.max(...strides)));
}

/**
 * A layer's stride along time, as I3D has it: time is not halved at the second and the third halving of a picture, when
 * its parts are still small.
 */
function timeStride(before: number, after: number): number {
  let stride = 1;
  for (let halving = before + 1; halving <= after; halving++) if (halving === 1 || halving > 3) stride *= 2;
  return stride;
}

interface Context {
  readonly frames: number;
  readonly timeStride: number;
  /** Whether the network is a transformer. */
  readonly attends: boolean;
  /** Shapes of the layer's inputs in both networks. */
  readonly inputs: readonly { readonly picture: readonly number[]; readonly clip: readonly number[] }[];
}

/**
 * A layer for clips. `kernel`: name of the picture's weight that its kernel is made of, where that has another name.
 */
type InflatedLayer = NewLayer & { readonly kernel?: string };

/**
 * The layer or the two layers that do over time what a picture's layer does; the last one has the picture layer's path.
 */
function overTime(layer: Layer, context: Context): InflatedLayer[] {
  const { path, kind, config, inputs } = layer;
  const own = (changes: object, ofClips = kind): InflatedLayer => {
    return { path, kind: ofClips, config: { ...config, ...changes }, inputs };
  };
  switch (kind) {
    case 'InputLayer':
      return [own({ batch_input_shape: [null, context.frames, ...layer.outputShape] })];
    case 'Conv2D':
      return [own(windowOverTime(layer, context.timeStride), 'Conv3D')];
    case 'DepthwiseConv2D':
      return [{ ...byChannel(layer, context), path }];
    case 'SeparableConv2D': {
      const apart = { ...byChannel(layer, context), path: `${path}_depthwise` };
      const { filters, use_bias, activation } = config;
      const pointwise = { filters, use_bias, activation, kernel_size: [1, 1, 1] };
      const linear = { ...apart, config: { ...apart.config, use_bias: false, activation: 'linear' } };
      return [linear, { path, kind: 'Conv3D', config: pointwise, inputs: [apart.path], kernel: 'pointwise_kernel' }];
    }
    case 'MaxPooling2D':
    case 'AveragePooling2D':
      return poolings(layer, context.timeStride);
    case 'GlobalAveragePooling2D':
    case 'GlobalMaxPooling2D':
      return [own({}, kind.replace('2D', '3D'))];
    case 'ZeroPadding2D':
      return [own({ padding: [[0, 0], ...sidesOf(layer, 'padding')] }, 'ZeroPadding3D')];
    case 'BatchNormalization':
    case 'Normalization':
    case 'Concatenate':
    case 'Softmax':
      return [own({ axis: -1 })];
    case 'Dropout':
      return [own(noiseOverTime(config.noise_shape))];
    case 'Flatten':
    case 'Reshape':
      return [own(shapeOverTime(layer, context))];
    default:
      if (kindOf(layer).countsAxes) throw refused(layer, 'a layer that counts the axes of a picture', 'convolutions');
      return [own({})];
  }
}

/** Settings for clips of a convolution of pictures. */
function windowOverTime(layer: Layer, timeStride: number): object {
  const kernel = sizesOf(layer, 'kernel_size');
  const frames = Math.min(...kernel);
  return {
    kernel_size: [frames, ...kernel],
    strides: [timeStride, ...sizesOf(layer, 'strides', 1)],
    dilation_rate: [1, ...sizesOf(layer, 'dilation_rate', 1)],
    ...(frames > 1 && { time_padding: 'edge' }),
  };
}

function byChannel(layer: Layer, { timeStride, inputs }: Context): Omit<InflatedLayer, 'path'> {
  const channels = inputs[0]?.picture.at(-1) as number;
  const { padding, use_bias, activation } = layer.config;
  const filters = channels * countOf(layer, 'depth_multiplier', 1);
  const config = { filters, groups: channels, padding, use_bias, activation, ...windowOverTime(layer, timeStride) };
  return { kind: 'Conv3D', config, inputs: layer.inputs, kernel: 'depthwise_kernel' };
}

/**
 * The poolings that stand for a picture's pooling. The one along time comes first, so that the last one has the picture
 * layer's path.
 */
function poolings({ path, kind, config, inputs }: Layer, timeStride: number): InflatedLayer[] {
  const ofClips = kind.replace('2D', '3D');
  const window = sizesOf({ path, kind, config }, 'pool_size', 2);
  const strides = sizesOf({ path, kind, config }, 'strides', window);
  const settings = { ...config, pool_size: [1, ...window], strides: [1, ...strides] };
  if (timeStride === 1) return [{ path, kind: ofClips, config: settings, inputs }];
  const steps = [timeStride, 1, 1];
  const along = { path: `${path}_time`, kind: ofClips, config: { pool_size: steps, strides: steps, padding: 'same' } };
  return [
    { ...along, inputs },
    { path, kind: ofClips, config: settings, inputs: [along.path] },
  ];
}

/** Settings of a dropout: what is dropped of a row of pixels is dropped of a frame. */
function noiseOverTime(noise: unknown): object {
  if (!Array.isArray(noise) || noise.length !== 4) return {};
  const [batch, rows] = noise as unknown[];
  return { noise_shape: [batch, rows, ...noise.slice(1)] };
}

/** Settings of a reshape. Only what has no time left can get another shape: `[channels]` and `[1, 1, channels]`. */
function shapeOverTime(layer: Layer, { inputs, attends }: Context): object {
  const size = (shape: readonly number[] = []): number => shape.reduce((product, length) => product * length, 1);
  const [input] = inputs;
  if (size(input?.picture) !== size(input?.clip)) {
    const others = 'a convolutional network, or one for clips such as hf:facebook/vjepa2-vitl-fpc64-256';
    if (attends) throw refused(layer, 'a transformer for pictures', others);
    throw refused(layer, `a picture's size [${input?.picture}]`, 'a cut before it, or a global pooling in its place');
  }
  if (layer.kind === 'Flatten') return {};
  return { target_shape: layer.outputShape.length === 3 ? [1, ...layer.outputShape] : layer.outputShape };
}

/** Repeats a kernel as often as the shape has frames, each time with its part of the whole. */
function repeated({ data }: Tensor, shape: readonly number[]): Tensor {
  const times = shape.reduce((product, size) => product * size, 1) / data.length;
  if (times === 1) return { shape, data };
  const whole = new Float32Array(data.length * times);
  for (let i = 0; i < data.length; i++) whole[i] = (data[i] as number) / times;
  for (let time = 1; time < times; time++) whole.copyWithin(time * data.length, 0, data.length);
  return { shape, data: whole };
}

function refused({ path, kind }: Layer, found: string, expected: string): ThawError {
  return new ThawError('NotSupported', `${path} (${kind}) for clips: found ${found}; expected ${expected}`, {
    data: { layer: path },
  });
}
