// Anonymous in-memory files (memfd_create) and their mappings (mmap), which let other processes read this process's
// data without a copy. Node exposes neither call, so both go through FFI. Linux frees such a file when the last process
// that has it open or mapped exits, even after a crash.

import { randomBytes } from 'node:crypto';
import { closeSync, ftruncateSync } from 'node:fs';
import { pageBytes } from '@thaw/common/system/instantiate.ts';
import { loadKoffi } from '@thaw/engine/load-koffi.ts';

export interface MemoryFile {
  readonly descriptor: number;
  /** 64 random bits that identify the file. */
  readonly name: bigint;
}

interface SystemCalls {
  memfd_create(name: string, flags: number): number;
  /** Maps a file to memory. Returns -1 where it fails. */
  mmap(
    at: Uint8Array,
    bytes: number,
    access: number,
    flags: number,
    descriptor: number,
    position: number,
  ): number | bigint;
}

// Constants from Linux's <sys/mman.h>; they are the same on every architecture that Node supports.
const closeOnExec = 1;
const access = { read: 1, write: 2 } as const;
const flags = { shared: 0x01, private: 0x02, fixed: 0x10, anonymous: 0x20 } as const;

let cachedSystemCalls: SystemCalls | null | undefined;

/**
 * Loads the system calls ahead of their use, because it takes 20 ms. Returns false where this system has no memory
 * files.
 */
export function loadMemoryFiles(): boolean {
  return systemCalls() !== null;
}

function systemCalls(): SystemCalls | null {
  if (cachedSystemCalls === undefined) cachedSystemCalls = process.platform === 'linux' ? loadSystemCalls() : null;
  return cachedSystemCalls;
}

function loadSystemCalls(): SystemCalls | null {
  try {
    const koffi = loadKoffi();
    const library = koffi.load(null);
    return {
      memfd_create: library.func('int memfd_create(const char *name, unsigned int flags)'),
      mmap: library.func(
        'intptr_t mmap(void *at, size_t bytes, int access, int flags, int descriptor, int64_t position)',
      ),
    };
  } catch {
    return null; // a system that koffi is not built for, or a C library without the call
  }
}

/** Creates a zero-filled file, which uses memory only once written. Returns null if the system cannot create one. */
export function createMemoryFile(bytes: number): MemoryFile | null {
  const name = randomBytes(8).readBigUInt64LE();
  const descriptor = systemCalls()?.memfd_create(fileName(name), closeOnExec) ?? -1;
  if (descriptor < 0) return null;
  try {
    ftruncateSync(descriptor, bytes);
    return { descriptor, name };
  } catch {
    closeSync(descriptor);
    return null;
  }
}

/** Rounds bytes up to whole pages, the unit of memory files and their mappings. */
export function wholePages(bytes: number): number {
  return Math.ceil(bytes / pageBytes) * pageBytes;
}

function fileName(name: bigint): string {
  return `thaw-${name.toString(16).padStart(16, '0')}`;
}

/** The target of the file's symlink in /proc. */
export function linkOf({ name }: Pick<MemoryFile, 'name'>): string {
  return `/memfd:${fileName(name)} (deleted)`;
}

/**
 * Maps the file at `position` over `bytes`, discarding their content. Both must be aligned to pageBytes. Accessing
 * memory beyond the end of the file kills the process. Throws if mmap fails.
 */
export function mapFileAt(bytes: Uint8Array, descriptor: number, position: number, isWritable: boolean): void {
  map(bytes, isWritable ? access.read | access.write : access.read, flags.shared, { descriptor, position });
}

/** Replaces the file mapping with private, zeroed memory. */
export function unmapFile(bytes: Uint8Array): void {
  map(bytes, access.read | access.write, flags.private | flags.anonymous, { descriptor: -1, position: 0 });
}

function map(
  bytes: Uint8Array,
  protection: number,
  kind: number,
  from: { descriptor: number; position: number },
): void {
  const found = systemCalls()?.mmap(
    bytes,
    bytes.length,
    protection,
    kind | flags.fixed,
    from.descriptor,
    from.position,
  );
  if (found === undefined || Number(found) === -1) {
    throw new Error(`mmap failed for ${bytes.length} bytes of file ${from.descriptor} at offset ${from.position}`);
  }
}
