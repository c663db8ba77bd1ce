// Applies image augmentation to a training sample. The parameters come only from the sample's random stream, so an
// augmented view is the same wherever and whenever it is computed. sharp performs the crop; the other steps work on raw
// bytes.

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

/** Decodes and augments an image to [height, width, 3] RGB bytes. Throws BadSample. */
export async function augmentedPicture(
  bytes: Uint8Array,
  { geometry, augment, stream }: AugmentOptions,
): Promise<Uint8Array> {
  const whole = cropOf(augment) ? await wholePicture(bytes) : null;
  const { window, steps } = drawView(augment, stream, whole);
  const pixels = whole && window ? await cut(whole, window, geometry) : await decodePicture(bytes, geometry);
  return varied(pixels, steps, geometry);
}

/** Applies augmentation steps to [height, width, 3] RGB bytes. The size does not change. */
export function varied(pixels: Uint8Array, steps: readonly Step[], geometry: PictureGeometry): Uint8Array {
  return steps.reduce((output, step) => apply(output, step, geometry), pixels);
}

interface WholePicture extends SampleSize {
  readonly data: Uint8Array;
  readonly channels: 1 | 2 | 3 | 4;
}

/** Decodes an image at full size, with its EXIF orientation applied. Throws BadSample. */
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

/** Scales levels around a center: value = center + (value - center) * factor, clamped to a byte. */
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
