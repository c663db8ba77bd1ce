// Decodes the raw pixel values of a PNG, which are class indices in a mask. Common decoders replace palette indices
// with colors, reduce 16 bits to 8, and may apply gamma correction. (PNG specification, sections 7 to 11.)

import { promisify } from 'node:util';
import { inflate } from 'node:zlib';
import type { SampleSize } from '@thaw/common/labels/affine.ts';

export interface PngValues extends SampleSize {
  /** Palette indices, gray levels or 0xRRGGBB colors, of shape [height, width]. */
  readonly values: Uint16Array | Uint32Array;
  readonly kind: 'index' | 'grey' | 'colour';
  /** Palette colors by index, as 0xRRGGBB. */
  readonly palette: readonly number[];
  /** The value of white: the maximum for the bit depth, or 255 for palette indices. */
  readonly white: number;
  /** Whether the file has an alpha channel. */
  readonly hasAlpha: boolean;
  /** Original image size; `values` may be downsampled. */
  readonly whole: SampleSize;
}

/** Number of channels by PNG color type. */
const channelsOf: Readonly<Record<number, number>> = { 0: 1, 2: 3, 3: 1, 4: 2, 6: 4 };
const kinds: Readonly<Record<number, PngValues['kind']>> = {
  0: 'grey',
  2: 'colour',
  3: 'index',
  4: 'grey',
  6: 'colour',
};

const alphaTypes: ReadonlySet<number> = new Set([4, 6]);

/** Each chunk costs a round trip to the thread pool, and zlib's default is 16 KiB. */
const inflatedChunkBytes = 2 ** 19;

interface Header extends SampleSize {
  readonly depth: number;
  readonly type: number;
  readonly channels: number;
  readonly isInterlaced: boolean;
}

/**
 * Decodes a PNG. `sizeFor` maps the image size to the output size. `part` selects color or alpha; alpha is returned as
 * gray levels, with 0 for transparent. Throws an Error whose message is a noun phrase, such as "a corrupt or truncated
 * PNG", which the caller prefixes with "found".
 */
export async function pngValues(
  bytes: Buffer,
  sizeFor: (whole: SampleSize) => SampleSize = (whole) => whole,
  part: 'colour' | 'alpha' = 'colour',
): Promise<PngValues> {
  const { header, palette, data } = chunksOf(bytes);
  if (header.isInterlaced) throw new Error('an interlaced PNG; expected one that was saved without interlacing');
  const size = sizeFor(header);
  const lineBytes = Math.ceil((header.width * header.channels * header.depth) / 8);
  const raw = await promisify(inflate)(data, { chunkSize: inflatedChunkBytes }).catch(() => null);
  if (!raw || raw.length < (lineBytes + 1) * header.height) throw new Error('a corrupt or truncated PNG');
  const kind = part === 'alpha' ? 'grey' : (kinds[header.type] as PngValues['kind']);
  const valueAt = part === 'alpha' ? alphaAt : colorAt;
  const isOneByte = part === 'colour' && header.channels === 1 && header.depth === 8;
  const values = new (kind === 'colour' ? Uint32Array : Uint16Array)(size.width * size.height);
  const columns = Array.from({ length: size.width }, (_, x) => middleOf(x, size.width, header.width));
  let [previous, row] = [new Uint8Array(lineBytes), 0];
  for (let y = 0; y < header.height && row < size.height; y++) {
    const start = y * (lineBytes + 1);
    const line = raw.subarray(start + 1, start + 1 + lineBytes);
    unfilter(line, previous, { filter: raw[start] as number, step: Math.max(1, (header.channels * header.depth) / 8) });
    previous = line;
    for (; row < size.height && middleOf(row, size.height, header.height) === y; row++) {
      const first = row * size.width;
      if (isOneByte && size.width === header.width) values.set(line, first);
      else if (isOneByte) for (let x = 0; x < size.width; x++) values[first + x] = line[columns[x] as number] as number;
      else for (let x = 0; x < size.width; x++) values[first + x] = valueAt(line, columns[x] as number, header);
    }
  }
  const hasAlpha = alphaTypes.has(header.type);
  const white = kind === 'colour' ? 0xffffff : kind === 'index' || part === 'alpha' ? 255 : 2 ** header.depth - 1;
  return { ...size, values, kind, palette, white, hasAlpha, whole: { width: header.width, height: header.height } };
}

/** Returns the source pixel at the center of an output pixel, for nearest-neighbor downsampling. */
function middleOf(index: number, count: number, pixels: number): number {
  return Math.floor(((index + 0.5) * pixels) / count);
}

function chunksOf(bytes: Buffer): { readonly header: Header; readonly palette: number[]; readonly data: Buffer } {
  if (bytes.toString('latin1', 1, 4) !== 'PNG') throw new Error('a file that is not a PNG');
  let header: Header | undefined;
  const palette: number[] = [];
  const data: Buffer[] = [];
  for (let at = 8; at + 8 <= bytes.length; ) {
    const length = bytes.readUInt32BE(at);
    const type = bytes.toString('latin1', at + 4, at + 8);
    const body = bytes.subarray(at + 8, at + 8 + length);
    if (type === 'IHDR' && body.length === length) header = headerIn(body);
    if (type === 'IDAT') data.push(body);
    if (type === 'PLTE') for (let i = 0; i + 2 < body.length; i += 3) palette.push(body.readUIntBE(i, 3));
    at += length + 12;
  }
  if (!header) throw new Error('a PNG without a header');
  return { header, palette, data: Buffer.concat(data) };
}

function headerIn(body: Buffer): Header {
  const [depth = 0, type = 0] = body.subarray(8);
  const channels = channelsOf[type];
  if (channels === undefined) throw new Error('a PNG with an unknown color type');
  return {
    width: body.readUInt32BE(0),
    height: body.readUInt32BE(4),
    depth,
    type,
    channels,
    isInterlaced: body[12] === 1,
  };
}

/**
 * Reverses a scanline's filter, which stores differences to the pixel on the left, above, or both. `step` is the bytes
 * per pixel.
 */
function unfilter(
  line: Uint8Array,
  above: Uint8Array,
  { filter, step }: { readonly filter: number; readonly step: number },
): void {
  // The first pixel has no left neighbor.
  for (let i = 0; filter > 1 && i < Math.min(step, line.length); i++)
    line[i] = (line[i] as number) + ((above[i] as number) >> (filter === 3 ? 1 : 0));
  // Each filter has a loop of its own for speed: masks of photographs have millions of pixels.
  if (filter === 1) for (let i = step; i < line.length; i++) line[i] = (line[i] as number) + (line[i - step] as number);
  if (filter === 2) for (let i = step; i < line.length; i++) line[i] = (line[i] as number) + (above[i] as number);
  for (let i = step; filter === 3 && i < line.length; i++)
    line[i] = (line[i] as number) + (((line[i - step] as number) + (above[i] as number)) >> 1);
  for (let i = step; filter === 4 && i < line.length; i++)
    line[i] = (line[i] as number) + paeth(line[i - step] as number, above[i] as number, above[i - step] as number);
}

/** Paeth's predictor, which PNG's fourth filter uses. */
function paeth(left: number, up: number, corner: number): number {
  // Almost every pixel of a mask is inside a region.
  if (up === corner) return left;
  const guess = left + up - corner;
  const a = Math.abs(guess - left);
  const b = Math.abs(guess - up);
  const c = Math.abs(guess - corner);
  if (a <= b && a <= c) return left;
  return b <= c ? up : corner;
}

/** Returns a pixel's value; 0 if it is transparent. */
function colorAt(line: Uint8Array, column: number, { depth, type, channels }: Header): number {
  if (depth < 8) {
    const bit = column * depth;
    return ((line[bit >> 3] as number) >> (8 - depth - (bit & 7))) & ((1 << depth) - 1);
  }
  const bytes = depth >> 3;
  const at = column * channels * bytes;
  const first = line[at] as number;
  if (alphaTypes.has(type) && line[at + (channels - 1) * bytes] === 0) return 0;
  if (channels > 2) return (first << 16) | ((line[at + bytes] as number) << 8) | (line[at + 2 * bytes] as number);
  return depth === 16 ? (first << 8) | (line[at + 1] as number) : first;
}

/** Returns a pixel's alpha, from 0 to 255. */
function alphaAt(line: Uint8Array, column: number, { depth, type, channels }: Header): number {
  const bytes = depth >> 3;
  return alphaTypes.has(type) ? (line[(column * channels + channels - 1) * bytes] as number) : 255;
}
