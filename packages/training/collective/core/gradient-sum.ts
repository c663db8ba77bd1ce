// Prepares a member's shard gradients for the exchange: first their magnitudes, then their quantized sum, range by
// range.

import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { dequantizeRange, ditherSum, largestMagnitude, quantizeSum } from './vector-kernels.ts';

/** Returns each tensor's largest |g| over the individual shards, as a float32 bit pattern. */
export function maximaOf(layout: TensorLayout, gradients: readonly Float32Array[]): Uint32Array {
  const maxima = new Uint32Array(layout.entries.length);
  for (const gradient of gradients) {
    for (const [tensor, { offset, length }] of layout.entries.entries()) {
      maxima[tensor] = Math.max(
        maxima[tensor] as number,
        largestMagnitude(gradient, { start: offset, end: offset + length }),
      );
    }
  }
  return maxima;
}

export interface GradientSum {
  readonly layout: TensorLayout;
  /** The fixed-point scale of each tensor: gradients are multiplied by 2^exponent before rounding. */
  readonly exponents: Int32Array;
  /** One gradient for each shard; without any, the sum is zero. */
  readonly gradients: readonly Float32Array[];
  /** One key per gradient for stochastic rounding, which int16 sums use; null rounds to nearest. */
  readonly keys: readonly number[] | null;
  readonly target: Int32Array;
}

/** The stochastic rounding key of a shard's gradient in a step. It does not depend on the trainer. */
export function roundingKey(step: number, shard: number): number {
  return Math.imul(step, 0x9e3779b1) ^ Math.imul(shard + 1, 0x85ebca77);
}

/** Fills target[start, end) with the sum of the shards' quantized gradients. */
export function quantizeRange(sum: GradientSum, start: number, end: number): void {
  const { layout, exponents, gradients, keys, target } = sum;
  if (gradients.length === 0) {
    target.fill(0, start, end);
    return;
  }
  for (let tensor = firstTensorAt(layout, start); tensor < layout.entries.length; tensor++) {
    const entry = layout.entries[tensor];
    if (!entry || entry.offset >= end) break;
    const range = {
      start: Math.max(start, entry.offset),
      end: Math.min(end, entry.offset + entry.length),
      exponent: exponents[tensor] as number,
    };
    if (keys) ditherSum(target, gradients, keys, range);
    else quantizeSum(target, gradients, range);
  }
}

/** Fills target[start, end) with the 32-bit words of a broadcast, which replace the gradients. */
export function copyWords({ gradients: [words], target }: GradientSum, start: number, end: number): void {
  if (words) target.set(new Int32Array(words.buffer, words.byteOffset + start * 4, end - start), start);
}

/** Index of the first tensor that reaches beyond the element. */
function firstTensorAt({ entries }: TensorLayout, element: number): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const entry = entries[middle];
    if (entry && entry.offset + entry.length <= element) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Writes the gradient as float32, sum x 2^-exponent, in layout order, for callers that want floats before any update
 * rule.
 */
export function dequantize(layout: TensorLayout, exponents: Int32Array, sums: Int32Array, target: Float32Array): void {
  for (const [tensor, { offset, length }] of layout.entries.entries()) {
    dequantizeRange(target, sums, { start: offset, end: offset + length, exponent: exponents[tensor] as number });
  }
}
