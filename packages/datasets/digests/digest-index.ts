// Caches file digests by file stamp, in one file per dataset. The format is binary because parsing a million lines
// would take longer than calling stat on the files.

import { readFile } from 'node:fs/promises';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { digestBytes, stampLength } from './file-stamps.ts';

const header = Buffer.from('thaw digests 2\n');
const stampBytes = stampLength * Float64Array.BYTES_PER_ELEMENT;

export interface DigestCache {
  readonly length: number;
  /**
   * Returns the digest for a file stamp, or null. Lookups are fastest in the order in which the digests were stored.
   */
  find(stamp: Float64Array): Uint8Array | null;
}

/** Reads the cached digests. The cache is empty if the file is missing or has another version. */
export async function readDigestCache(file: string): Promise<DigestCache> {
  const bytes = await readFile(file).catch(() => header);
  const rest = bytes.subarray(header.length);
  const length = rest.length / (stampBytes + digestBytes);
  if (!bytes.subarray(0, header.length).equals(header) || !Number.isInteger(length)) return digestCache(noStamps, rest);
  // Copy the bytes, because a Float64Array must be 8-byte aligned.
  const stamps = new Float64Array(new Uint8Array(rest.subarray(0, length * stampBytes)).buffer);
  return digestCache(stamps, rest.subarray(length * stampBytes));
}

const noStamps = new Float64Array();

function digestCache(stamps: Float64Array, digests: Uint8Array): DigestCache {
  const length = stamps.length / stampLength;
  let next = 0;
  let byPath: Map<number, number> | null = null;
  const isAt = (index: number, stamp: Float64Array): boolean =>
    index < length && stamp.every((value, i) => stamps[index * stampLength + i] === value);
  return {
    length,
    find(stamp) {
      if (!isAt(next, stamp)) {
        byPath ??= new Map(Array.from({ length }, (_, index) => [stamps[index * stampLength] as number, index]));
        const index = byPath.get(stamp[0] as number) ?? length;
        if (!isAt(index, stamp)) return null;
        next = index;
      }
      next += 1;
      return digests.subarray((next - 1) * digestBytes, next * digestBytes);
    },
  };
}

export async function writeDigestCache(file: string, stamps: Float64Array, digests: Uint8Array): Promise<void> {
  const stampData = new Uint8Array(stamps.buffer as ArrayBuffer, stamps.byteOffset, stamps.byteLength);
  await writeFileAtomic(file, Buffer.concat([header, stampData, digests]), 'caching digests');
}
