// The pack file format, which stores cached rows on disk. A single process appends to a pack, one block at a time:
//   pack   = magic "THAWROWS", u32 version, u32 rowBytes, 32 bytes level key, checksum of these
//   block  = magic "BLCK", u32 count, count x (sample key, checksum of key and row), checksum of these, count x row
// Numbers are little-endian; a checksum is the first 16 bytes of a sha256. A killed process may leave a partial block
// or zeros at the end; the preceding blocks remain valid. pack-folder.ts describes the folder layout.

import { createHash } from 'node:crypto';
import { readSync, writevSync } from 'node:fs';
import { writeAt } from '@thaw/common/system/read-at.ts';
import { sampleKeyBytes } from '../sample-key.ts';

const packVersion = 1;
const packMagic = 'THAWROWS';
const blockMagic = 'BLCK';
const checksumBytes = 16;
const levelKeyOffset = 16;
export const packHeaderBytes = 48 + checksumBytes;
const blockStartBytes = 8;
const entryBytes = sampleKeyBytes + checksumBytes;
const blockRowsMax = 4096;

export interface PackedRow {
  /** The sample's key, 32 hex digits. */
  readonly sample: string;
  readonly row: Uint8Array;
}

/** The location of a row in its pack. */
export interface PackLocation {
  readonly offset: number;
  readonly checksum: Buffer;
}

export interface PackKind {
  /** The level's key, 64 hex digits. */
  readonly levelKey: string;
  readonly rowBytes: number;
}

export function packHeader({ levelKey, rowBytes }: PackKind): Buffer {
  const header = Buffer.alloc(packHeaderBytes);
  header.write(packMagic, 0, 'latin1');
  header.writeUInt32LE(packVersion, 8);
  header.writeUInt32LE(rowBytes, 12);
  header.write(levelKey, levelKeyOffset, 'hex');
  checksum(header.subarray(0, 48)).copy(header, 48);
  return header;
}

export function packBlockBytes(rows: number, rowBytes: number): number {
  return blockStartBytes + rows * (entryBytes + rowBytes) + checksumBytes;
}

/** Bytes that come before a block's rows. */
export function packIndexBytes(rows: number): number {
  return packBlockBytes(rows, 0);
}

/** Maximum number of rows that fit in a block of `bytes` bytes. */
export function packRowsIn(bytes: number, rowBytes: number): number {
  return Math.max(0, Math.floor((bytes - packIndexBytes(0)) / (entryBytes + rowBytes)));
}

export interface PackBlock {
  readonly index: Buffer;
  /** Row locations by sample key. */
  readonly locations: ReadonlyMap<string, PackLocation>;
}

/** Builds the index of a block that starts at byte offset `start`. */
export function packBlock(start: number, rows: readonly PackedRow[]): PackBlock {
  const indexBytes = blockStartBytes + rows.length * entryBytes;
  const index = Buffer.alloc(indexBytes + checksumBytes);
  index.write(blockMagic, 0, 'latin1');
  index.writeUInt32LE(rows.length, 4);
  const locations = new Map<string, PackLocation>();
  let offset = start + index.length;
  for (const [i, { sample, row }] of rows.entries()) {
    const at = blockStartBytes + i * entryBytes;
    const sum = rowChecksum(sample, row);
    index.write(sample, at, 'hex');
    sum.copy(index, at + sampleKeyBytes);
    locations.set(sample, { offset, checksum: sum });
    offset += row.length;
  }
  checksum(index.subarray(0, indexBytes)).copy(index, indexBytes);
  return { index, locations };
}

/** Writes a block and returns the locations of its rows. */
export function writePackBlock(
  file: number,
  start: number,
  rows: readonly PackedRow[],
): ReadonlyMap<string, PackLocation> {
  const { index, locations } = packBlock(start, rows);
  // The index is written last, so a concurrent reader sees either no block or a complete one.
  const parts = rows.map(({ row }) => row);
  const written = writevSync(file, parts, start + index.length);
  if (written < parts.reduce((sum, { length }) => sum + length, 0))
    writeAt(file, Buffer.concat(parts).subarray(written), start + index.length + written);
  writeAt(file, index, start);
  return locations;
}

/** Reads bytes of a pack; null past its end. */
export type ReadBytes = (position: number, length: number) => Buffer | null;

export interface PackIndex {
  /** Row locations by sample key. */
  readonly locations: ReadonlyMap<string, PackLocation>;
  /** Byte offset of the first unread block. */
  readonly end: number;
  /** Describes the corruption at `end`; null if the pack is intact. */
  readonly damage: string | null;
  /** Whether the pack ends in a block that was never finished, or is being written. */
  readonly unfinished: boolean;
}

/** Reads the block indices (not the rows) in a byte range. `from` is 0 or the `end` of a previous result. */
export function indexPack(read: ReadBytes, range: { from: number; to: number }, kind: PackKind): PackIndex {
  const locations = new Map<string, PackLocation>();
  if (range.from >= range.to) return { locations, end: range.from, damage: null, unfinished: false };
  const header = read(0, packHeaderBytes);
  if (!header?.equals(packHeader(kind))) {
    return {
      locations,
      end: 0,
      damage: 'the header does not match this format version and cache level',
      unfinished: false,
    };
  }
  let start = Math.max(range.from, packHeaderBytes);
  while (start < range.to) {
    const blockHeader = read(start, blockStartBytes);
    const rows = blockHeader && blockIndex(read, start, blockHeader);
    const next = start + packBlockBytes(rows?.length ?? 0, kind.rowBytes);
    if (!rows || next > range.to) {
      const unfinished = blockHeader?.every((byte) => byte === 0) ?? true;
      return {
        locations,
        end: start,
        damage: `the block at byte ${start} is incomplete or corrupt`,
        unfinished,
      };
    }
    const first = next - rows.length * kind.rowBytes;
    for (const [i, { sample, sum }] of rows.entries()) {
      locations.set(sample, { offset: first + i * kind.rowBytes, checksum: sum });
    }
    start = next;
  }
  return { locations, end: start, damage: null, unfinished: false };
}

function blockIndex(read: ReadBytes, start: number, blockHeader: Buffer): { sample: string; sum: Buffer }[] | null {
  const count = blockHeader.readUInt32LE(4);
  if (blockHeader.toString('latin1', 0, 4) !== blockMagic || count < 1 || count > blockRowsMax) return null;
  const indexBytes = blockStartBytes + count * entryBytes;
  const index = read(start, indexBytes + checksumBytes);
  if (!index?.subarray(indexBytes).equals(checksum(index.subarray(0, indexBytes)))) return null;
  return Array.from({ length: count }, (_, i) => {
    const at = blockStartBytes + i * entryBytes;
    const sumAt = at + sampleKeyBytes;
    return { sample: index.toString('hex', at, sumAt), sum: index.subarray(sumAt, sumAt + checksumBytes) };
  });
}

/** Reads a row; returns null on a checksum mismatch. */
export function readPackRow(file: number, sample: string, location: PackLocation, rowBytes: number): Uint8Array | null {
  const row = bytesOfFile(file)(location.offset, rowBytes);
  return row && isPackRow(row, sample, location) ? row : null;
}

export function isPackRow(row: Uint8Array, sample: string, location: PackLocation): boolean {
  return rowChecksum(sample, row).equals(location.checksum);
}

export function bytesOfFile(file: number): ReadBytes {
  return (position, length) => {
    const bytes = Buffer.allocUnsafeSlow(length);
    for (let done = 0; done < length; ) {
      const read = readSync(file, bytes, done, length - done, position + done);
      if (read === 0) return null;
      done += read;
    }
    return bytes;
  };
}

function checksum(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest().subarray(0, checksumBytes);
}

function rowChecksum(sample: string, row: Uint8Array): Buffer {
  return createHash('sha256').update(sample, 'hex').update(row).digest().subarray(0, checksumBytes);
}
