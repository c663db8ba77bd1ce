// Chooses the fixed-point scale that turns float gradients into integers, which can be added in any order
// (docs/collective.md). A tensor's exponent depends on the largest magnitude over all individual shards, so sums cannot
// overflow and the assignment of shards to trainers does not affect it.

import { nonFiniteBits } from '@thaw/common/wire/frames/announcement.ts';

/** Largest exponent e for which both 2^e and 2^-e are normal float32 numbers, with some room. */
const exponentMax = 125;

/** The least m with M < 2^m, for the bits of a finite float32 magnitude M above zero. */
export function magnitudeExponent(bits: number): number {
  const biased = bits >>> 23;
  if (biased > 0) return biased - 126;
  return 32 - Math.clz32(bits) - 149;
}

/** Bit width of the integers in which gradients are summed. */
export type SumBits = 32 | 16;

/**
 * The exponent e that scales a tensor to integers of `width` bits: |g| x 2^e <= 2^(width-2-h), h = ceil(log2 shards).
 * `bits` is the float32 bit pattern of the tensor's largest |g|. Zero magnitude has exponent 0.
 */
export function scaleExponent(bits: number, shards: number, width: SumBits = 32): number {
  if (bits === 0) return 0;
  const headroom = shards > 1 ? 32 - Math.clz32(shards - 1) : 0;
  return Math.min(exponentMax, width - 2 - magnitudeExponent(bits) - headroom);
}

export interface Scale {
  /** An exponent for each tensor; meaningless where nonFinite is not empty. */
  readonly exponents: Int32Array;
  /** Indices of tensors with NaN or infinity on any member. */
  readonly nonFinite: readonly number[];
}

export interface Scaling {
  readonly tensors: number;
  readonly shards: number;
  readonly bits?: SumBits | undefined;
}

/** The scale that follows from the maxima of every member, in any order. */
export function scaleOf(maxima: readonly Uint32Array[], { tensors, shards, bits }: Scaling): Scale {
  const exponents = new Int32Array(tensors);
  const nonFinite: number[] = [];
  for (let tensor = 0; tensor < tensors; tensor++) {
    let largest = 0;
    for (const memberMaxima of maxima) largest = Math.max(largest, memberMaxima[tensor] ?? 0);
    if (largest >= nonFiniteBits) nonFinite.push(tensor);
    else exponents[tensor] = scaleExponent(largest, shards, bits);
  }
  return { exponents, nonFinite };
}
