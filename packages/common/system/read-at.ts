// Reads or writes a part of an open file, of any size.

import { readSync, writeSync } from 'node:fs';

/** Most bytes that Node reads in one call. */
const readBytesMax = 2 ** 30;

/** Fills `bytes` from byte `begin` of the file on. Returns false where the file ends before they are full. */
export function readAt(descriptor: number, bytes: Uint8Array, begin: number): boolean {
  for (let done = 0; done < bytes.length; ) {
    const read = readSync(descriptor, bytes, done, Math.min(readBytesMax, bytes.length - done), begin + done);
    if (read === 0) return false;
    done += read;
  }
  return true;
}

/** Writes all of `bytes`, starting at byte `begin` of the file. */
export function writeAt(descriptor: number, bytes: Uint8Array, begin: number): void {
  for (let done = 0; done < bytes.length; ) {
    done += writeSync(descriptor, bytes, done, bytes.length - done, begin + done);
  }
}
