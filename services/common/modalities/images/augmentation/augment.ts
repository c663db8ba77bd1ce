// Varies one training sample. It does to pixels what draw-view.ts has drawn from the sample's stream alone, so that a
// view of a sample is the same picture wherever and whenever it is computed. Crops are cut by sharp, the rest is done
// on the bytes.

import sharp from 'sharp';
import { assertNever } from '../../../errors/thaw-error.ts';
import type { RandomStream } from '../../../random/stream.ts';
import type { SampleSize } from '../../placement.ts';
import {
  decodePicture,
  openSample,
  type PictureGeometry,
  rawPixels,
  resizeTo,
  throwBadSample,
} from '../decoding/decode-picture.ts';
import { requireSeen } from '../decoding/picture-range.ts';
import type { Augmentation } from './augmentation.ts';
import { cropOf, drawView, type Step, type Window } from './draw-view.ts';
import { operated } from './rand-augment.ts';
import { warped } from './warp.ts';

export interface AugmentOptions {
  readonly geometry: PictureGeometry;
  readonly augment: readonly Augmentation[];
  /** Random numbers for the sample and its view. */
  readonly stream: RandomStream;
}

/** Decodes and varies a picture to [height, width, 3] rgb bytes. Throws BadSample. */
export async function augmentedPicture(
  bytes: Uint8Array,
  { geometry, augment, stream }: AugmentOptions,
): Promise<Uint8Array> {
  const whole = cropOf(augment) ? await wholePicture(bytes) : null;
  const { window, steps } = drawView(augment, stream, whole);
  const pixels = whole && window ? await cut(whole, window, geometry) : await decodePicture(bytes, geometry);
  return varied(pixels, steps, geometry);
}

/** Varies pixels, [height, width, 3] rgb bytes, and returns as many. */
export function varied(pixels: Uint8Array, steps: readonly Step[], geometry: PictureGeometry): Uint8Array {
  return steps.reduce((output, step) => apply(output, step, geometry), pixels);
}

interface WholePicture extends SampleSize {
  readonly data: Uint8Array;
  readonly channels: 1 | 2 | 3 | 4;
}

/** Opens a picture, upright and in its own size. Throws BadSample. */
async function wholePicture(bytes: Uint8Array): Promise<WholePicture> {
  const image = await openSample(bytes);
  const { data, info } = await image
    .raw({ depth: 'uchar' })
    .toBuffer({ resolveWithObject: true })
    .catch(throwBadSample);
  await requireSeen(bytes, data).catch(throwBadSample);
  return { data, width: info.width, height: info.height, channels: info.channels };
}

function cut({ data, ...raw }: WholePicture, window: Window, geometry: PictureGeometry): Promise<Uint8Array> {
  return rawPixels(resizeTo(sharp(data, { raw }).extract(window), { ...geometry, resize: 'squash' }), geometry);
}

function apply(pixels: Uint8Array, step: Step, geometry: PictureGeometry): Uint8Array {
  switch (step.kind) {
    case 'mirror':
      return flipped(pixels, geometry, step.axis);
    case 'warp':
      return warped(pixels, geometry, step.warp);
    case 'brightness':
      return mapped(pixels, step.factor, 0);
    case 'contrast':
      return mapped(pixels, step.factor, meanOf(pixels));
    case 'operation':
      return operated(pixels, step.drawn, geometry);
    default:
      return assertNever(step, 'step');
  }
}

function flipped(pixels: Uint8Array, { height, width }: PictureGeometry, axis: 'horizontal' | 'vertical'): Uint8Array {
  const output = new Uint8Array(pixels.length);
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      const from = axis === 'horizontal' ? y * width + (width - 1 - x) : (height - 1 - y) * width + x;
      const to = y * width + x;
      for (let c = 0; c < 3; c++) output[to * 3 + c] = pixels[from * 3 + c] as number;
    }
  }
  return output;
}

/** Stretches levels about a centre: value = center + (value - center) * factor, kept within a byte. */
function mapped(pixels: Uint8Array, factor: number, center: number): Uint8Array {
  const table = Uint8Array.from({ length: 256 }, (_, byte) =>
    Math.min(255, Math.max(0, Math.round(center + (byte - center) * factor))),
  );
  return pixels.map((byte) => table[byte] as number);
}

function meanOf(pixels: Uint8Array): number {
  let sum = 0;
  for (const byte of pixels) sum += byte;
  return sum / pixels.length;
}
