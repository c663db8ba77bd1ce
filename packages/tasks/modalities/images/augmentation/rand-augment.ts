// RandAugment (Cubuk et al., NeurIPS 2020): a few operations, sampled uniformly from 14, all at one magnitude.
// Operations and ranges match torchvision: magnitudes are 0 to 30, and signed operations get a random sign. They work
// on the bytes of an already resized image [height, width, 3]. Geometric operations are bilinear and fill with black.

import { identityAffine } from '@thaw/common/labels/affine.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import type { ImageGeometry } from '../settings.ts';
import { rotation, type Warp, warped } from './warp.ts';

export const magnitudeMax = 30;

/** How strongly, and in which direction, one operation is applied. */
interface Magnitude {
  /** Strength of the operation, 0..1. */
  readonly strength: number;
  /** Direction of the operation, 1 or -1. */
  readonly sign: number;
}

export interface SampledOperation extends Magnitude {
  readonly name: string;
}

interface OperationArguments extends Magnitude {
  readonly geometry: ImageGeometry;
}

type Operation = (pixels: Uint8Array, sampled: OperationArguments) => Uint8Array;

/** Maximum translation as a fraction of the width or height, from the paper's 331-pixel images. */
const shiftMax = 150 / 331;

/** The geometric operations and their transforms. */
const warps: Readonly<Record<string, (sampled: OperationArguments) => Warp>> = {
  shearX: ({ strength, sign }) => ({ ...identityAffine, xy: 0.3 * strength * sign }),
  shearY: ({ strength, sign }) => ({ ...identityAffine, yx: 0.3 * strength * sign }),
  translateX: ({ geometry, strength, sign }) => {
    return { ...identityAffine, left: sign * Math.trunc(shiftMax * geometry.width * strength) };
  },
  translateY: ({ geometry, strength, sign }) => {
    return { ...identityAffine, top: sign * Math.trunc(shiftMax * geometry.height * strength) };
  },
  rotate: ({ strength, sign }) => rotation(30 * strength * sign),
};

/** All operations. They are sampled by index, so the order must not change. */
export const operations: Readonly<Record<string, Operation>> = {
  identity: (pixels) => pixels,
  ...Object.fromEntries(
    Object.entries(warps).map(([name, warpOf]): [string, Operation] => {
      return [name, (pixels, sampled) => warped(pixels, sampled.geometry, warpOf(sampled))];
    }),
  ),
  brightness: (pixels, sampled) => blended(pixels, new Float64Array(pixels.length), factorOf(sampled)),
  color: (pixels, sampled) => blended(pixels, grayscale(pixels), factorOf(sampled)),
  contrast: (pixels, sampled) =>
    blended(pixels, new Float64Array(pixels.length).fill(meanLevel(grayscale(pixels))), factorOf(sampled)),
  sharpness: (pixels, sampled) => blended(pixels, smoothed(pixels, sampled.geometry), factorOf(sampled)),
  posterize(pixels, { strength }) {
    const dropped = Math.round(4 * strength);
    return pixels.map((byte) => (byte >> dropped) << dropped);
  },
  solarize(pixels, { strength }) {
    const threshold = 255 * (1 - strength);
    return pixels.map((byte) => (byte >= threshold ? 255 - byte : byte));
  },
  autoContrast: (pixels) => byChannel(pixels, autoContrastTable),
  equalize: (pixels) => byChannel(pixels, equalizeTable),
};

const names = Object.keys(operations);

interface RandAugmentOptions {
  readonly operations: number;
  /** Strength of all operations, 0..magnitudeMax. */
  readonly magnitude: number;
}

export function sampleOperations(rule: RandAugmentOptions, stream: RandomStream): SampledOperation[] {
  return Array.from({ length: rule.operations }, () => {
    const name = names[stream.below(names.length)] as string;
    const sign = stream.uniform() < 0.5 ? -1 : 1;
    return { name, strength: rule.magnitude / magnitudeMax, sign };
  });
}

export function applyOperation(
  pixels: Uint8Array,
  { name, ...sampled }: SampledOperation,
  geometry: ImageGeometry,
): Uint8Array {
  return (operations[name] as Operation)(pixels, { ...sampled, geometry });
}

/** Returns the warp of a geometric operation, or null for any other operation. */
export function warpOf({ name, ...sampled }: SampledOperation, geometry: ImageGeometry): Warp | null {
  return warps[name]?.({ ...sampled, geometry }) ?? null;
}

function factorOf({ strength, sign }: Magnitude): number {
  return 1 + 0.9 * strength * sign;
}

/** Blends an image with another: base + factor * (pixel - base). */
function blended(pixels: Uint8Array, base: Float64Array, factor: number): Uint8Array {
  return pixels.map((byte, i) => toByte((base[i] as number) + factor * (byte - (base[i] as number))));
}

export function toByte(value: number): number {
  return Math.min(255, Math.max(0, Math.round(value)));
}

/** Converts to three-channel grayscale with ITU-R 601 luma. */
function grayscale(pixels: Uint8Array): Float64Array {
  const gray = new Float64Array(pixels.length);
  for (let i = 0; i < pixels.length; i += 3) {
    const [red, green, blue] = [pixels[i] as number, pixels[i + 1] as number, pixels[i + 2] as number];
    gray.fill(0.299 * red + 0.587 * green + 0.114 * blue, i, i + 3);
  }
  return gray;
}

/** Blurs with a 3x3 kernel (center 5, neighbors 1, divided by 13). The border is unchanged. */
function smoothed(pixels: Uint8Array, { height, width }: ImageGeometry): Float64Array {
  const output = Float64Array.from(pixels);
  for (let y = 1; y < height - 1; y++) {
    for (let i = (y * width + 1) * 3; i < (y * width + width - 1) * 3; i++) {
      let sum = 4 * (pixels[i] as number);
      for (const row of [i - width * 3, i, i + width * 3]) {
        sum += (pixels[row - 3] as number) + (pixels[row] as number) + (pixels[row + 3] as number);
      }
      output[i] = Math.round(sum / 13);
    }
  }
  return output;
}

/** Maps each channel through a lookup table derived from its histogram. */
function byChannel(pixels: Uint8Array, tableOf: (histogram: Uint32Array) => Uint8Array): Uint8Array {
  const tables = [0, 1, 2].map((channel) => {
    const histogram = new Uint32Array(256);
    for (let i = channel; i < pixels.length; i += 3) {
      const byte = pixels[i] as number;
      histogram[byte] = (histogram[byte] as number) + 1;
    }
    return tableOf(histogram);
  });
  return pixels.map((byte, i) => tables[i % 3]?.[byte] ?? byte);
}

/**
 * Returns the autocontrast table, which maps the darkest level to 0 and the brightest to 255. A constant channel is
 * unchanged.
 */
function autoContrastTable(histogram: Uint32Array): Uint8Array {
  const low = histogram.findIndex((count) => count > 0);
  const high = histogram.findLastIndex((count) => count > 0);
  const scale = high > low ? 255 / (high - low) : 1;
  return Uint8Array.from({ length: 256 }, (_, byte) => (high > low ? toByte((byte - low) * scale) : byte));
}

/** Returns the histogram equalization table, as in Pillow's ImageOps.equalize. */
function equalizeTable(histogram: Uint32Array): Uint8Array {
  const total = histogram.reduce((sum, count) => sum + count, 0);
  const last = histogram[histogram.findLastIndex((count) => count > 0)] ?? 0;
  const step = Math.floor((total - last) / 255);
  if (step === 0) return Uint8Array.from({ length: 256 }, (_, byte) => byte);
  let below = Math.floor(step / 2);
  return Uint8Array.from(histogram, (count) => {
    const value = Math.min(255, Math.floor(below / step));
    below += count;
    return value;
  });
}

export function meanLevel(pixels: Uint8Array | Float64Array): number {
  let sum = 0;
  for (const byte of pixels) sum += byte;
  return sum / pixels.length;
}
