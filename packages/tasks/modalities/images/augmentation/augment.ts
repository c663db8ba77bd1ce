// Applies image augmentation to a training sample. The parameters come only from the sample's random stream, so an
// augmented view is the same wherever and whenever it is computed. sharp performs the crop; the other steps work on raw
// bytes.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import sharp from 'sharp';
import { decodeImage, decodeRaw, openSample, rawPixels, resizeTo, throwBadSample } from '../decoding/decode-image.ts';
import { requireRangeIfBlack } from '../decoding/image-range.ts';
import type { ImageGeometry } from '../settings.ts';
import type { Augmentation } from './augmentation.ts';
import { applyOperation, meanLevel, toByte } from './rand-augment.ts';
import { cropOf, type Step, sampleView, type Window } from './sample-view.ts';
import { warped } from './warp.ts';

export interface AugmentOptions {
  readonly geometry: ImageGeometry;
  readonly augment: readonly Augmentation[];
  /** Random numbers for the sample and its view. */
  readonly stream: RandomStream;
}

/** Decodes and augments an image to [height, width, 3] RGB bytes. Throws BadSample. */
export async function augmentedImage(
  bytes: Uint8Array,
  { geometry, augment, stream }: AugmentOptions,
): Promise<Uint8Array> {
  const whole = cropOf(augment) ? await wholeImage(bytes) : null;
  const { window, steps } = sampleView(augment, stream, whole);
  const pixels = whole && window ? await cropAndResize(whole, window, geometry) : await decodeImage(bytes, geometry);
  return applyAugmentations(pixels, steps, geometry);
}

/** Applies augmentation steps to [height, width, 3] RGB bytes. The size does not change. */
export function applyAugmentations(pixels: Uint8Array, steps: readonly Step[], geometry: ImageGeometry): Uint8Array {
  return steps.reduce((output, step) => apply(output, step, geometry), pixels);
}

interface WholeImage extends SampleSize {
  readonly data: Uint8Array;
  readonly channels: 1 | 2 | 3 | 4;
}

/** Decodes an image at full size, with its EXIF orientation applied. Throws BadSample. */
async function wholeImage(bytes: Uint8Array): Promise<WholeImage> {
  const { data, info } = await decodeRaw(await openSample(bytes));
  await requireRangeIfBlack(bytes, data).catch(throwBadSample);
  return { data, width: info.width, height: info.height, channels: info.channels };
}

function cropAndResize({ data, ...raw }: WholeImage, window: Window, geometry: ImageGeometry): Promise<Uint8Array> {
  return rawPixels(resizeTo(sharp(data, { raw }).extract(window), { ...geometry, resize: 'squash' }), geometry);
}

function apply(pixels: Uint8Array, step: Step, geometry: ImageGeometry): Uint8Array {
  switch (step.kind) {
    case 'mirror':
      return flipped(pixels, geometry, step.axis);
    case 'warp':
      return warped(pixels, geometry, step.warp);
    case 'brightness':
      return scaleLevels(pixels, step.factor, 0);
    case 'contrast':
      return scaleLevels(pixels, step.factor, meanLevel(pixels));
    case 'operation':
      return applyOperation(pixels, step.drawn, geometry);
    default:
      return assertNever(step, 'step');
  }
}

function flipped(pixels: Uint8Array, { height, width }: ImageGeometry, axis: 'horizontal' | 'vertical'): Uint8Array {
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
function scaleLevels(pixels: Uint8Array, factor: number, center: number): Uint8Array {
  const table = Uint8Array.from({ length: 256 }, (_, byte) => toByte(center + (byte - center) * factor));
  return pixels.map((byte) => table[byte] as number);
}
