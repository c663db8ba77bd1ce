// 2D and 3D convolutions: standard, grouped, depthwise and depthwise separable.

import type * as tf from '@tensorflow/tfjs-core';
import { activate, activationAndBias, biasOf } from './activation.ts';
import { collapseTimeAxis, convolveFrames, type TimeWindow } from './frames.ts';
import {
  activationOf,
  axesOf,
  badConfig,
  type ConfiguredLayer,
  countOf,
  type Padding,
  paddingOf,
  repeatsFrames,
  sizesOf,
  slidingLength,
} from './layer-config.ts';
import {
  type AffineKind,
  type AffineOperands,
  dataFormat,
  type LayerKind,
  type Ops,
  type Settings,
  type Shape,
  spatial,
  spatialInput,
} from './layer-kind.ts';
import { patchMatmul, tilesInput } from './patch-matmul.ts';
import { edgePadding, sameSliding, slidingOutputShape } from './window.ts';

type Sizes = [number, number];

/** Maximum input channels per bundle of groups. Changing it changes the summation order, and therefore rounding. */
const bundleChannelsMax = 64;

/** Validates the `groups` option of a grouped convolution. */
function requireGroups(layer: ConfiguredLayer, inputs: readonly Shape[]): void {
  const groups = groupsOf(layer);
  if (groups === 1) return;
  const { channels } = spatialInput(layer, inputs);
  if (channels % groups !== 0) throw badConfig(layer, 'groups', `a divisor of the input's ${channels} channels`);
  const filters = countOf(layer, 'filters');
  if (filters % groups !== 0) throw badConfig(layer, 'filters', `a multiple of its ${groups} groups`);
  if (groups === channels) requireEqualStrides(layer);
}

/** Throws for unequal strides: TensorFlow's depthwise convolution has one stride for both axes. */
function requireEqualStrides(layer: ConfiguredLayer): void {
  const [vertical, horizontal] = stridesOf(layer);
  if (vertical !== horizontal) throw badConfig(layer, 'strides', 'the same stride for height and width');
}

const groupsOf = (layer: ConfiguredLayer): number => countOf(layer, 'groups', 1);
/** The strides along height and width. */
const stridesOf = (layer: ConfiguredLayer): Sizes => sizesOf(layer, 'strides', 1).slice(-2) as Sizes;
const dilationsOf = (layer: ConfiguredLayer): Sizes => sizesOf(layer, 'dilation_rate', 1).slice(-2) as Sizes;
const multiplierOf = (layer: ConfiguredLayer): number => countOf(layer, 'depth_multiplier', 1);

const settings = (layer: ConfiguredLayer): Settings => ({
  kernel_size: sizesOf(layer, 'kernel_size'),
  strides: sizesOf(layer, 'strides', 1),
  padding: paddingOf(layer),
  dilation_rate: sizesOf(layer, 'dilation_rate', 1),
  ...dataFormat,
  ...activationAndBias(layer),
});

const affine: AffineKind = {
  kernel: 'kernel',
  multiply(ops, product) {
    const { layer, x, kernel } = product;
    if (product.isCompiled && tilesInput(product)) return patchMatmul(ops, product);
    const convolveImages = spatialConvolution(ops, product);
    if (axesOf(layer) === 2) return convolveImages(x as tf.Tensor4D, kernel as tf.Tensor4D);
    return convolveFrames(ops, { clips: x, kernel, along: timeWindowOf(layer, x.shape[1] as number) }, convolveImages);
  },
};

export const convolution: LayerKind = {
  outputShape(layer, inputs) {
    requireGroups(layer, inputs);
    activationOf(layer);
    return [...slidingOutputShape(layer, inputs, 'kernel_size'), countOf(layer, 'filters')];
  },
  weights(layer, inputs) {
    const { channels } = spatialInput(layer, inputs);
    const filters = countOf(layer, 'filters');
    const shape = [...sizesOf(layer, 'kernel_size'), channels / groupsOf(layer), filters];
    return [{ name: 'kernel', shape, role: 'kernel' }, ...biasOf(layer, filters)];
  },
  affine,
  keras: (layer) => ({
    filters: countOf(layer, 'filters'),
    ...(groupsOf(layer) > 1 && { groups: groupsOf(layer) }),
    ...settings(layer),
  }),
};

/** 3D convolution. A frozen kernel is collapsed to 2D if it is constant over time, as in an inflated image model. */
export const convolution3d: LayerKind = { ...convolution, affine: { ...affine, smaller: collapseTimeAxis } };

function spatialConvolution(
  ops: Ops,
  { layer, isTaped, hasGroups }: AffineOperands,
): (x: tf.Tensor4D, kernel: tf.Tensor4D) => tf.Tensor {
  const groups = groupsOf(layer);
  const options = { strides: stridesOf(layer), dilations: dilationsOf(layer), padding: paddingOf(layer), isTaped };
  const convolveDirectly = (x: tf.Tensor4D, kernel: tf.Tensor4D): tf.Tensor => convolve(ops, x, { kernel, ...options });
  if (groups === 1) return convolveDirectly;
  return (x, kernel) => {
    const [height, width, , filters] = kernel.shape;
    const channels = x.shape[3];
    if (groups < channels)
      return hasGroups ? convolveDirectly(x, kernel) : convolveGroups(ops, { x, kernel }, convolveDirectly);
    return depthwise(ops, x, { layer, kernel: ops.reshape(kernel, [height, width, channels, filters / channels]) });
  };
}

/** Returns the temporal window parameters for a clip of `length` frames. */
function timeWindowOf(layer: ConfiguredLayer, length: number): TimeWindow {
  const [window = 1] = sizesOf(layer, 'kernel_size');
  const [stride = 1] = sizesOf(layer, 'strides', 1);
  const [dilation = 1] = sizesOf(layer, 'dilation_rate', 1);
  const extent = (window - 1) * dilation + 1;
  const repeatsEdges = repeatsFrames(layer);
  const padding = repeatsEdges ? 'same' : paddingOf(layer);
  const frames = slidingLength(length, extent, { stride, padding });
  const pad = repeatsEdges ? edgePadding(extent) : padding === 'same' ? sameSliding(length, extent, stride).pad : noPad;
  return { window, stride, dilation, pad, repeatsEdges, frames };
}

const noPad = [0, 0] as const;

export const depthwiseConv2d: LayerKind = {
  outputShape(layer, inputs) {
    if (groupsOf(layer) !== 1) throw badConfig(layer, 'groups', '1');
    requireEqualStrides(layer);
    activationOf(layer);
    const { channels } = spatialInput(layer, inputs);
    return [...slidingOutputShape(layer, inputs, 'kernel_size'), channels * multiplierOf(layer)];
  },
  weights(layer, inputs) {
    const { channels } = spatialInput(layer, inputs);
    const shape = [...sizesOf(layer, 'kernel_size'), channels, multiplierOf(layer)];
    return [{ name: 'depthwise_kernel', shape, role: 'kernel' }, ...biasOf(layer, channels * multiplierOf(layer))];
  },
  affine: {
    kernel: 'depthwise_kernel',
    perOutput: (ops, scale, kernel) => ops.reshape(scale, kernel.shape.slice(2)),
    multiply: (ops, { layer, x, kernel }) => depthwise(ops, x as tf.Tensor4D, { layer, kernel }),
  },
  keras: (layer) => ({ depth_multiplier: multiplierOf(layer), ...settings(layer) }),
};

export const separableConv2d: LayerKind = {
  outputShape(layer, inputs) {
    if (groupsOf(layer) !== 1) throw badConfig(layer, 'groups', '1');
    requireEqualStrides(layer);
    return convolution.outputShape(layer, inputs);
  },
  weights(layer, inputs) {
    const { channels } = spatialInput(layer, inputs);
    const filters = countOf(layer, 'filters');
    const [deep, flat] = [multiplierOf(layer), channels * multiplierOf(layer)];
    return [
      { name: 'depthwise_kernel', shape: [...sizesOf(layer, 'kernel_size'), channels, deep], role: 'kernel' },
      { name: 'pointwise_kernel', shape: [1, 1, flat, filters], role: 'kernel' },
      ...biasOf(layer, filters),
    ];
  },
  run(ops, call) {
    const { layer, weight } = call;
    const deep = depthwise(ops, spatial(call), { layer, kernel: weight('depthwise_kernel') });
    const kernel = weight('pointwise_kernel') as tf.Tensor4D;
    const pointwiseOptions = { strides: [1, 1], dilations: [1, 1], padding: 'valid', isTaped: true } as const;
    const product = convolve(ops, deep, { kernel, ...pointwiseOptions });
    const biased = layer.config.use_bias === false ? product : ops.add(product, weight('bias'));
    return activate(ops, biased, activationOf(layer));
  },
  keras: (layer) => ({ depth_multiplier: multiplierOf(layer), ...convolution.keras(layer) }),
};

function depthwise(
  ops: Ops,
  x: tf.Tensor4D,
  { layer, kernel }: { readonly layer: ConfiguredLayer; readonly kernel: tf.Tensor },
): tf.Tensor4D {
  const filter = kernel as tf.Tensor4D;
  return ops.depthwiseConv2d(x, filter, stridesOf(layer), paddingOf(layer), 'NHWC', dilationsOf(layer));
}

interface Convolution {
  readonly kernel: tf.Tensor4D;
  readonly strides: readonly [number, number];
  readonly dilations: readonly [number, number];
  readonly padding: Padding;
  readonly isTaped: boolean;
}

/**
 * 2D convolution. When gradients are required, a 1x1 convolution of stride 1 runs as a matmul, whose backward pass is
 * faster. Otherwise it stays a convolution, which TensorFlow fuses with the following operations. One-pixel inputs, as
 * in squeeze-and-excitation, always use a convolution: in a 32-row matmul, TensorFlow's rounding depends on the row
 * index.
 */
function convolve(ops: Ops, x: tf.Tensor4D, { kernel, strides, dilations, padding, isTaped }: Convolution): tf.Tensor {
  const [height, width, channels, filters] = kernel.shape;
  const isPixel = x.shape[1] === 1 && x.shape[2] === 1;
  if (!isTaped || isPixel || height !== 1 || width !== 1 || strides[0] !== 1 || strides[1] !== 1) {
    return ops.conv2d(x, kernel, [...strides], padding, 'NHWC', [...dilations]);
  }
  const [batch, rows, columns] = x.shape;
  const flat = ops.reshape(x, [batch * rows * columns, channels]) as tf.Tensor2D;
  const product = ops.matMul(flat, ops.reshape(kernel, [channels, filters]) as tf.Tensor2D);
  return ops.reshape(product, [batch, rows, columns, filters]);
}

/**
 * Grouped convolution (Xie et al., 2017), built from plain convolutions because tfjs has no groups. Narrow groups are
 * bundled under a block-diagonal kernel, because a few wide convolutions are faster than many narrow ones. Convolves
 * `x` with a kernel of shape [height, width, channels of a group, filters].
 */
function convolveGroups(
  ops: Ops,
  { x, kernel }: { readonly x: tf.Tensor4D; readonly kernel: tf.Tensor4D },
  convolve: (x: tf.Tensor4D, kernel: tf.Tensor4D) => tf.Tensor,
): tf.Tensor {
  const inputs = kernel.shape[2];
  const groups = x.shape[3] / inputs;
  let bundled = Math.max(1, Math.floor(bundleChannelsMax / inputs));
  while (groups % bundled !== 0) bundled--;
  const bundleKernel = bundled === 1 ? kernel : blockDiagonalKernel(ops, kernel, { groups, bundled });
  if (bundled === groups) return convolve(x, bundleKernel);
  const [parts = [], kernels = []] = [x, bundleKernel].map((whole) =>
    ops.split<tf.Tensor4D>(whole, groups / bundled, 3),
  );
  const convolved = parts.map((part, bundle) => convolve(part, kernels[bundle] as tf.Tensor4D));
  return ops.concat(convolved, 3);
}

/** Builds a bundle's block-diagonal kernel: each filter has zeros for the inputs of the other groups. */
function blockDiagonalKernel(
  ops: Ops,
  kernel: tf.Tensor4D,
  { groups, bundled }: { readonly groups: number; readonly bundled: number },
): tf.Tensor4D {
  const [height, width, inputs, filters] = kernel.shape;
  const groupMask = Float32Array.from({ length: bundled * filters }, (_, i) => {
    const group = Math.floor(((i % filters) * groups) / filters);
    return Number(group % bundled === Math.floor(i / filters));
  });
  const reshaped = ops.reshape(kernel, [height * width, 1, inputs, filters]);
  const repeated = ops.mul(reshaped, ops.tensor(groupMask, [1, bundled, 1, filters]));
  return ops.reshape(repeated, [height, width, bundled * inputs, filters]);
}
