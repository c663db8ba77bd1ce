// Checks the value range of images with more than 8 bits. 12-bit camera data in a 16-bit file, or floats up to 1 where
// 255 is white, would decode as black; values above the range would clip to white.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import sharp from 'sharp';
import { isBitmap } from './bitmap.ts';
import { isHeic } from './heic-photo.ts';
import { pixelsMax } from './image-limits.ts';

/**
 * Lower bound on an image's maximum, as a fraction of white. Below it the image is black in 8 bits (0 to 15 of 255).
 */
const fractionMin = 1 / 16;
/** Upper bound on an image's maximum, as a fraction of white. Sharpening and resizing overshoot it slightly. */
const fractionMax = 1 + 1 / 16;

/** 8-bit levels below this count as black. It is the range that 12-bit data in a 16-bit file decodes to. */
const darkMax = 16;

/** If the decoded 8-bit `pixels` are black, checks that the source really is. Throws BadSample. */
export async function requireRangeIfBlack(bytes: Uint8Array, pixels: Uint8Array): Promise<void> {
  if (pixels.every((level) => level < darkMax)) await requireRange(bytes);
}

/** Checks that an image's values match its range. A pure black image is valid. Throws BadSample. */
export async function requireRange(bytes: Uint8Array): Promise<void> {
  if (isBitmap(bytes)) return;
  const header = await sharp(bytes, { limitInputPixels: false }).metadata();
  const { depth, space, hasAlpha } = header;
  if (depth === 'uchar' || isHeic(header)) return;
  const white = space === 'scrgb' ? 1 : space === 'grey16' || space === 'rgb16' ? 65_535 : 255;
  const { channels } = await sharp(bytes, { limitInputPixels: pixelsMax }).stats();
  // The last channel is alpha.
  const colors = hasAlpha ? channels.slice(0, -1) : channels;
  const [least, most] = [Math.min(...colors.map(({ min }) => min)), Math.max(...colors.map(({ max }) => max))];
  const isDark = most > 0 && most < white * fractionMin;
  const isBeyond = most > white * fractionMax || least < white * (1 - fractionMax);
  const remedy = 'scale all images by the same factor and save them with 8 or 16 bits';
  // sharp truncates the minimum and maximum to integers, so fractions show only in the sum of squares.
  if (white > 1 && most === 0 && !isBeyond && colors.some(({ squaresSum }) => squaresSum > 0))
    throw new BadSample(`pixel values are below 1, but white is ${white}: the image would be black; ${remedy}`);
  if (!isDark && !isBeyond) return;
  const found = `pixel values range from ${Number(least.toPrecision(6))} to ${Number(most.toPrecision(6))}, but white is ${white}`;
  throw new BadSample(`${found}: the image would be ${isDark ? 'black' : 'clipped'}; ${remedy}`);
}
