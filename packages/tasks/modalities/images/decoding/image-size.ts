// Reads an image's displayed size from its header, with the EXIF orientation applied.

import { readFile } from 'node:fs/promises';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import sharp from 'sharp';
import { isBitmap, readBitmap } from './bitmap.ts';

/**
 * Returns null for a file that is not an image; decoding reports that later. The format is detected from the content,
 * not the extension.
 */
export async function imageSize(file: string | Uint8Array): Promise<SampleSize | null> {
  try {
    return sizeOf((await sharp(file, { limitInputPixels: false }).metadata()).autoOrient);
  } catch {
    return bitmapSize(file);
  }
}

async function bitmapSize(file: string | Uint8Array): Promise<SampleSize | null> {
  try {
    const bytes = typeof file === 'string' ? await readFile(file) : file;
    return isBitmap(bytes) ? sizeOf(readBitmap(bytes)) : null;
  } catch {
    return null;
  }
}

function sizeOf({ width, height }: SampleSize): SampleSize {
  return { width, height };
}
