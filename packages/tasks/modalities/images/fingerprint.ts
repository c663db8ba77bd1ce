// Perceptual fingerprints for near-duplicate detection, robust to resizing, recompression and brightness changes. A
// fingerprint is an 18 x 16 color thumbnail plus a 64-bit difference hash (dHash; Krawetz 2013, "Kind of like that") of
// its half-size grayscale version. The hash finds candidates quickly and the colors confirm them. The hash alone would
// flag 428 of 500 handwritten digits as duplicates.

import type { Fingerprints } from '../modality.ts';
import { openImage } from './decoding/open-image.ts';

export interface Fingerprint {
  /** A hash of 64 bits, in two halves. */
  readonly hash: readonly [number, number];
  /** The thumbnail, [16, 18, 3], with zero mean per channel and unit L2 norm overall. */
  readonly colours: Float32Array;
}

const width = 18;
const height = 16;
const hashWidth = width / 2;
const hashHeight = height / 2;
const channels = 3;

/** Minimum standard deviation in levels. Images below it are blank and would all match each other. */
const deviationMin = 2;

/** How many of the hash's 64 bits may differ between near-duplicates. */
const distanceMax = 6;
/**
 * Minimum similarity of near-duplicates. Digits written by two people reach 0.985; a quality-20 JPEG of the same image
 * stays above the threshold.
 */
const similarityMin = 0.99;

export const imageFingerprints: Fingerprints<Fingerprint> = {
  of: fingerprintOf,
  likeness(a, b) {
    if (hashDistance(a, b) > distanceMax) return null;
    const found = correlation(a, b);
    return found >= similarityMin ? found : null;
  },
};

/** Returns an image's fingerprint, or null for a blank image. Throws if the bytes are not an image. */
async function fingerprintOf(bytes: Uint8Array): Promise<Fingerprint | null> {
  const image = await openImage(bytes);
  const levels = await image.resize(width, height, { fit: 'fill' }).raw().toBuffer();
  const means = Array.from({ length: channels }, (_, channel) => meanOf(levels, channel));
  const centered = Float64Array.from(levels, (level, i) => level - (means[i % channels] as number));
  const length = Math.sqrt(centered.reduce((sum, value) => sum + value * value, 0));
  if (length < deviationMin * Math.sqrt(levels.length)) return null;
  return { hash: hashOf(levels), colours: Float32Array.from(centered, (value) => value / length) };
}

function meanOf(levels: Uint8Array, channel: number): number {
  const sum = levels.reduce((total, level, i) => (i % channels === channel ? total + level : total), 0);
  return (sum / levels.length) * channels;
}

function hashOf(levels: Uint8Array): [number, number] {
  const blockSum = (x: number, y: number): number => {
    const [at, below] = [2 * y * width + 2 * x, (2 * y + 1) * width + 2 * x].map((pixel) => pixel * channels) as [
      number,
      number,
    ];
    const sumFrom = (start: number): number =>
      levels.subarray(start, start + 2 * channels).reduce((sum, level) => sum + level, 0);
    return sumFrom(at) + sumFrom(below);
  };
  const hash: [number, number] = [0, 0];
  let bit = 0;
  for (let y = 0; y < hashHeight; y++) {
    for (let x = 0; x + 1 < hashWidth; x++) {
      if (blockSum(x, y) < blockSum(x + 1, y)) hash[bit >> 5] = (hash[bit >> 5] as number) | (1 << (bit & 31));
      bit += 1;
    }
  }
  return hash;
}

/** Returns the Hamming distance between two hashes. */
function hashDistance(a: Fingerprint, b: Fingerprint): number {
  return popcount(a.hash[0] ^ b.hash[0]) + popcount(a.hash[1] ^ b.hash[1]);
}

/** Returns the correlation of the thumbnails: 1 for images that differ only in brightness and contrast. */
function correlation(a: Fingerprint, b: Fingerprint): number {
  return a.colours.reduce((sum, value, i) => sum + value * (b.colours[i] as number), 0);
}

/** Counts the set bits of a word (Warren, Hacker's Delight, 5-1). */
function popcount(word: number): number {
  let n = word - ((word >>> 1) & 0x55555555);
  n = (n & 0x33333333) + ((n >>> 2) & 0x33333333);
  return Math.imul((n + (n >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
