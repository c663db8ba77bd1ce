// Convolution and pooling operators. ONNX is channels-first with arbitrary padding per side. Thaw's layers are
// channels-last with `same` or `valid` padding, so any other padding becomes a separate layer.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { sameSliding } from '@thaw/graph/layers/window.ts';
import { product } from '../values/arithmetic.ts';
import { arranged } from '../values/arrange.ts';
import { floats, transposedConstant } from '../values/constants.ts';
import type { NewLayer } from '../values/model-builder.ts';
import { meanAlong } from '../values/reduce.ts';
import { gathered, reshaped } from '../values/shape-ops.ts';
import { clampedIndex, isConstant, malformed, range, sizeOf, unsupported, type Value } from '../values/value.ts';
import { viewOf } from '../values/views.ts';
import {
  type Call,
  constantOf,
  inputOf,
  intOf,
  intsOf,
  namesOf,
  type Operations,
  optionalConstant,
  stringOf,
} from './call.ts';

export const convPoolOperations: Operations = {
  Conv: (call) => onImages(call, convolution),
  MaxPool: (call) => onImages(call, maxPooling),
  AveragePool: (call) => onImages(call, averagePooling),
};

/** The axes of [1, channels, height, width] in the order of Thaw's layers. */
const channelsLast = [2, 3, 1];

interface SlidingAxis {
  /** The length of the input. */
  readonly size: number;
  /** Effective kernel size, including dilation. */
  readonly extent: number;
  readonly stride: number;
  readonly dilation: number;
  /** Padding on each side. */
  readonly before: number;
  readonly after: number;
  /** The part of `after` that is there only so that a last window fits (`ceil_mode`). */
  readonly beyond: number;
}

/** Limits of the padded input, because the import takes time and memory in proportion to its size. */
const [lengthMax, positionsMax] = [2 ** 18, 2 ** 26];

/** Runs an operator on a single image. A 1D input, such as the channels that ECA convolves, becomes one pixel row. */
function onImages(call: Call, slide: (call: Call, x: Value) => Value): Value {
  const { net } = call;
  const x = inputOf(call);
  if (x.shape[0] !== 1 || x.shape.length < 3 || x.shape.length > 4) {
    throw unsupported(`an input of shape [${x.shape}] for one sample`, 'one image or one 1D signal');
  }
  if (x.shape.length === 4) return slide(call, x);
  const row = slide(call, reshaped(net, x, x.shape.toSpliced(2, 0, 1)));
  return reshaped(net, row, row.shape.toSpliced(2, 1));
}

function convolution(call: Call, x: Value): Value {
  const stored = constantOf(call, 1);
  const [filters = 0, depth = 0, ...sizes] = stored.shape;
  const window = [1, ...sizes].slice(-2);
  const groups = intOf(call, 'group', 1);
  if (depth * groups !== sizeOf(x, 1)) {
    throw malformed(`a kernel of [${stored.shape}] in ${groups} groups for [${x.shape}]`, 'matching channel counts');
  }
  const kernel = transposedConstant({ ...stored, shape: [filters, depth, ...window] }, [2, 3, 1, 0]);
  const bias = optionalConstant(call, 2);
  const axes = slidingAxes(call, x, window);
  const isDepthwise = groups > 1 && depth === 1;
  const name = isDepthwise ? 'depthwise_kernel' : 'kernel';
  const layer = {
    kind: isDepthwise ? 'DepthwiseConv2D' : 'Conv2D',
    config: {
      ...(isDepthwise ? { depth_multiplier: filters / groups } : { filters, ...(groups > 1 && { groups }) }),
      kernel_size: window,
      dilation_rate: axes.map(({ dilation }) => dilation),
      use_bias: bias !== undefined,
    },
    weights: { [name]: kernel, bias },
    names: namesOf(call, name, 'bias'),
  };
  const [strideY, strideX] = axes.map(({ stride }) => stride);
  const supportsStrides = axes.every(({ dilation }) => dilation === 1) && (!isDepthwise || strideY === strideX);
  if (supportsStrides) return addWindowLayer(call, x, axes, layer);
  // TensorFlow does not support these strides, so compute all positions and subsample.
  const unstridedAxes = axes.map((axis) => ({ ...axis, stride: 1 }));
  return axes.reduce(
    (map, { stride }, i) => gathered(call.net, map, i + 2, range(Math.ceil(sizeOf(map, i + 2) / stride), 0, stride)),
    addWindowLayer(call, x, unstridedAxes, layer),
  );
}

function maxPooling(call: Call, x: Value): Value {
  const axes = poolingAxes(call, x);
  const layer = { kind: 'MaxPooling2D', config: { pool_size: axes.map(({ extent }) => extent) } };
  // Zero padding cannot change a maximum after a ReLU. Edge padding never changes it.
  if (isSame(axes) || (!isConstant(x) && x.layer.kind === 'ReLU')) return addWindowLayer(call, x, axes, layer);
  const edgePadded = axes.reduce((image, { size, before, after }, i) => {
    const positions = range(before + size + after, -before).map((position) => clampedIndex(position, size));
    return gathered(call.net, image, i + 2, positions);
  }, x);
  const inside = axes.map((axis) => ({ ...axis, size: axis.before + axis.size + axis.after, before: 0, after: 0 }));
  return addWindowLayer(call, edgePadded, inside, layer);
}

function averagePooling(call: Call, x: Value): Value {
  const { net } = call;
  const axes = poolingAxes(call, x);
  if (isUnpadded(axes) && axes.every(({ size, extent }) => size === extent)) return meanAlong(net, x, [2, 3]);
  const countsPadding = intOf(call, 'count_include_pad', 0) === 1;
  const layer = { kind: 'AveragePooling2D', config: { pool_size: axes.map(({ extent }) => extent) } };
  if (isSame(axes) && !countsPadding) return addWindowLayer(call, x, axes, layer);
  const pooled = addWindowLayer(call, x, axes, layer, false);
  // The layer divides by the full window size, so correct the windows that include uncounted padding.
  const [rows = [], columns = []] = axes.map(({ size, extent, stride, before, after, beyond }, i) => {
    const [first, end] = countsPadding ? [-before, size + after - beyond] : [0, size];
    const starts = range(sizeOf(pooled, i + 2), -before, stride);
    return starts.map((start) => extent / (Math.min(end, start + extent) - Math.max(first, start)));
  });
  const factors = rows.flatMap((row) => columns.map((column) => row * column));
  return factors.every((factor) => factor === 1)
    ? pooled
    : product(net, pooled, floats(factors, pooled.shape.slice(2)));
}

function poolingAxes(call: Call, x: Value): SlidingAxis[] {
  const axes = slidingAxes(call, x, [1, ...(intsOf(call, 'kernel_shape') ?? [])].slice(-2));
  if (axes.every(({ dilation }) => dilation === 1)) return axes;
  throw unsupported('dilated pooling', 'dilations of 1');
}

function isUnpadded(axes: readonly SlidingAxis[]): boolean {
  return axes.every(({ before, after }) => before === 0 && after === 0);
}

/** Whether the padding equals TensorFlow's `same` padding. */
function isSame(axes: readonly SlidingAxis[]): boolean {
  return axes.every(
    ({ size, extent, stride, before, after }) => sameSliding(size, extent, stride).pad.join() === `${before},${after}`,
  );
}

/** Adds a convolution or pooling layer with the padding of `axes`. */
function addWindowLayer(call: Call, x: Value, axes: readonly SlidingAxis[], layer: WindowLayer, mayPad = true): Value {
  const padsItself = mayPad && isSame(axes) && !isUnpadded(axes);
  const input = padsItself ? arranged(call.net, x, channelsLast) : zeroPadded(call, x, axes);
  const config = { ...layer.config, strides: axes.map(({ stride }) => stride), padding: padsItself ? 'same' : 'valid' };
  const output = call.net.add({ ...layer, config, inputs: [input] });
  const [height = 0, width = 0, channels = 0] = output.outputShape;
  return viewOf(output, [1, channels, height, width], channelsLast);
}

function zeroPadded({ net }: Call, x: Value, axes: readonly SlidingAxis[]): Layer {
  const image = arranged(net, x, channelsLast);
  if (isUnpadded(axes)) return image;
  return net.shared('ZeroPadding2D', { padding: axes.map(({ before, after }) => [before, after]) }, image);
}

/**
 * Reads the kernel size, stride, dilation and padding of a convolution or pooling node. `x` is [1, channels, height,
 * width]. The attributes of a 1D node apply to the width.
 */
function slidingAxes(call: Call, x: Value, window: readonly number[]): SlidingAxis[] {
  const pair = (given: readonly number[] = [], fallback = 1): number[] => [fallback, fallback, ...given].slice(-2);
  const [strides, dilations] = [pair(intsOf(call, 'strides')), pair(intsOf(call, 'dilations'))];
  const pads = intsOf(call, 'pads') ?? [];
  const [befores, afters] = [pair(pads.slice(0, pads.length / 2), 0), pair(pads.slice(pads.length / 2), 0)];
  const lengths = window.map((_, i) => sizeOf(x, i + 2) + Math.abs(befores[i] ?? 0) + Math.abs(afters[i] ?? 0));
  if (Math.max(...lengths, ...window) > lengthMax || elementsOf(lengths) > positionsMax) {
    const found = `a window of [${window}] on a padded input of [${lengths}]`;
    throw unsupported(found, `at most ${lengthMax} positions per axis and ${positionsMax} in all`);
  }
  const rule = stringOf(call, 'auto_pad', 'NOTSET');
  return window.map((length, i) => {
    const [size, stride = 1, dilation = 1] = [sizeOf(x, i + 2), strides[i], dilations[i]];
    const extent = (length - 1) * dilation + 1;
    const { pad: same } = sameSliding(size, extent, stride);
    const sides = rule === 'SAME_UPPER' ? same : rule === 'SAME_LOWER' ? same.toReversed() : [befores[i], afters[i]];
    const [before = 0, after = 0] = sides;
    const lastStart = Math.ceil((before + size + after - extent) / stride) * stride;
    // A window that would start past the end of the input is dropped.
    const hasMore = intOf(call, 'ceil_mode', 0) === 1 && lastStart < before + size;
    const beyond = hasMore ? lastStart + extent - (before + size + after) : 0;
    return { size, extent, stride, dilation, before, after: after + beyond, beyond };
  });
}

type WindowLayer = Omit<NewLayer, 'inputs'>;
