// Shared cache files in an S3 bucket. This module chooses the byte ranges; the comms thread does the I/O.

import { isPackRow } from '../disk/pack-file.ts';
import type { Level } from '../level.ts';
import { type ByteRange, indexSharedFile, indicesOf } from './shared-file.ts';
import type { SharedFiles, WantedRow } from './shared-files.ts';

/** The files in one folder of a bucket, which has a folder for each level. */
export interface BucketFiles {
  list(level: string): Promise<readonly { readonly name: string; readonly bytes: number }[]>;
  /** Reads ranges of a file, in their order. */
  read(level: string, name: string, ranges: readonly ByteRange[]): Promise<readonly Uint8Array[]>;
  /** Writes a file. The bytes are moved to the comms thread, not copied. */
  write(level: string, name: string, bytes: Uint8Array<ArrayBuffer>): Promise<void>;
}

/** Ranges with a gap of at most this many bytes are merged, because reading the gap is cheaper than a request. */
const gapMax = 64 * 1024;
const rangeBytesMax = 8 * 2 ** 20;

export function sharedBucket(displayName: string, files: BucketFiles): SharedFiles {
  const bytesOf = new Map<string, number>();
  return {
    displayName,
    async names({ key }) {
      const found = await files.list(key);
      for (const { name, bytes } of found) bytesOf.set(`${key}/${name}`, bytes);
      return found.map(({ name }) => name);
    },
    async index(level, name) {
      const bytes = bytesOf.get(`${level.key}/${name}`) ?? 0;
      const ranges = indicesOf(level, bytes);
      const pieces = await files.read(level.key, name, ranges);
      return indexSharedFile(level, { name, bytes, read: (from, length) => partOf(ranges, pieces, from, length) });
    },
    async read(level, name, rows) {
      const ranges = rangesOf(level, rows);
      const pieces = await files.read(level.key, name, ranges);
      return rows.map(({ sample, location }) => {
        const row = partOf(ranges, pieces, location.offset, level.rowBytes);
        return row && isPackRow(row, sample, location) ? row : null;
      });
    },
    write: ({ key }, { name, bytes }) => files.write(key, name, bytes),
    close: () => {},
  };
}

function rangesOf({ rowBytes }: Level, rows: readonly WantedRow[]): ByteRange[] {
  const ranges: { from: number; to: number }[] = [];
  for (const from of rows.map(({ location }) => location.offset).sort((a, b) => a - b)) {
    const last = ranges.at(-1);
    const to = from + rowBytes;
    if (last && from - last.to <= gapMax && to - last.from <= rangeBytesMax) last.to = to;
    else ranges.push({ from, to });
  }
  return ranges;
}

/** Returns a byte range from the downloaded pieces, or null if no piece contains it. */
function partOf(
  ranges: readonly ByteRange[],
  pieces: readonly Uint8Array[],
  from: number,
  length: number,
): Buffer | null {
  const i = ranges.findIndex((range) => range.from <= from && from + length <= range.to);
  const [range, piece] = [ranges[i], pieces[i]];
  if (!range || !piece || piece.length !== range.to - range.from) return null;
  return Buffer.from(piece.buffer, piece.byteOffset + from - range.from, length);
}
