// Random access to a file or archive entry without loading all of it into memory.

import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export interface Bytes {
  readonly length: number;
  /** Fills `into` from `position` and returns the number of bytes read. */
  read(into: Uint8Array, position: number): number;
}

export interface OpenFile extends Bytes {
  readonly descriptor: number;
  /** Returns a view from `start`, shorter than `length` if the file ends earlier. */
  part(start: number, length: number): Bytes;
  close(): void;
}

/** Opens a file; `asWritten` is the path as the user wrote it. Throws SourceNotFound. */
export function openBytes(file: string, asWritten: string): OpenFile {
  const descriptor = opened(file, asWritten);
  const length = fstatSync(descriptor).size;
  const part = (start: number, partLength: number): Bytes => ({
    length: Math.max(0, Math.min(partLength, length - start)),
    read(into, position) {
      const wanted = Math.max(0, Math.min(into.length, partLength - position));
      return readSync(descriptor, into, 0, wanted, start + position);
    },
  });
  return { ...part(0, length), descriptor, part, close: () => closeSync(descriptor) };
}

function opened(file: string, asWritten: string): number {
  try {
    // O_NONBLOCK: opening a pipe must not wait for its other end.
    const descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
    if (fstatSync(descriptor).isFile()) return descriptor;
    closeSync(descriptor);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const found = code === 'ENOENT' ? 'does not exist' : `cannot be read: ${message}`;
    throw new ThawError('SourceNotFound', `spec.model.source: file:${asWritten} ${found} (resolved to ${file})`, {
      cause,
    });
  }
  throw new ThawError('SourceNotFound', `spec.model.source: file:${asWritten} is not a file (resolved to ${file})`);
}

/** Wraps an in-memory buffer as Bytes. */
export function bytesInMemory(bytes: Uint8Array): Bytes {
  return {
    length: bytes.length,
    read(into, position) {
      const run = bytes.subarray(position, position + into.length);
      into.set(run);
      return run.length;
    },
  };
}
