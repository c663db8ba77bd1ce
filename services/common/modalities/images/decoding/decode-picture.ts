// Decodes one image to the model's size: rgb bytes, whatever the file holds (grey, alpha, 16 bit, CMYK, rotated by its
// camera). The same bytes give the same pixels. Bytes that cannot be decoded are a bad sample; a failure that is not
// theirs, such as of memory, never is.

import sharp, { type Sharp } from 'sharp';
import { BadSample } from '../../bad-sample.ts';
import type { PictureSettings } from '../settings.ts';
import { openPicture } from './open-picture.ts';
import { requireSeen } from './picture-range.ts';

export type PictureGeometry = Pick<PictureSettings, 'height' | 'width' | 'resize' | 'cropFraction'>;

/** The version of the decoder, which decides the pixels together with the calls of this file and of open-picture.ts. */
export function decoderVersion(): string {
  return `sharp ${sharp.versions.sharp}, libvips ${sharp.versions.vips}`;
}

// sharp gets one thread and no cache: decoding runs beside compute and must not grow.
sharp.concurrency(1);
sharp.cache(false);

/** Opens a picture, upright and with three channels of 8 bit in sRGB. Throws BadSample. */
export async function openSample(bytes: Uint8Array): Promise<Sharp> {
  if (bytes.length === 0) throw new BadSample('the file is empty');
  return openPicture(bytes).catch(throwBadSample);
}

/**
 * Decodes a picture to [height, width, 3] rgb bytes. `crop`: the end of the longer side that is taken, 0 or 1; by
 * default the middle is. Throws BadSample.
 */
export async function decodePicture(bytes: Uint8Array, geometry: PictureGeometry, crop?: number): Promise<Uint8Array> {
  const image = await openSample(bytes);
  const fitted = crop === undefined ? resizeTo(image, geometry) : await cropAtEnd(image, geometry, crop);
  const pixels = await rawPixels(fitted, geometry);
  await requireSeen(bytes, pixels).catch(throwBadSample);
  return pixels;
}

const fits = { squash: 'fill', crop: 'cover', pad: 'contain' } as const;
const scaling = { kernel: 'cubic', background: '#000000', fastShrinkOnLoad: false } as const;

export function resizeTo(image: Sharp, { height, width, resize, cropFraction = 1 }: PictureGeometry): Sharp {
  const settings = { fit: fits[resize], ...scaling };
  if (resize !== 'crop' || cropFraction === 1) return image.resize(width, height, settings);
  // As in timm and transformers, the whole picture becomes a little larger, and its middle is taken.
  const [wider, higher] = [Math.floor(width / cropFraction), Math.floor(height / cropFraction)];
  const [left, top] = [Math.round((wider - width) / 2), Math.round((higher - height) / 2)];
  return image.resize(wider, higher, settings).extract({ left, top, width, height });
}

/** Scales a picture as for the crop of its middle, and takes an end of its longer side. */
async function cropAtEnd(image: Sharp, geometry: PictureGeometry, end: number): Promise<Sharp> {
  const { height, width, cropFraction = 1 } = geometry;
  const [wider, higher] = [Math.floor(width / cropFraction), Math.floor(height / cropFraction)];
  const { autoOrient: shown } = await image.metadata().catch(throwBadSample);
  const isUpright = shown.height * wider > shown.width * higher;
  const [first, last] = isUpright ? ['top', 'bottom'] : ['left', 'right'];
  const left = Math.round((wider - width) * (isUpright ? 0.5 : end));
  const top = Math.round((higher - height) * (isUpright ? end : 0.5));
  const settings = { fit: fits.crop, position: end === 0 ? first : last, ...scaling };
  return image.resize(wider, higher, settings).extract({ left, top, width, height });
}

/** Reads the pixels of a picture that sharp has prepared. Throws BadSample, or whatever failed beside the decoder. */
export async function rawPixels(image: Sharp, { height, width }: PictureGeometry): Promise<Uint8Array> {
  const { data, info } = await image
    .raw({ depth: 'uchar' })
    .toBuffer({ resolveWithObject: true })
    .catch(throwBadSample);
  const pixels = height * width;
  if (info.channels === 3 && data.length === pixels * 3) return data;
  if (info.channels === 1 && data.length === pixels)
    return Uint8Array.from({ length: pixels * 3 }, (_, i) => data[(i / 3) | 0] as number);
  throw new BadSample(`decoded to ${info.width} x ${info.height} x ${info.channels}`);
}

/**
 * Beginnings of a decoder's errors, once sharp has written "Input …" or nothing. These errors follow from the bytes
 * alone: the same file fails everywhere and always. Whatever else goes wrong (memory, threads, a wrong request) may
 * not.
 */
const decoderFailures =
  /^(Input (buffer|image) |VipsJpeg:|vipspng:|pngload|webp|gifload|tiff|heif|svgload|source:|icc_|vips_colourspace:|VipsForeignLoad)/;
const resourceFailures =
  /out of memory|insufficient memory|memory allocation error(?!: security)|cannot allocate|create thread|too many open files/i;

/** Throws an error that is about the bytes as BadSample, in one line, and any other as it is. */
export function throwBadSample(error: unknown): never {
  if (error instanceof BadSample) throw error;
  const text = (error instanceof Error ? error.message : String(error)).trim();
  if (!decoderFailures.test(text) || resourceFailures.test(text)) throw error;
  throw new BadSample(text.split('\n')[0] || 'unreadable');
}
