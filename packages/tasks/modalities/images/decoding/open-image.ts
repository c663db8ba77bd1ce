// The single entry point for opening images, so training, near-duplicate detection and reports all see the same pixels.
// Changing an option here changes the pixels, and therefore the trained weights. Images that cannot be decoded
// correctly are rejected with a reason, so that a model never trains on an accidentally black image.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import sharp, { type Metadata, type Sharp } from 'sharp';
import { isBitmap, readBitmap } from './bitmap.ts';
import { heicAsPng, isHeic } from './heic-photo.ts';
import { pixelsMax } from './image-limits.ts';
import { requireRange } from './image-range.ts';

/**
 * Opens an image as upright 8-bit sRGB with three channels. Throws BadSample, or the decoder's error for a corrupt
 * header.
 */
export async function openImage(bytes: Uint8Array): Promise<Sharp> {
  if (isBitmap(bytes)) {
    const { pixels, ...size } = readBitmap(bytes);
    return sharp(pixels, { raw: { ...size, channels: 3 } }).toColourspace('srgb');
  }
  const header = await sharp(bytes, { limitInputPixels: false }).metadata();
  requireReadable(bytes, header);
  if (isHeic(header)) {
    return sharp(await heicAsPng(bytes, header), { limitInputPixels: pixelsMax })
      .removeAlpha()
      .toColourspace('srgb');
  }
  if (header.depth !== 'uchar' && header.depth !== 'ushort') await requireRange(bytes);
  // Unreadable parts of a TIFF decode as black unless every error is fatal.
  const failOn = header.format === 'tiff' ? 'error' : 'truncated';
  return sharp(bytes, { failOn, limitInputPixels: pixelsMax })
    .rotate()
    .flatten({ background: header.hasAlpha ? await backgroundOf(bytes) : black })
    .toColourspace('srgb');
}

const tiffTags = { compression: 259, photometric: 262 } as const;
const jpegCompressions = [6, 7];
const yCbCr = 6;

function requireReadable(bytes: Uint8Array, { format, width, height }: Metadata): void {
  if (width * height > pixelsMax) {
    throw new BadSample(`${width} x ${height} pixels exceed the pixel limit of ${pixelsMax}: downscale the image`);
  }
  if (format !== 'tiff' || tiffTag(bytes, tiffTags.photometric) !== yCbCr) return;
  if (jpegCompressions.includes(tiffTag(bytes, tiffTags.compression) ?? 0)) return;
  throw new BadSample('a TIFF with YCbCr colors and without JPEG compression is not supported: save it as RGB');
}

const black = '#000000';
const white = '#ffffff';
/**
 * Opaque content whose brightest channel has a mean below this level is dark ink, which a black background would hide.
 */
const inkMax = 32;

/** Chooses the background for a transparent image: black, or white for a black drawing. */
async function backgroundOf(bytes: Uint8Array): Promise<string> {
  // Resizing to one pixel gives the alpha-weighted mean color.
  const mean = await sharp(bytes, { limitInputPixels: pixelsMax })
    .toColourspace('srgb')
    .resize(1, 1, { fit: 'fill' })
    .ensureAlpha()
    .raw({ depth: 'uchar' })
    .toBuffer();
  const alpha = mean.at(-1) ?? 0;
  return alpha > 0 && Math.max(...mean.subarray(0, -1)) < inkMax ? white : black;
}

const entryBytes = 12;
const short = 3;

/**
 * Returns a numeric tag of the first image (TIFF 6.0, section 2), which sharp does not expose; undefined if it is
 * missing or the file is a BigTIFF.
 */
export function tiffTag(bytes: Uint8Array, tag: number): number | undefined {
  const file = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const isLittle = bytes[0] === 0x49;
  if (bytes.length < 8 || file.getUint16(2, isLittle) !== 42) return undefined;
  const directory = file.getUint32(4, isLittle);
  if (directory + 2 > bytes.length) return undefined;
  const entries = file.getUint16(directory, isLittle);
  for (let i = 0; i < entries; i++) {
    const at = directory + 2 + i * entryBytes;
    if (at + entryBytes > bytes.length) return undefined;
    if (file.getUint16(at, isLittle) !== tag) continue;
    const isShort = file.getUint16(at + 2, isLittle) === short;
    return isShort ? file.getUint16(at + 8, isLittle) : file.getUint32(at + 8, isLittle);
  }
  return undefined;
}
