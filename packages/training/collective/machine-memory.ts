// Reads the shared-memory files (memfd) of other trainers on this machine. Given a PID and a file descriptor, a trainer
// opens the file through /proc, which only permits processes that may already inspect the owner. Reads are zero-copy:
// pages are mapped into windows of this trainer's kernel memory, and stay mapped until the window is reused.

import { closeSync, fstatSync, openSync, readFileSync, readlinkSync } from 'node:fs';
import { digestOf } from '@thaw/common/data/digest.ts';
import { pageBytes } from '@thaw/common/system/instantiate.ts';
import { payloadBytesMax } from '@thaw/common/wire/frames/frame.ts';
import type { Loan } from '@thaw/common/wire/frames/loan.ts';
import { linkOf, loadMemoryFiles, mapFileAt, unmapFile, wholePages } from './memory-file.ts';

export interface MachineMemory {
  /** Identifies the machine: the same number for all trainers that can read each other's memory files; never 0. */
  readonly machine: bigint;
  /**
   * Creates a reader for peers' files. `region` is the page-aligned region to map them into, one window per chunk.
   * `chunkBytes` is the maximum size of a view; default payloadBytesMax.
   */
  open(region: Uint8Array, chunkBytes?: number): PeerMemory;
}

export interface PeerMemory {
  /**
   * Returns a view of `bytes` bytes at `position` in the file that `loan` identifies. The owner may still write to it,
   * and the view is valid until the next call. Throws if the process has exited, or the file is a different one or too
   * short.
   */
  view(loan: Loan, position: number, bytes: number): Int32Array;
  /** Unmaps and closes all files. */
  close(): void;
}

/** Size of a window that fits a chunk of `chunkBytes` at any offset within a page. */
export const windowBytes = (chunkBytes = payloadBytesMax): number => wholePages(chunkBytes) + pageBytes;

/** Access to the memory files of this machine; null where the system has none. */
export function machineMemory(): MachineMemory | null {
  const machine = loadMemoryFiles() ? thisMachine() : null;
  return machine === null ? null : { machine, open: peerMemory };
}

interface OpenFile {
  readonly descriptor: number;
  readonly bytes: number;
  /** Parts of the file that are mapped, by position. */
  readonly views: Map<number, Int32Array>;
}

/** What a window holds: a part of a file. */
interface MappedWindow {
  readonly file: OpenFile;
  readonly position: number;
}

function peerMemory(region: Uint8Array, chunkBytes?: number): PeerMemory {
  const bytesPerWindow = windowBytes(chunkBytes);
  const files = new Map<bigint, OpenFile>();
  const windows: MappedWindow[] = [];
  /** Windows are reused in FIFO order. */
  let next = 0;

  const mapWindow = (file: OpenFile, position: number, bytes: number): Int32Array => {
    if (position + bytes > file.bytes)
      throw new Error(`the file has ${file.bytes} bytes; expected ${position + bytes}`);
    const evicted = windows[next];
    evicted?.file.views.delete(evicted.position);
    windows[next] = { file, position };
    const window = region.subarray(next * bytesPerWindow, (next + 1) * bytesPerWindow);
    next = (next + 1) % Math.floor(region.length / bytesPerWindow);
    const pageOffset = position % pageBytes;
    mapFileAt(window.subarray(0, wholePages(pageOffset + bytes)), file.descriptor, position - pageOffset, false);
    return new Int32Array(window.buffer, window.byteOffset + pageOffset, bytes / 4);
  };
  return {
    view(loan, position, bytes) {
      const file = files.get(loan.name) ?? openFile(loan);
      files.set(loan.name, file);
      const known = file.views.get(position);
      if (known?.byteLength === bytes) return known;
      const view = mapWindow(file, position, bytes);
      file.views.set(position, view);
      return view;
    },
    close() {
      if (windows.length > 0) unmapFile(region);
      windows.length = 0;
      for (const { descriptor } of files.values()) closeSync(descriptor);
      files.clear();
    },
  };
}

function openFile(loan: Loan): OpenFile {
  const link = `/proc/${loan.pid}/fd/${loan.descriptor}`;
  // Check the link before opening it: the PID may belong to an unrelated process with an arbitrary file.
  const found = readlinkSync(link);
  if (found !== linkOf(loan)) throw new Error(`${link} is ${found}`);
  const descriptor = openSync(link, 'r');
  return { descriptor, bytes: fstatSync(descriptor).size, views: new Map() };
}

/**
 * Identifies this machine. Processes with the same boot ID, PID namespace, mount namespace and user can open each
 * other's memory files.
 */
function thisMachine(): bigint | null {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    const namespaces = ['pid', 'mnt'].map((namespace) => readlinkSync(`/proc/self/ns/${namespace}`));
    const digest = digestOf([boot, ...namespaces, process.getuid?.()].join(' '));
    return BigInt(`0x${digest.slice(-16)}`) | 1n;
  } catch {
    return null;
  }
}
