// The pack file format. A pack holds cached rows of one level, is written at once and never changes:
//   index = 16 bytes check, 16 bytes machine (see PackOrigin), the 16-byte key of each sample, float32 seconds
//   rows  = for each sample, its row and a CRC-32 of key and row
// Numbers are little-endian. A pack's name is BYTES-DIGEST.pack. The size gives the number of rows, and the digest covers
// the format version, the level, the origin and the keys. Whoever reads a torn, foreign or corrupt file detects that.

import { createHash, randomBytes } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { canonicalJson } from '../data/digest.ts';
import type { TimeRange } from '../data/manifest.ts';

/** One cached representation of samples, such as their features at one boundary of a model. */
export interface PackLevel {
  /** Hex sha256 of everything besides the sample that determines a row: weights, topology, preprocessing, engine. */
  readonly key: string;
  /** Display name: the boundary's layers, or `pixels`. */
  readonly name: string;
  readonly rowBytes: number;
}

/** Identifies the process that computed a pack's rows. Each field has 32 hex digits. */
export interface PackOrigin {
  /** The result of the determinism check. */
  readonly check: string;
  /** The machine and the build of Thaw. */
  readonly machine: string;
}

/** An origin that equals no other, for a writer without a determinism check. */
export function uniqueOrigin(): PackOrigin {
  return { check: randomBytes(16).toString('hex'), machine: randomBytes(16).toString('hex') };
}

export interface PackIndex {
  readonly origin: PackOrigin;
  /** The key of each row's sample, in 32 hex digits. */
  readonly samples: readonly string[];
  /** The time that one row took to compute, from which readers estimate their savings; 0 if unknown. */
  readonly rowSeconds: number;
}

export interface Pack {
  readonly name: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

export interface PackRange {
  /** The pack's name. */
  readonly name: string;
  readonly offset: number;
  readonly bytes: number;
}

export const sampleKeyBytes = 16;
export const packRowsMax = 4096;

const packVersion = 2;
const secondsBytes = 4;
/** The size of an index without keys. */
const fixedBytes = 2 * sampleKeyBytes + secondsBytes;
const checksumBytes = 4;

/** The key of an unaugmented sample, and of its compact copy. `content` identifies its bytes, as listed in manifests. */
export function plainSampleKey(content: string, timeRange?: TimeRange): string {
  return sampleKeyOf([content, null, ...(timeRange ? [timeRange] : [])]);
}

export function sampleKeyOf(facts: readonly unknown[]): string {
  return createHash('sha256').update(canonicalJson(facts)).digest().toString('hex', 0, sampleKeyBytes);
}

/** Encodes rows, which are keyed by their samples' keys. */
export function encodePack(
  level: PackLevel,
  { origin, rowSeconds }: Omit<PackIndex, 'samples'>,
  rows: ReadonlyMap<string, Uint8Array>,
): Pack {
  const buffer = Buffer.allocUnsafeSlow(packBytes(level, rows.size));
  let offset = buffer.write([origin.check, origin.machine, ...rows.keys()].join(''), 'hex');
  offset = buffer.writeFloatLE(rowSeconds, offset);
  const name = nameOf(level, buffer.subarray(0, offset));
  for (const [sample, row] of rows) {
    buffer.set(row, offset);
    offset = buffer.writeUInt32LE(checksumOf(sample, row), offset + level.rowBytes);
  }
  return { name, bytes: new Uint8Array(buffer.buffer) };
}

export function packBytes({ rowBytes }: Pick<PackLevel, 'rowBytes'>, rows: number): number {
  return fixedBytes + rows * (sampleKeyBytes + rowBytes + checksumBytes);
}

export function isPackName(name: string): boolean {
  return /^\d{1,10}-[0-9a-f]{32}\.pack$/.test(name);
}

/** The size of a pack, according to its name. */
export function bytesOfPack(name: string): number {
  return Number.parseInt(name, 10);
}

export function indexRange({ rowBytes }: PackLevel, name: string): PackRange {
  const rows = Math.floor(Math.max(0, bytesOfPack(name) - fixedBytes) / (sampleKeyBytes + rowBytes + checksumBytes));
  return { name, offset: 0, bytes: fixedBytes + Math.min(rows, packRowsMax) * sampleKeyBytes };
}

/** Decodes the bytes of indexRange(). Returns null if they do not match the pack's name. */
export function decodeIndex(level: PackLevel, name: string, bytes: Uint8Array): PackIndex | null {
  if (nameOf(level, bytes) !== name) return null;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const [check = '', machine = '', ...samples] = Array.from(
    { length: (bytes.length - secondsBytes) / sampleKeyBytes },
    (_, i) => buffer.toString('hex', i * sampleKeyBytes, (i + 1) * sampleKeyBytes),
  );
  return { origin: { check, machine }, samples, rowSeconds: buffer.readFloatLE(bytes.length - secondsBytes) };
}

export function rowRange(level: PackLevel, name: string, row: number): PackRange {
  const bytes = level.rowBytes + checksumBytes;
  return { name, offset: indexRange(level, name).bytes + row * bytes, bytes };
}

/** Returns the row in the bytes of rowRange(), as a view of them, or null on a checksum mismatch. */
export function decodeRow(sample: string, bytes: Uint8Array): Uint8Array | null {
  const row = bytes.subarray(0, -checksumBytes);
  const stored = new DataView(bytes.buffer, bytes.byteOffset).getUint32(row.length, true);
  return stored === checksumOf(sample, row) ? row : null;
}

function checksumOf(sample: string, row: Uint8Array): number {
  return crc32(row, crc32(sample));
}

function nameOf(level: PackLevel, index: Uint8Array): string {
  const digest = createHash('sha256')
    .update(`${packVersion} ${level.key} ${level.rowBytes}`)
    .update(index.subarray(0, -secondsBytes));
  return `${packBytes(level, (index.length - fixedBytes) / sampleKeyBytes)}-${digest.digest('hex').slice(0, 32)}.pack`;
}
