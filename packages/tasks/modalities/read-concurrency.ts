// Limits how many samples are read concurrently, because each one takes memory until it is decoded.

import type { SampleCheck } from './modality.ts';

/** Default concurrency. The image decoder uses one thread per sample. */
const defaultConcurrency = 4;
/** Bytes of the largest sample that counts as a small one. */
const smallBytesMax = 8 * 2 ** 20;

/** Returns `smallAtOnce` if every known sample size in `bytes` is small, and otherwise `atOnce`. */
export function readConcurrency(
  { atOnce = defaultConcurrency, smallAtOnce = atOnce }: Pick<SampleCheck, 'atOnce' | 'smallAtOnce'>,
  bytes: Iterable<number>,
): number {
  for (const one of bytes) if (one > smallBytesMax) return atOnce;
  return smallAtOnce;
}
