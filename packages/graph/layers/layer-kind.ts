// The interface that every layer type implements. Each family of layers is defined in one file and registered in
// layers.ts. Shapes exclude the batch axis. Tensor operations are passed as an argument, so the coordinator can plan
// without loading them.

import type * as tf from '@tensorflow/tfjs-core';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Layer, WeightRole } from './layer.ts';
import { axesOf, type ConfiguredLayer, layerError, requireChannelsLast } from './layer-config.ts';

export type Ops = typeof tf;
export type Shape = readonly number[];
export type Settings = Readonly<Record<string, unknown>>;

/** The declaration of a weight that a layer needs, without its values. */
export interface WeightOfKind {
  /** Last part of the weight's name, as Keras calls it. */
  readonly name: string;
  readonly shape: Shape;
  readonly role: WeightRole;
}

export interface LayerKind {
  /** Checks the config against the input shapes and returns the output shape. */
  outputShape(layer: ConfiguredLayer, inputs: readonly Shape[]): Shape;
  weights?(layer: ConfiguredLayer, inputs: readonly Shape[]): readonly WeightOfKind[];
  /**
   * Whether the layer draws random numbers in training; it is then never part of a cached prefix above a trainable
   * layer.
   */
  readonly random?: boolean;
  /** Set if the layer merges several batch entries into one sample, so earlier features cover only part of a sample. */
  readonly joinsSamples?: true;
  /** Set if the layer applies its `dropout` internally rather than to its output. */
  readonly dropsItself?: true;
  /** The forward pass for a batch. Absent for layers with `affine`. */
  run?(ops: Ops, call: Call): tf.Tensor;
  /** Set if the layer computes y = x * kernel + bias, so that a frozen batch normalization can be folded into it. */
  readonly affine?: AffineKind;
  /**
   * Returns the layer's Keras config. Every option that affects the output is explicit, because some defaults differ
   * between Keras 2 and 3. The rest of the source config is dropped.
   */
  keras(layer: ConfiguredLayer): Settings;
  /** Set for a custom layer, which neither Keras nor TensorFlow.js provides. */
  readonly isCustom?: true;
  /** Set if the config refers to axes or sizes of the input, so the layer cannot be inflated by a time axis. */
  readonly countsAxes?: true;
  /** Whether Keras takes the inputs as one argument, a list. */
  readonly takesList?: boolean;
}

export interface AffineKind {
  /** Name of the kernel among the layer's weights. */
  readonly kernel: string;
  /** Shrinks a frozen kernel if `multiply` gives the same output with it. Otherwise returns it unchanged. */
  smaller?(kernel: Tensor): Tensor;
  /** Reshapes per-output scale factors, [outputs], so that they broadcast against the kernel. */
  perOutput?(ops: Ops, scale: tf.Tensor, kernel: tf.Tensor): tf.Tensor;
  multiply(ops: Ops, product: AffineOperands): tf.Tensor;
}

export interface AffineOperands {
  readonly layer: ConfiguredLayer;
  readonly x: tf.Tensor;
  readonly kernel: tf.Tensor;
  /** Whether gradients are required. */
  readonly isTaped: boolean;
  /** Whether XLA compiles the layer. */
  readonly isCompiled?: boolean;
  /** Set if `conv2d` supports grouped kernels natively, as in exported models. */
  readonly hasGroups?: true;
}

/** Value of a weight by the last part of its name. */
export type WeightValues = (name: string) => tf.Tensor;

/** The arguments of one layer's forward pass. */
export interface Call {
  readonly layer: Layer;
  /** The layer's inputs, [batch, …] each. */
  readonly inputs: readonly tf.Tensor[];
  readonly weight: WeightValues;
  /** Returns another layer's weight by its full name. */
  readonly value: WeightValues;
  /** Returns a layer's multiplicative dropout mask in training. Null in inference. */
  readonly mask: ((layer: Layer, shape: readonly number[]) => tf.Tensor) | null;
  /** Batch statistics for normalization layers. If null, every layer uses its moving statistics. */
  readonly moments: MomentsOf | null;
  readonly shared?: SharedConstant;
  /** Set if XLA compiles the layer. Its matmuls may then round to bfloat16. */
  readonly compiled?: CompiledKernels | undefined;
}

export interface CompiledKernels {
  /** Fused attention; null if it is unavailable. */
  readonly attention: ((operands: AttentionOperands) => tf.Tensor) | null;
  /** Computes a tensor that needs no gradient, with matmuls that count exactly. */
  inFloat32(compute: () => tf.Tensor): tf.Tensor;
}

/** The tensors are [samples, heads, positions, head dimension]. Keys and values may have fewer heads. */
export interface AttentionOperands {
  readonly queries: tf.Tensor;
  readonly keys: tf.Tensor;
  readonly values: tf.Tensor;
  /** Added to the scaled scores, [samples, 1, queries, keys]. It gets no gradient. */
  readonly bias: tf.Tensor | null;
  readonly scale: number;
  readonly isCausal: boolean;
}

/** Makes a constant once for all layers of a forward pass. An attention mask takes 64 MB at 4,096 tokens. */
export type SharedConstant = (key: string, make: () => tf.Tensor) => tf.Tensor;

/** Mean and variance of a batch, [channels] each. The variance is biased, as in Keras. */
export interface Moments {
  readonly mean: tf.Tensor;
  readonly variance: tf.Tensor;
}

/** Returns the batch statistics for a layer, or null if the layer uses its moving statistics. */
export type MomentsOf = (layer: Layer, x: tf.Tensor) => Moments | null;

/** Returns the layer's first input. */
export const first = ({ inputs }: Call): tf.Tensor => inputs[0] as tf.Tensor;
/** Returns the layer's first input as a batch of images. */
export const spatial = (call: Call): tf.Tensor4D => first(call) as tf.Tensor4D;

export const noSettings = (): Settings => ({});
export const dataFormat = { data_format: 'channels_last' };

export function onlyInput(layer: ConfiguredLayer, inputs: readonly Shape[]): Shape {
  const [input] = inputs;
  if (inputs.length === 1 && input) return input;
  throw layerError(layer, `found ${plural(inputs.length, 'input')}; expected 1`);
}

export function twoInputs(layer: ConfiguredLayer, inputs: readonly Shape[]): readonly [Shape, Shape] {
  const [left, right] = inputs;
  if (inputs.length === 2 && left && right) return [left, right];
  throw layerError(layer, `found ${plural(inputs.length, 'input')}; expected 2`);
}

/** The input of a layer whose window slides over it. */
export interface SpatialInput {
  /** Length of each axis: [height, width], or [frames, height, width]. */
  readonly sizes: readonly number[];
  readonly channels: number;
}

export function spatialInput(layer: ConfiguredLayer, inputs: readonly Shape[]): SpatialInput {
  requireChannelsLast(layer);
  const input = onlyInput(layer, inputs);
  const axes = axesOf(layer);
  if (input.length === axes + 1) return { sizes: input.slice(0, axes), channels: input[axes] as number };
  const expected = axes === 2 ? '[height, width, channels]' : '[frames, height, width, channels]';
  throw layerError(layer, `found an input of shape [${input}]; expected ${expected}`, 'HeadMismatch');
}

/** Creates an `outputShape` function that validates the config with `check` and returns the input shape. */
export function sameAsInput(check: (layer: ConfiguredLayer, input: Shape) => void): LayerKind['outputShape'] {
  return (layer, inputs) => {
    const input = onlyInput(layer, inputs);
    check(layer, input);
    return input;
  };
}

/** Weights with one value per channel, given as the role of each name. */
export function perChannelWeights(roles: Readonly<Record<string, WeightRole>>): NonNullable<LayerKind['weights']> {
  return (layer, inputs) =>
    Object.entries(roles).map(([name, role]) => ({ name, shape: onlyInput(layer, inputs).slice(-1), role }));
}
