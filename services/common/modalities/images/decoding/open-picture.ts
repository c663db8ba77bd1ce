// Opens a picture's bytes for all of Thaw: what trainers learn from, what the search for near-duplicates compares, and
// what the report shows are the same picture. Another setting here gives other pixels, and so other weights. What
// cannot be read rightly is refused with the reason: a picture that comes out black would be learned from.

import sharp, { type Metadata, type Sharp } from 'sharp';
import { BadSample } from '../../bad-sample.ts';
import { isBitmap, readBitmap } from './bitmap.ts';
import { heicAsPng, isHeic } from './heic-photo.ts';
import { pixelsMax } from './picture-limits.ts';
import { requireRange } from './picture-range.ts';
import { tiffTag } from './tiff-tag.ts';

/**
 * Opens a picture, upright and with three channels of 8 bit in sRGB. Throws BadSample, or the decoder's error for a
 * damaged header.
 */
export async function openPicture(bytes: Uint8Array): Promise<Sharp> {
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
  // Parts of a TIFF file that cannot be read come out black, unless every error counts.
  const failOn = header.format === 'tiff' ? 'error' : 'truncated';
  return sharp(bytes, { failOn, limitInputPixels: pixelsMax })
    .rotate()
    .flatten({ background: header.hasAlpha ? await groundOf(bytes) : black })
    .toColourspace('srgb');
}

const tiffTags = { compression: 259, colours: 262 } as const;
const jpegCompressions = [6, 7];
const yCbCr = 6;

function requireReadable(bytes: Uint8Array, { format, width, height }: Metadata): void {
  if (width * height > pixelsMax) {
    throw new BadSample(`${width} x ${height} pixels are over the pixel limit of ${pixelsMax}: make it smaller`);
  }
  if (format !== 'tiff' || tiffTag(bytes, tiffTags.colours) !== yCbCr) return;
  if (jpegCompressions.includes(tiffTag(bytes, tiffTags.compression) ?? 0)) return;
  throw new BadSample('a TIFF with YCbCr colours and without JPEG compression is not supported: save it as RGB');
}

const black = '#000000';
const white = '#ffffff';
/**
 * Largest mean of the visible part, in levels of its brightest channel, that counts as ink: it would be lost on black.
 */
const inkMax = 32;

/** The colour behind a transparent picture: black, or white behind a drawing in black. */
async function groundOf(bytes: Uint8Array): Promise<string> {
  // Scaled to one pixel, the picture is its mean colour, weighted by how opaque each place is.
  const mean = await sharp(bytes, { limitInputPixels: pixelsMax })
    .toColourspace('srgb')
    .resize(1, 1, { fit: 'fill' })
    .ensureAlpha()
    .raw({ depth: 'uchar' })
    .toBuffer();
  const alpha = mean.at(-1) ?? 0;
  return alpha > 0 && Math.max(...mean.subarray(0, -1)) < inkMax ? white : black;
}
