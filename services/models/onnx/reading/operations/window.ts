// Reads the kernel size, stride, dilation and padding of a convolution or pooling node.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { sameSliding } from '@thaw/graph/layers/window.ts';
import { sizeOf, unsupported, type Value } from '../values/value.ts';
import { type Call, intOf, intsOf, stringOf } from './call.ts';

export interface SlidingAxis {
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

/** `x` is [1, channels, height, width]. The attributes of a 1D node apply to the width. */
export function slidingAxes(call: Call, x: Value, window: readonly number[]): SlidingAxis[] {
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
