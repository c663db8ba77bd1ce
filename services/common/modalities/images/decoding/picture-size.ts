// Reads the size of a picture from its header, as people see it: what a camera held upright stands upright.

import { readFile } from 'node:fs/promises';
import sharp from 'sharp';
import type { SampleSize } from '../../placement.ts';
import { isBitmap, readBitmap } from './bitmap.ts';

/** The size; null for a file that is no picture, which is reported when it is decoded. A file is known by its bytes, whatever it is called. */
export async function pictureSize(file: string): Promise<SampleSize | null> {
  try {
    return sizeOf((await sharp(file, { limitInputPixels: false }).metadata()).autoOrient);
  } catch {
    return bitmapSize(file);
  }
}

async function bitmapSize(file: string): Promise<SampleSize | null> {
  try {
    const bytes = await readFile(file);
    return isBitmap(bytes) ? sizeOf(readBitmap(bytes)) : null;
  } catch {
    return null;
  }
}

function sizeOf({ width, height }: SampleSize): SampleSize {
  return { width, height };
}
