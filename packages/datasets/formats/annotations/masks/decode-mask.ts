// Decodes mask files. PNG is read directly; GIF, BMP and TIFF are first converted to PNG without loss.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { maskSize } from './draw-mask.ts';
import { type PngValues, pngValues } from './png-values.ts';

/** A mask in a file or in a table cell. */
export interface MaskFile {
  /** The absolute path, or `table:row`, for messages. */
  readonly location: string;
  bytes(): Promise<Buffer>;
}

/** Matches the file types that preserve pixel values. */
export const losslessFileNames = /\.(png|gif|bmp|tiff?)$/i;

/** Returns a mask's raw pixel values at the size that training uses. Throws DataInvalid. */
export async function decodeMask(bytes: Buffer, location: string, part?: 'colour' | 'alpha'): Promise<PngValues> {
  try {
    return await pngValues(await asPng(bytes), maskSize, part);
  } catch (cause) {
    const found = cause instanceof Error ? cause.message : cause;
    throw new ThawError('DataInvalid', `${location}: found ${found}`, { cause });
  }
}

/** Converts a GIF, BMP or TIFF file, whose palette indices become colors. Other files are returned unchanged. */
async function asPng(bytes: Buffer): Promise<Buffer> {
  if (!/^(GIF8|BM|II\*|MM.\*)/.test(bytes.toString('latin1', 0, 4))) return bytes;
  const { default: sharp } = await import('sharp');
  const { isBitmap, readBitmap } = await import('@thaw/tasks/modalities/images/decoding/bitmap.ts');
  const unreadable = (cause: unknown): never => {
    throw new Error('a corrupt or truncated image', { cause });
  };
  const fast = { compressionLevel: 1 };
  if (isBitmap(bytes)) {
    const { pixels, width, height } = await Promise.resolve(bytes).then(readBitmap).catch(unreadable);
    const raw = { width, height, channels: 3 } as const;
    return sharp(pixels, { raw }).png(fast).toBuffer();
  }
  const image = sharp(bytes, { ignoreIcc: true });
  const { depth, channels } = await image.metadata().catch(unreadable);
  if (depth !== 'uchar' && depth !== 'ushort')
    throw new Error(`a TIFF with pixels of type ${depth}; expected unsigned integers of 8 or 16 bits`);
  const gray = depth === 'ushort' ? 'grey16' : 'b-w';
  const space = channels > 2 ? 'srgb' : gray;
  return image.toColourspace(space).png(fast).toBuffer().catch(unreadable);
}
