// Decodes uncompressed BMP files with 1 to 32 bits per pixel, which sharp does not support. Alpha is ignored, because
// most programs that write 32 bits leave that byte empty.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { pixelsMax } from './image-limits.ts';

export interface Bitmap {
  readonly width: number;
  readonly height: number;
  /** RGB bytes, [height, width, 3]. */
  readonly pixels: Uint8Array;
}

type Color = readonly [red: number, green: number, blue: number];
/** Decodes one pixel row from file offset `from` to output offset `to`. */
type PaintRow = (from: number, to: number) => void;

interface Header {
  /** Size of the DIB header, which identifies its version. */
  readonly bytes: number;
  readonly width: number;
  /** Image height; negative if rows are stored top-down. */
  readonly height: number;
  readonly bits: number;
  readonly compression: number;
}

const fileHeaderBytes = 14;
const compressionNames: Readonly<Record<number, string>> = { 1: 'RLE8', 2: 'RLE4', 4: 'JPEG', 5: 'PNG' };
/** Compression types that define their own channel bit masks. */
const bitfieldCompressions = [3, 6];
const defaultMasks: Color = [0x7c00, 0x3e0, 0x1f];

export function isBitmap(bytes: Uint8Array): boolean {
  return bytes[0] === 0x42 && bytes[1] === 0x4d;
}

/** Reads a bitmap. Throws BadSample. */
export function readBitmap(bytes: Uint8Array): Bitmap {
  const file = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (bytes.length < fileHeaderBytes + 12) throw new BadSample(`the BMP is truncated at ${bytes.length} bytes`);
  const header = headerOf(file);
  const { width, bits } = header;
  const height = Math.abs(header.height);
  requireKnown(header);
  const start = file.getUint32(10, true);
  // Rows begin at multiples of four bytes.
  const rowBytes = Math.ceil((width * bits) / 32) * 4;
  const expectedBytes = start + rowBytes * height;
  if (bytes.length < expectedBytes)
    throw new BadSample(`the BMP is truncated: it has ${bytes.length} of ${expectedBytes} bytes`);
  const pixels = new Uint8Array(width * height * 3);
  const paint = painterOf(header)(file, header, pixels);
  for (let y = 0; y < height; y++) {
    const stored = header.height < 0 ? y : height - 1 - y;
    paint(start + stored * rowBytes, y * width * 3);
  }
  return { width, height, pixels };
}

function headerOf(file: DataView): Header {
  const bytes = file.getUint32(fileHeaderBytes, true);
  // An OS/2 header, which has no compression field.
  if (bytes === 12) {
    const [width, height, , bits] = [18, 20, 22, 24].map((at) => file.getUint16(at, true));
    return { bytes, width: width ?? 0, height: height ?? 0, bits: bits ?? 0, compression: 0 };
  }
  if (bytes < 40 || file.byteLength < fileHeaderBytes + bytes) throw new BadSample('the BMP header is corrupt');
  const [width, height] = [file.getInt32(18, true), file.getInt32(22, true)];
  return { bytes, width, height, bits: file.getUint16(28, true), compression: file.getUint32(30, true) };
}

function requireKnown({ width, height, bits, compression }: Header): void {
  const isMasked = bitfieldCompressions.includes(compression) && (bits === 16 || bits === 32);
  if (compression !== 0 && !isMasked) {
    const name = compressionNames[compression] ?? `number ${compression}`;
    throw new BadSample(`unsupported BMP compression ${name}: save the image as PNG`);
  }
  if (![1, 4, 8, 16, 24, 32].includes(bits)) throw new BadSample(`a BMP of ${bits} bits per pixel; expected 1 to 32`);
  const isSized = width > 0 && height !== 0 && width * Math.abs(height) <= pixelsMax;
  if (!isSized) throw new BadSample(`a BMP of ${width} x ${height} pixels; expected 1 to ${pixelsMax}`);
}

function painterOf({ bits, compression }: Header) {
  if (bits <= 8) return fromPalette;
  return bits === 16 || bitfieldCompressions.includes(compression) ? fromMasks : fromBytes;
}

/** Decodes BGR rows. The fourth byte of a 32-bit pixel is ignored. */
function fromBytes(file: DataView, { width, bits }: Header, pixels: Uint8Array): PaintRow {
  const bytes = viewBytes(file);
  const step = bits / 8;
  return (from, to) => {
    for (let x = 0; x < width; x++) {
      const [at, offset] = [from + x * step, to + x * 3];
      pixels[offset] = bytes[at + 2] as number;
      pixels[offset + 1] = bytes[at + 1] as number;
      pixels[offset + 2] = bytes[at] as number;
    }
  };
}

function fromPalette(file: DataView, { bytes, width, bits }: Header, pixels: Uint8Array): PaintRow {
  const entryBytes = bytes === 12 ? 3 : 4;
  const start = fileHeaderBytes + bytes;
  const perByte = 8 / bits;
  return (from, to) => {
    for (let x = 0; x < width; x++) {
      const byte = file.getUint8(from + Math.floor(x / perByte));
      const color = (byte >> (8 - bits * ((x % perByte) + 1))) & (2 ** bits - 1);
      const entry = start + color * entryBytes;
      if (entry + 2 >= file.byteLength) throw new BadSample(`the BMP palette has no color ${color}`);
      // The entry's bytes are blue, green and red.
      for (let c = 0; c < 3; c++) pixels[to + x * 3 + c] = file.getUint8(entry + 2 - c);
    }
  };
}

function fromMasks(file: DataView, { width, bits, compression }: Header, pixels: Uint8Array): PaintRow {
  const masksAt = fileHeaderBytes + 40;
  const hasCustomMasks = bitfieldCompressions.includes(compression) && file.byteLength >= masksAt + 12;
  const masks = hasCustomMasks ? [0, 4, 8].map((at) => file.getUint32(masksAt + at, true)) : defaultMasks;
  const channels = masks.map((mask) => {
    const shift = mask === 0 ? 0 : 31 - Math.clz32(mask & -mask);
    return { mask, shift, largest: Math.max(1, mask >>> shift) };
  });
  const pixelAt = (at: number): number => (bits === 16 ? file.getUint16(at, true) : file.getUint32(at, true));
  return (from, to) => {
    for (let x = 0; x < width; x++) {
      const pixel = pixelAt(from + (x * bits) / 8);
      for (const [c, { mask, shift, largest }] of channels.entries()) {
        pixels[to + x * 3 + c] = Math.round((((pixel & mask) >>> shift) * 255) / largest);
      }
    }
  };
}
