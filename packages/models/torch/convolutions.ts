// Building blocks of PyTorch CNNs.

import type { ActivationName } from '@thaw/graph/layers/layer-config.ts';
import { symmetricPad } from '../builtin/layer-builder.ts';
import type { TorchBuilder } from './torch-builder.ts';

export interface Convolution {
  /** Prefix of the layer names. */
  readonly name: string;
  readonly module: string;
  /** Number of filters; absent for a depthwise convolution. */
  readonly filters?: number;
  /** Kernel height and width. Defaults to 1, like `stride` and `groups`. */
  readonly size?: number;
  readonly stride?: number;
  readonly groups?: number;
  /** Set for weights ported from TensorFlow, which uses asymmetric `same` padding and a different epsilon. */
  readonly isOfTensorflow?: boolean;
}

/** Adds a padded convolution whose output size is the input size divided by the stride. */
export function convolution(net: TorchBuilder, input: string, how: Convolution): string {
  const { name, module, filters, size = 1, stride = 1, groups = 1, isOfTensorflow } = how;
  const isPadded = stride > 1 && size > 1 && !isOfTensorflow;
  const x = isPadded
    ? net.add('ZeroPadding2D', input, { padding: symmetricPad([], size), name: `${name}_pad` })
    : input;
  return net.add(filters === undefined ? 'DepthwiseConv2D' : 'Conv2D', x, {
    ...(filters !== undefined && { filters }),
    kernel_size: [size, size],
    strides: [stride, stride],
    padding: isPadded ? 'valid' : 'same',
    ...(groups > 1 && { groups }),
    use_bias: false,
    name: `${name}_conv`,
    module,
  });
}

export interface Normalization extends Pick<Convolution, 'name' | 'isOfTensorflow'> {
  /** The module of the normalization. */
  readonly norm: string;
  readonly activation?: ActivationName;
}

/** Adds a batch normalization, and the activation where there is one. */
export function normalized(net: TorchBuilder, input: string, how: Normalization): string {
  const { name, norm, activation, isOfTensorflow } = how;
  const settings = { axis: 3, epsilon: isOfTensorflow ? 1e-3 : 1e-5, momentum: 0.9 };
  const x = net.add('BatchNormalization', input, { ...settings, name: `${name}_bn`, module: norm });
  return activation ? net.add('Activation', x, { activation, name: `${name}_${activation}` }) : x;
}

export function normalizedConvolution(net: TorchBuilder, input: string, how: Convolution & Normalization): string {
  return normalized(net, convolution(net, input, how), how);
}

/** Stride-2 max pooling. The input is non-negative, so zero padding is equivalent to PyTorch's -inf padding. */
export function stemPooling(net: TorchBuilder, input: string): string {
  const padded = net.add('ZeroPadding2D', input, { padding: symmetricPad([], 3), name: 'pool1_pad' });
  return net.add('MaxPooling2D', padded, { pool_size: [3, 3], strides: [2, 2], name: 'pool1_pool' });
}

export interface SqueezeExcite {
  readonly name: string;
  /** Names of the reduce and expand modules. */
  readonly modules: readonly [string, string];
  /** Number of bottleneck channels. */
  readonly filters: number;
  readonly activation?: ActivationName;
  readonly gate?: ActivationName;
}

/** Squeeze-and-excitation (Hu et al., 2018): scales each channel by a gate computed from the channel means. */
export function squeezeExcite(net: TorchBuilder, input: string, how: SqueezeExcite): string {
  const { name, modules, filters, activation = 'relu', gate = 'sigmoid' } = how;
  const means = net.add('GlobalAveragePooling2D', input, { keepdims: true, name: `${name}_se_squeeze` });
  const pointwise = (x: string, part: string, settings: object): string =>
    net.add('Conv2D', x, { kernel_size: [1, 1], ...settings, name: `${name}_se_${part}` });
  const reduced = pointwise(means, 'reduce', { filters, activation, module: modules[0] });
  const factors = pointwise(reduced, 'expand', {
    filters: net.channelsOf(input),
    activation: gate,
    module: modules[1],
  });
  return net.add('Multiply', [input, factors], { name: `${name}_se_excite` });
}
