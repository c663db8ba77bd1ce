// Checks whether the values of a picture with more than 8 bits fill their range. A camera's 12 bits in a file of 16, or
// fractions up to 1 where 255 is white, would come out black, and values beyond the range white.

import sharp from 'sharp';
import { BadSample } from '../../bad-sample.ts';
import { isBitmap } from './bitmap.ts';
import { isHeic } from './heic-photo.ts';
import { pixelsMax } from './picture-limits.ts';

/**
 * Smallest share of the range that a picture's largest value may be. With less the picture is black in 8 bits: 0 to 15
 * of 255.
 */
const shareMin = 1 / 16;
/** Largest share of the range: sharpened and resized pictures go a little beyond it. */
const shareMax = 1 + 1 / 16;

/** Number of levels, from 0 on, that count as black: as many as 12 bits have in a file of 16. */
const darkMax = 16;

/**
 * Checks a picture that came out black: it has to be one. Throws BadSample. `pixels`: the decoded picture, of 8 bits.
 */
export async function requireSeen(bytes: Uint8Array, pixels: Uint8Array): Promise<void> {
  if (pixels.every((level) => level < darkMax)) await requireRange(bytes);
}

/** Checks that a picture's values fill their range. Throws BadSample. An even black is a picture too. */
export async function requireRange(bytes: Uint8Array): Promise<void> {
  if (isBitmap(bytes)) return;
  const header = await sharp(bytes, { limitInputPixels: false }).metadata();
  const { depth, space, hasAlpha } = header;
  if (depth === 'uchar' || isHeic(header)) return;
  const white = space === 'scrgb' ? 1 : space === 'grey16' || space === 'rgb16' ? 65_535 : 255;
  const { channels } = await sharp(bytes, { limitInputPixels: pixelsMax }).stats();
  // The last channel says how opaque a place is.
  const colours = hasAlpha ? channels.slice(0, -1) : channels;
  const [least, most] = [Math.min(...colours.map(({ min }) => min)), Math.max(...colours.map(({ max }) => max))];
  const isDark = most > 0 && most < white * shareMin;
  const isBeyond = most > white * shareMax || least < white * (1 - shareMax);
  const remedy = 'scale all pictures by the same factor and save them with 8 or 16 bits';
  // sharp cuts the least and the largest value to whole numbers, so fractions show only in the sum of squares.
  if (white > 1 && most === 0 && !isBeyond && colours.some(({ squaresSum }) => squaresSum > 0))
    throw new BadSample(`its values lie below 1, and white is ${white}: it would be black; ${remedy}`);
  if (!isDark && !isBeyond) return;
  const found = `its values go from ${Number(least.toPrecision(6))} to ${Number(most.toPrecision(6))}, and white is ${white}`;
  throw new BadSample(`${found}: it would be ${isDark ? 'black' : 'cut off'}; ${remedy}`);
}
