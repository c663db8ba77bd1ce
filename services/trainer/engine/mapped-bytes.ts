// Maps a file to memory, so that an engine computes with weights where they lie. All processes of a machine share such
// pages, and the system may drop them and read them again.

import { fstatSync } from 'node:fs';
import { createRequire } from 'node:module';
import { getSystemErrorName } from 'node:util';

/** PROT_READ and MAP_SHARED, as <sys/mman.h> of Linux has them. */
const [forReading, shared] = [1, 1];

/**
 * The bytes of an open file for as long as the process lives, to be read only. Throws where koffi is not built for the
 * system, or the system does not map the file.
 */
export function mappedBytes(descriptor: number): Uint8Array {
  const koffi = createRequire(import.meta.url)('koffi') as typeof import('koffi');
  const mmap = koffi.load(null).func('mmap', 'intptr_t', ['void *', 'size_t', 'int', 'int', 'int', 'int64_t']);
  const { size } = fstatSync(descriptor);
  const address = BigInt(mmap(null, size, forReading, shared, descriptor, 0));
  if (address === -1n) throw new Error(`mmap answers ${getSystemErrorName(-koffi.errno())}`);
  return new Uint8Array(koffi.view(address, size));
}
