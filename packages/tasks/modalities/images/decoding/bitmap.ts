// Decodes BMP files, which sharp does not support. Alpha is ignored, because most programs that write 32 bits leave that
// byte empty.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { decode } from 'bmp-ts';
import { pixelsMax } from './image-limits.ts';

export interface Bitmap {
  readonly width: number;
  readonly height: number;
  /** RGB bytes, [height, width, 3]. */
  readonly pixels: Uint8Array;
}

/** Byte offsets of header fields. */
const at = { headerBytes: 14, bits: 28, compression: 30 } as const;
const basicHeaderBytes = 40;
/** The bit depths of each compression type: none, RLE8, RLE4, and bit masks without and with alpha. */
const bitDepths: Readonly<Record<number, readonly number[]>> = {
  0: [1, 4, 8, 16, 24, 32],
  1: [8],
  2: [4],
  3: [16, 32],
  6: [16, 32],
};

export function isBitmap(bytes: Uint8Array): boolean {
  return bytes[0] === 0x42 && bytes[1] === 0x4d;
}

/** Reads a bitmap. Throws BadSample. */
export function readBitmap(bytes: Uint8Array): Bitmap {
  const { width, height, data } = decodeRgba(Buffer.from(bytes));
  const pixels = new Uint8Array(width * height * 3);
  for (let from = 0, to = 0; to < pixels.length; from += 4, to += 3) {
    pixels[to] = data[from] as number;
    pixels[to + 1] = data[from + 1] as number;
    pixels[to + 2] = data[from + 2] as number;
  }
  return { width, height, pixels };
}

/** Modifies the header in `file`. */
function decodeRgba(file: Buffer): ReturnType<typeof decode> {
  try {
    const headerBytes = file.readUInt32LE(at.headerBytes);
    if (headerBytes < basicHeaderBytes) throw new Error(`unsupported header of ${headerBytes} bytes`);
    const [bits, compression] = [file.readUInt16LE(at.bits), file.readUInt32LE(at.compression)];
    // bmp-ts would read the data of other types, such as an embedded JPEG, as pixels.
    if (!bitDepths[compression]?.includes(bits))
      throw new Error(`unsupported compression ${compression} at ${bits} bits`);
    // It would also apply the bit masks of a longer header, which may be zero in an uncompressed file.
    if (compression === 0 && bits > 8) file.writeUInt32LE(basicHeaderBytes, at.headerBytes);
    return decode(file, { toRGBA: true, maxResolutionInMP: pixelsMax / 1e6 });
  } catch (cause) {
    const found = cause instanceof RangeError ? 'the header is truncated' : (cause as Error).message;
    throw new BadSample(`the BMP cannot be decoded: ${found}; save the image as PNG`, { cause });
  }
}
