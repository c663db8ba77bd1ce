// Memory-maps a file, so an engine can use weights without copying them. All processes on a machine share the pages,
// and the operating system can evict and reload them.

import { fstatSync } from 'node:fs';
import { getSystemErrorName } from 'node:util';
import { loadKoffi } from './load-koffi.ts';

/** PROT_READ and MAP_SHARED from Linux's <sys/mman.h>. */
const [forReading, shared] = [1, 1];

/**
 * Maps an open file read-only for the lifetime of the process. Throws if koffi does not support the system or mmap
 * fails.
 */
export function mappedBytes(descriptor: number): Uint8Array {
  const koffi = loadKoffi();
  const mmap = koffi.load(null).func('mmap', 'intptr_t', ['void *', 'size_t', 'int', 'int', 'int', 'int64_t']);
  const { size } = fstatSync(descriptor);
  const address = BigInt(mmap(null, size, forReading, shared, descriptor, 0));
  if (address === -1n) throw new Error(`mmap failed with ${getSystemErrorName(-koffi.errno())}`);
  return new Uint8Array(koffi.view(address, size));
}
