// Reads files and their stamps synchronously: for a million small files, event loop overhead would exceed the I/O time.
// This code runs in worker threads, or while the main thread is otherwise idle.

import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import { isFrameFolder, readFramesSync, statSampleSync } from '@thaw/common/data/frames/frame-folder.ts';
import { sampleBytesMax } from '@thaw/common/data/sample-file.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { textKey } from '@thaw/common/text/text-key.ts';

/**
 * Number of values in a file stamp: metadata that changes with the file's content and does not depend on the device
 * number. The path is included because some file systems reuse inode numbers.
 */
export const stampLength = 5;
export const stampFields = { path: 0, inode: 1, bytes: 2, modified: 3, changed: 4 } as const;

export const digestBytes = 32;

export interface ReadRequest {
  readonly files: readonly string[];
  /** Offset and length of each sample, interleaved, if samples are byte ranges of the files. */
  readonly pieces?: Float64Array | undefined;
  /** Whether to read the files and compute digests; otherwise only their attributes are read. */
  readonly digests: boolean;
}

export interface ReadFiles {
  /** Stamps of shape [files, stampLength]. A file that is read is stamped after reading. */
  readonly stamps: Float64Array;
  /** Digests of shape [files, digestBytes]; empty if only stamps were requested. */
  readonly digests: Uint8Array;
}

const bufferBytes = 1024 * 1024;

/** Reads the files. Throws SourceNotFound. */
export function readFiles({ files, pieces, digests: isRead }: ReadRequest): ReadFiles {
  const fileStamps = new Float64Array(files.length * stampLength);
  const digests = new Uint8Array(isRead ? files.length * digestBytes : 0);
  const buffer = Buffer.allocUnsafe(isRead ? bufferBytes : 0);
  for (const [i, file] of files.entries()) {
    const piece = pieces && { start: pieces[2 * i] as number, bytes: pieces[2 * i + 1] as number };
    const digest = digests.subarray(i * digestBytes, (i + 1) * digestBytes);
    try {
      const bytes = isRead ? digestInto(digest, { file, piece, buffer }) : null;
      fileStamps.set(stampOf(file, piece, bytes), i * stampLength);
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : cause;
      throw new ThawError('SourceNotFound', `the sample ${file} cannot be read: ${reason}`, { cause });
    }
  }
  return { stamps: fileStamps, digests };
}

/** A byte range of a file. */
interface ByteRange {
  readonly start: number;
  readonly bytes: number;
}

/**
 * Returns the stamp of a file or byte range. `read` is the number of bytes read, which may differ from the current
 * size.
 */
function stampOf(file: string, piece: ByteRange | undefined, read: number | null): number[] {
  const { ino, size, mtimeMs, ctimeMs } = statSampleSync(file);
  const name = piece ? `${file}:${piece.start}` : file;
  return [textKey(name), ino, read ?? piece?.bytes ?? size, mtimeMs, ctimeMs];
}

interface DigestInput {
  readonly file: string;
  readonly piece: ByteRange | undefined;
  readonly buffer: Buffer;
}

/** Writes the digest of a file or byte range into `target`, and returns the number of bytes read. */
function digestInto(target: Uint8Array, { file, piece, buffer }: DigestInput): number {
  if (isFrameFolder(file)) return digestFramesInto(target, file);
  const { start, bytes: bytesMax } = piece ?? { start: 0, bytes: Number.POSITIVE_INFINITY };
  const hash = createHash('sha256');
  const handle = openSync(file, 'r');
  let bytes = 0;
  try {
    for (let read = buffer.length; read > 0; ) {
      read = readSync(handle, buffer, 0, Math.min(buffer.length, bytesMax - bytes), start + bytes);
      hash.update(buffer.subarray(0, read));
      bytes += read;
    }
  } finally {
    closeSync(handle);
  }
  target.set(hash.digest());
  return bytes;
}

/** Hashes a folder of frames and returns its size. One that is too large is not read, and trainers skip it. */
function digestFramesInto(target: Uint8Array, folder: string): number {
  const { size, frames = [] } = statSampleSync(folder);
  const content = size > sampleBytesMax ? String(size) : readFramesSync(frames);
  target.set(createHash('sha256').update(content).digest());
  return size;
}
