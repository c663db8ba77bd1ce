// The parts that convolutional networks of PyTorch are made of.

import type { ActivationName } from '@thaw/common/layers/layer-config.ts';
import { evenPad } from '../builtin/network.ts';
import type { TorchBuilder } from './torch-builder.ts';

export interface Convolution {
  /** Beginning of the names of its layers. */
  readonly name: string;
  readonly module: string;
  /** How many filters there are; absent where each channel is convolved by itself. */
  readonly filters?: number;
  /** Height and width of the kernel; 1 where it is absent, as are `stride` and `groups`. */
  readonly size?: number;
  readonly stride?: number;
  readonly groups?: number;
  readonly hasBias?: boolean;
  /** Set for weights from TensorFlow, which adds more zeros behind a picture than before it, and has another epsilon. */
  readonly isOfTensorflow?: boolean;
}

/** Adds a convolution that keeps the size of its input, but for its stride. */
export function convolution(net: TorchBuilder, input: string, how: Convolution): string {
  const { name, module, filters, size = 1, stride = 1, groups = 1, hasBias = false, isOfTensorflow } = how;
  const isPadded = stride > 1 && size > 1 && !isOfTensorflow;
  const x = isPadded ? net.add('ZeroPadding2D', input, { padding: evenPad([], size), name: `${name}_pad` }) : input;
  return net.add(filters === undefined ? 'DepthwiseConv2D' : 'Conv2D', x, {
    ...(filters !== undefined && { filters }),
    kernel_size: [size, size],
    strides: [stride, stride],
    padding: isPadded ? 'valid' : 'same',
    ...(groups > 1 && { groups }),
    use_bias: hasBias,
    name: `${name}_conv`,
    module,
  });
}

export interface Normalization extends Pick<Convolution, 'name' | 'isOfTensorflow'> {
  /** The module of the normalisation. */
  readonly norm: string;
  readonly activation?: ActivationName;
}

/** Adds a batch normalisation, and the activation where there is one. */
export function normalized(net: TorchBuilder, input: string, how: Normalization): string {
  const { name, norm, activation, isOfTensorflow } = how;
  const settings = { axis: 3, epsilon: isOfTensorflow ? 1e-3 : 1e-5, momentum: 0.9 };
  const x = net.add('BatchNormalization', input, { ...settings, name: `${name}_bn`, module: norm });
  return activation ? net.add('Activation', x, { activation, name: `${name}_${activation}` }) : x;
}

export function normalizedConvolution(net: TorchBuilder, input: string, how: Convolution & Normalization): string {
  return normalized(net, convolution(net, input, how), how);
}

/** Halves a map that is nowhere below 0, so that zeros around it do the same as PyTorch's minus infinity. */
export function stemPooling(net: TorchBuilder, input: string): string {
  const padded = net.add('ZeroPadding2D', input, { padding: evenPad([], 3), name: 'pool1_pad' });
  return net.add('MaxPooling2D', padded, { pool_size: [3, 3], strides: [2, 2], name: 'pool1_pool' });
}

export interface Excitation {
  readonly name: string;
  /** The modules that reduce and that expand. */
  readonly modules: readonly [string, string];
  /** How many channels there are between the two. */
  readonly filters: number;
  readonly activation: ActivationName;
  readonly gate: ActivationName;
}

/** Squeeze and excitation (Hu et al., 2018): each channel is weighed by what the means of all say. */
export function excited(net: TorchBuilder, input: string, how: Excitation): string {
  const { name, modules, filters, activation, gate } = how;
  const means = net.add('GlobalAveragePooling2D', input, { keepdims: true, name: `${name}_se_squeeze` });
  const ofPixel = (x: string, part: string, settings: object): string =>
    net.add('Conv2D', x, { kernel_size: [1, 1], ...settings, name: `${name}_se_${part}` });
  const reduced = ofPixel(means, 'reduce', { filters, activation, module: modules[0] });
  const factors = ofPixel(reduced, 'expand', { filters: net.channelsOf(input), activation: gate, module: modules[1] });
  return net.add('Multiply', [input, factors], { name: `${name}_se_excite` });
}
