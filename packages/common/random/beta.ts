// Samples from Beta(alpha, alpha), for the mixing ratios of MixUp and CutMix.

import type { RandomStream } from './stream.ts';

/** Samples a number in 0..1, symmetric about one half; small alphas give numbers near the ends. `alpha` > 0. */
export function symmetricBeta(stream: RandomStream, alpha: number): number {
  return alpha <= 1 ? johnk(stream, alpha) : cheng(stream, alpha);
}

/**
 * Jöhnk's method (1964), in logarithms, because with small alphas the powers themselves would be too small for a
 * float64.
 */
function johnk(stream: RandomStream, alpha: number): number {
  for (;;) {
    const x = Math.log(openUniform(stream)) / alpha;
    const y = Math.log(openUniform(stream)) / alpha;
    const largest = Math.max(x, y);
    const sum = largest + Math.log(Math.exp(x - largest) + Math.exp(y - largest));
    if (sum <= 0) return Math.exp(x - sum);
  }
}

/** Cheng's method (1978, algorithm BB), without its quick tests. */
function cheng(stream: RandomStream, alpha: number): number {
  const rate = Math.sqrt(1 / alpha);
  for (;;) {
    const [first, second] = [openUniform(stream), openUniform(stream)];
    const v = rate * Math.log(first / (1 - first));
    const w = alpha * Math.exp(v);
    const accepted = 2 * alpha * Math.log((2 * alpha) / (alpha + w)) + (alpha + 1 / rate) * v - Math.log(4);
    if (accepted >= Math.log(first * first * second)) return w / (alpha + w);
  }
}

/** A uniform sample from the open interval (0, 1). */
function openUniform(stream: RandomStream): number {
  return (stream.uint32() + 0.5) / 2 ** 32;
}
