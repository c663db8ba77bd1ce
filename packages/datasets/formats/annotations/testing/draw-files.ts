// Test support: draws small photographs and masks.

import { createHash } from 'node:crypto';
import sharp from 'sharp';

const size = { width: 12, height: 8 };

/** Returns a PNG of noise, which differs for each seed. */
export function noise(seed: string, channels: 1 | 3 = 3): Promise<Buffer> {
  const outputLength = size.width * size.height * channels;
  const pixels = createHash('shake256', { outputLength }).update(seed).digest();
  return sharp(pixels, { raw: { ...size, channels } })
    .png()
    .toBuffer();
}

/** Returns a gray mask with one vertical stripe for each value. */
export function stripes(values: readonly number[], format: 'png' | 'gif' | 'tiff' | 'jpeg' = 'png'): Promise<Buffer> {
  const valueAt = (i: number) => values[Math.floor(((i % size.width) * values.length) / size.width)] as number;
  const pixels = Uint8Array.from({ length: size.width * size.height }, (_, i) => valueAt(i));
  const image = sharp(pixels, { raw: { ...size, channels: 1 } }).toColourspace('b-w');
  return image.toFormat(format, { compression: 'lzw', quality: format === 'jpeg' ? 100 : undefined }).toBuffer();
}

type Content = Promise<Buffer> | Buffer | string;

/** Calls `filesOf` for each index below `count`, and collects the files by path. */
export async function drawFiles(
  count: number,
  filesOf: (index: number) => Readonly<Record<string, Content>>,
): Promise<Record<string, Buffer | string>> {
  const entries = Array.from({ length: count }, (_, index) => Object.entries(filesOf(index))).flat();
  return Object.fromEntries(await Promise.all(entries.map(async ([name, content]) => [name, await content])));
}
