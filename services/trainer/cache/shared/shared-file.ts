// A shared cache file: an immutable pack that is written at once and named by a digest of its content. Readers load its
// indices first, then only the rows they need. Files are never appended to, because network file systems expose growing
// files late and incompletely.

import { createHash } from 'node:crypto';
import { packEnding } from '@thaw/common/data/feature-files.ts';
import {
  indexPack,
  type PackedRow,
  type PackLocation,
  packBlock,
  packBlockBytes,
  packHeader,
  packHeaderBytes,
  packIndexBytes,
  packRowsIn,
  type ReadBytes,
} from '../disk/pack-file.ts';
import type { Level } from '../level.ts';
import { sampleKeyBytes } from '../sample-key.ts';

/** Bytes per row that are hashed into the file name: the sample key and the checksum. */
const hashedBytesPerRow = sampleKeyBytes + 16;
/** Rows in a block. A block's index is read at once, however many rows it has. */
const blockRows = 1024;

/** The locations of a file's rows, by sample key. */
export type RowsOfFile = ReadonlyMap<string, PackLocation>;

export interface SharedFile {
  readonly name: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The byte offset and checksum of each row, by sample key. */
  readonly locations: RowsOfFile;
}

export function sharedFile(level: Level, rows: readonly PackedRow[]): SharedFile {
  const locations = new Map<string, PackLocation>();
  const blocks = Array.from({ length: Math.ceil(rows.length / blockRows) }, (_, i) =>
    rows.slice(i * blockRows, (i + 1) * blockRows),
  );
  const length = blocks.reduce((sum, block) => sum + packBlockBytes(block.length, level.rowBytes), packHeaderBytes);
  const bytes = new Uint8Array(length);
  bytes.set(packHeader({ levelKey: level.key, rowBytes: level.rowBytes }));
  let end = packHeaderBytes;
  for (const block of blocks) {
    const { index, locations: blockLocations } = packBlock(end, block);
    bytes.set(index, end);
    for (const { sample, row } of block) bytes.set(row, blockLocations.get(sample)?.offset);
    for (const [sample, location] of blockLocations) locations.set(sample, location);
    end += packBlockBytes(block.length, level.rowBytes);
  }
  return { name: fileName(level, locations), bytes, locations };
}

/** Reads a file's index. Throws if the content does not match the digest in the file name. */
export function indexSharedFile(level: Level, file: { name: string; bytes: number; read: ReadBytes }): RowsOfFile {
  const kind = { levelKey: level.key, rowBytes: level.rowBytes };
  const { locations, damage } = indexPack(file.read, { from: 0, to: file.bytes }, kind);
  if (damage !== null) throw new Error(damage);
  if (file.name !== fileName(level, locations))
    throw new Error('the content does not match the digest in the file name');
  return locations;
}

export interface ByteRange {
  readonly from: number;
  /** The byte after the last one. */
  readonly to: number;
}

/** Returns exactly the byte ranges that indexSharedFile() reads from an intact file. */
export function indicesOf({ rowBytes }: Level, fileBytes: number): ByteRange[] {
  const ranges: ByteRange[] = [];
  let from = 0;
  for (let start = packHeaderBytes; start < fileBytes; ) {
    const rows = Math.min(blockRows, packRowsIn(fileBytes - start, rowBytes));
    if (rows === 0) break;
    ranges.push({ from, to: start + packIndexBytes(rows) });
    start += packBlockBytes(rows, rowBytes);
    from = start;
  }
  return ranges;
}

/** Derives the file name from a digest of the sample keys and row checksums. */
function fileName({ key, rowBytes }: Level, locations: RowsOfFile): string {
  const hashed = Buffer.alloc(locations.size * hashedBytesPerRow);
  let at = 0;
  for (const [sample, { checksum }] of locations) {
    hashed.write(sample, at, 'hex');
    checksum.copy(hashed, at + sampleKeyBytes);
    at += hashedBytesPerRow;
  }
  const digest = createHash('sha256')
    .update(packHeader({ levelKey: key, rowBytes }))
    .update(hashed)
    .digest('hex');
  return `${digest}${packEnding}`;
}
