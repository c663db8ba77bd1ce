// Computes the digests of a dataset's files. As in git's index, a file with an unchanged stamp is not read again, so
// only the first command reads every byte of a large dataset. Trainers verify each file that they open against its
// digest.

import { utimes } from 'node:fs/promises';
import path from 'node:path';
import { type Column, DigestColumn, eachOf } from '@thaw/common/data/columns.ts';
import { digestOf } from '@thaw/common/data/digest.ts';
import { readDigestCache, writeDigestCache } from './digest-index.ts';
import { type ByteRangeAt, type FileBatch, openReaders } from './file-readers.ts';
import { digestBytes, type ReadFiles, stampFields, stampLength } from './file-stamps.ts';

/** Cache subfolder with one digest file per dataset. */
export const digestFolder = 'digests';

/**
 * Minimum age of a file before its digest is cached. A file system may give two changes within this interval the same
 * timestamp.
 */
export const settledMilliseconds = 2000;

export interface FileDigest {
  readonly bytes: number;
  /** The digest in hexadecimal. */
  readonly sha256: string;
}

export interface DigestOptions {
  /** Path of the dataset's folder or table, used as the cache key. */
  readonly source: string;
  readonly cacheDirectory: string;
  /** Whether to write digests to the cache. Default: true. */
  readonly keepsDigests?: boolean | undefined;
  /** Offset and length of each sample, if samples are byte ranges of the files. */
  readonly pieceAt?: ByteRangeAt | undefined;
  /** Current time in milliseconds since 1970. */
  readonly now: number;
}

/** File sizes and digests, accessible per file or as separate columns. */
export class FileDigestColumn implements Column<FileDigest> {
  readonly bytes: Float64Array;
  readonly digests: DigestColumn;

  constructor(bytes: Float64Array, digests: Uint8Array) {
    this.bytes = bytes;
    this.digests = new DigestColumn(digests, 2 * digestBytes);
  }

  get length(): number {
    return this.bytes.length;
  }

  at(index: number): FileDigest | undefined {
    const sha256 = this.digests.at(index);
    return sha256 === undefined ? undefined : { bytes: this.bytes[index] as number, sha256 };
  }

  [Symbol.iterator](): Iterator<FileDigest> {
    return eachOf(this);
  }
}

/** Metadata of files that were not read because they are too large or remote. */
export interface StampedFiles {
  /** File sizes; NaN if unknown. */
  readonly bytes: Float64Array;
  /** A 32-digit stamp per file, derived from its size and modification time or from the server's metadata. */
  readonly stamps: DigestColumn;
  /** True if the stamps come from a server and so are the same on every machine. Local modification times are not. */
  readonly isFromServer: boolean;
  /** Maps the index of each sample that a bucket's listing shows to have copies to a key that they share. */
  readonly copies?: ReadonlyMap<number, string>;
}

type Files = Pick<Column<string>, 'length' | 'at'>;

/** Returns the digests of the files, in order. Throws SourceNotFound. */
export async function digestFiles(files: Files, options: DigestOptions): Promise<FileDigestColumn> {
  return (await digestUpTo(Number.POSITIVE_INFINITY, files, options)) as FileDigestColumn;
}

/** Returns the digests of the files, or only their stamps if the total size exceeds `bytesMax`. */
export async function digestUpTo(
  bytesMax: number,
  files: Files,
  { source, cacheDirectory, keepsDigests, pieceAt, now }: DigestOptions,
): Promise<FileDigestColumn | StampedFiles> {
  const cacheFile = path.join(cacheDirectory, digestFolder, `${path.basename(source)}-${digestOf(source).slice(-12)}`);
  const { length } = files;
  const found: ReadFiles = {
    stamps: new Float64Array(length * stampLength),
    digests: new Uint8Array(length * digestBytes),
  };
  const fileAt = (index: number): string => files.at(index) as string;
  const readers = openReaders(length);
  try {
    await readers.each({ length, fileAt, pieceAt, digests: false }, ({ start, stamps }) =>
      found.stamps.set(stamps, start * stampLength),
    );
    const bytes = byteLengthsOf(found);
    if (bytes.reduce((sum, one) => sum + one, 0) > bytesMax)
      return { bytes, stamps: portableStamps(found), isFromServer: false };
    const cached = await readDigestCache(cacheFile);
    const unread = copyCachedDigests(found, cached);
    const unsettled = new Set<number>();
    const unreadFiles = {
      length: unread.length,
      fileAt: (i: number) => fileAt(unread[i] as number),
      pieceAt: pieceAt && ((i: number) => pieceAt(unread[i] as number)),
    };
    await readers.each({ ...unreadFiles, digests: true }, (part) => storeBatch(found, part, { unread, unsettled }));
    if (keepsDigests !== false) await cacheDigests(cacheFile, found, { unread, unsettled, now, cached: cached.length });
  } finally {
    await readers.close();
  }
  return new FileDigestColumn(byteLengthsOf(found), found.digests);
}

function byteLengthsOf({ stamps }: ReadFiles): Float64Array {
  return Float64Array.from(
    { length: stamps.length / stampLength },
    (_, i) => stamps[i * stampLength + stampFields.bytes] ?? 0,
  );
}

/**
 * Reduces stamps to size and modification time, so that a copy with preserved timestamps has the same stamp at any
 * path.
 */
function portableStamps({ stamps }: ReadFiles): DigestColumn {
  const sizesAndTimes = stamps.filter(
    (_, i) => i % stampLength === stampFields.bytes || i % stampLength === stampFields.modified,
  );
  return new DigestColumn(new Uint8Array(sizesAndTimes.buffer), 2 * 2 * Float64Array.BYTES_PER_ELEMENT);
}

/** Copies the cached digests, and returns the indices of the files that must be read. */
function copyCachedDigests(
  { stamps, digests }: ReadFiles,
  cached: { find(stamp: Float64Array): Uint8Array | null },
): Uint32Array {
  const unread: number[] = [];
  for (let index = 0; index * stampLength < stamps.length; index++) {
    const known = cached.find(stamps.subarray(index * stampLength, (index + 1) * stampLength));
    if (known) digests.set(known, index * digestBytes);
    else unread.push(index);
  }
  return Uint32Array.from(unread);
}

interface ReadState {
  /** Indices of the files that have no cached digest. */
  readonly unread: Uint32Array;
  /** Indices of files that changed while they were being read. */
  readonly unsettled: Set<number>;
}

function storeBatch(found: ReadFiles, { start, stamps, digests }: FileBatch, { unread, unsettled }: ReadState): void {
  for (let i = 0; i * stampLength < stamps.length; i++) {
    const index = unread[start + i] as number;
    const stamp = stamps.subarray(i * stampLength, (i + 1) * stampLength);
    if (stamp.some((value, k) => value !== found.stamps[index * stampLength + k])) unsettled.add(index);
    found.stamps.set(stamp, index * stampLength);
    found.digests.set(digests.subarray(i * digestBytes, (i + 1) * digestBytes), index * digestBytes);
  }
}

interface CacheState extends ReadState {
  readonly now: number;
  /** Number of digests already in the cache. */
  readonly cached: number;
}

/** Caches the digests. Write errors are ignored: they only make the next command slower. */
async function cacheDigests(
  cacheFile: string,
  { stamps, digests }: ReadFiles,
  { unread, unsettled, now, cached }: CacheState,
): Promise<void> {
  const isSettled = (index: number): boolean => {
    const [modified = 0, changed = 0] = stamps.subarray(index * stampLength + stampFields.modified);
    return now - Math.max(modified, changed) > settledMilliseconds && !unsettled.has(index);
  };
  if (unread.every((index) => !isSettled(index)) && cached > 0) {
    await utimes(cacheFile, now / 1000, now / 1000).catch(() => undefined);
    return;
  }
  const settled = Uint32Array.from({ length: digests.length / digestBytes }, (_, index) => index).filter(isSettled);
  if (settled.length === 0) return;
  const cachedStamps = new Float64Array(settled.length * stampLength);
  const cachedDigests = new Uint8Array(settled.length * digestBytes);
  for (const [i, index] of settled.entries()) {
    cachedStamps.set(stamps.subarray(index * stampLength, (index + 1) * stampLength), i * stampLength);
    cachedDigests.set(digests.subarray(index * digestBytes, (index + 1) * digestBytes), i * digestBytes);
  }
  await writeDigestCache(cacheFile, cachedStamps, cachedDigests).catch(() => undefined);
}
