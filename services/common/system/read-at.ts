// Reads a part of an open file, of any size.

import { readSync } from 'node:fs';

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
