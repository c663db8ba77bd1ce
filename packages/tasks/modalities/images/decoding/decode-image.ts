// Decodes and resizes an image to RGB bytes, from any source format (grayscale, alpha, 16-bit, CMYK, EXIF-rotated).
// Decoding is deterministic. Undecodable bytes are a bad sample; a system failure, such as running out of memory, never
// is.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import sharp, { type Sharp } from 'sharp';
import type { ImageGeometry } from '../settings.ts';
import { requireRangeIfBlack } from './image-range.ts';
import { openImage } from './open-image.ts';

/** Returns the decoder version. Together with the options in this folder, it determines the decoded pixels. */
export function decoderVersion(): string {
  return `sharp ${sharp.versions.sharp}, libvips ${sharp.versions.vips}`;
}

// sharp gets one thread and no cache, because decoding runs alongside training and must use bounded memory.
sharp.concurrency(1);
sharp.cache(false);

/** Opens an image as upright 8-bit sRGB with three channels. Throws BadSample. */
export async function openSample(bytes: Uint8Array): Promise<Sharp> {
  if (bytes.length === 0) throw new BadSample('the file is empty');
  return openImage(bytes).catch(throwBadSample);
}

/**
 * Decodes an image to [height, width, 3] RGB bytes. `crop` selects an end of the longer side, 0 or 1, instead of the
 * center. Throws BadSample.
 */
export async function decodeImage(bytes: Uint8Array, geometry: ImageGeometry, crop?: number): Promise<Uint8Array> {
  const image = await openSample(bytes);
  const fitted = crop === undefined ? resizeTo(image, geometry) : await cropAtEnd(image, geometry, crop);
  const pixels = await rawPixels(fitted, geometry);
  await requireRangeIfBlack(bytes, pixels).catch(throwBadSample);
  return pixels;
}

const fits = { squash: 'fill', crop: 'cover', pad: 'contain' } as const;
const scaling = { kernel: 'cubic', background: '#000000', fastShrinkOnLoad: false } as const;

export function resizeTo(image: Sharp, { height, width, resize, cropFraction = 1 }: ImageGeometry): Sharp {
  const settings = { fit: fits[resize], ...scaling };
  if (resize !== 'crop' || cropFraction === 1) return image.resize(width, height, settings);
  // As in timm and transformers, resize to slightly more than the input size, then center-crop.
  const [resizedWidth, resizedHeight] = [Math.floor(width / cropFraction), Math.floor(height / cropFraction)];
  const [left, top] = [Math.round((resizedWidth - width) / 2), Math.round((resizedHeight - height) / 2)];
  return image.resize(resizedWidth, resizedHeight, settings).extract({ left, top, width, height });
}

/** Resizes as for a center crop, but crops at one end of the longer side. */
async function cropAtEnd(image: Sharp, geometry: ImageGeometry, end: number): Promise<Sharp> {
  const { height, width, cropFraction = 1 } = geometry;
  const [resizedWidth, resizedHeight] = [Math.floor(width / cropFraction), Math.floor(height / cropFraction)];
  const { autoOrient: uprightSize } = await image.metadata().catch(throwBadSample);
  const isPortrait = uprightSize.height * resizedWidth > uprightSize.width * resizedHeight;
  const [first, last] = isPortrait ? ['top', 'bottom'] : ['left', 'right'];
  const left = Math.round((resizedWidth - width) * (isPortrait ? 0.5 : end));
  const top = Math.round((resizedHeight - height) * (isPortrait ? end : 0.5));
  const settings = { fit: fits.crop, position: end === 0 ? first : last, ...scaling };
  return image.resize(resizedWidth, resizedHeight, settings).extract({ left, top, width, height });
}

/** Runs a sharp pipeline and returns its pixels. Throws BadSample for decoding errors and rethrows others. */
export async function rawPixels(image: Sharp, { height, width }: ImageGeometry): Promise<Uint8Array> {
  const { data, info } = await decodeRaw(image);
  const pixels = height * width;
  if (info.channels === 3 && data.length === pixels * 3) return data;
  if (info.channels === 1 && data.length === pixels)
    return Uint8Array.from({ length: pixels * 3 }, (_, i) => data[(i / 3) | 0] as number);
  throw new BadSample(`decoded to ${info.width} x ${info.height} x ${info.channels}`);
}

/**
 * Prefixes of errors that depend only on the file's bytes, so the same file always fails on every machine. Other errors
 * (memory, threads, invalid arguments) may not.
 */
const decoderFailures =
  /^(Input (buffer|image) |VipsJpeg:|vipspng:|pngload|webp|gifload|tiff|heif|svgload|source:|icc_|vips_colourspace:|VipsForeignLoad)/;
const resourceFailures =
  /out of memory|insufficient memory|memory allocation error(?!: security)|cannot allocate|create thread|too many open files/i;

/** Rethrows a decoding error as a one-line BadSample, and any other error unchanged. */
export function throwBadSample(error: unknown): never {
  if (error instanceof BadSample) throw error;
  const text = (error instanceof Error ? error.message : String(error)).trim();
  if (!decoderFailures.test(text) || resourceFailures.test(text)) throw error;
  throw new BadSample(text.split('\n')[0] || 'unreadable');
}

export function decodeRaw(image: Sharp) {
  return image.raw({ depth: 'uchar' }).toBuffer({ resolveWithObject: true }).catch(throwBadSample);
}
