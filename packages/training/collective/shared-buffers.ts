// The memory that the compute thread and the comms thread share while the collective is open. Vectors are in the
// kernels' WebAssembly memory as far as they fit. Parts and sums are also backed by a memory file, which other trainers
// on this machine read. A buffer passed between the threads is FREE, FILLING (owned by its writer) or SHARED
// (read-only), and is tagged with its generation and step. States change only through Atomics, and an invalid
// transition is a bug that stops the run.

import { closeSync } from 'node:fs';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { kernelMemory, pageBytes, type SharedKernelMemory } from '@thaw/common/system/instantiate.ts';
import { payloadBytesMax } from '@thaw/common/wire/frames/frame.ts';
import type { StepBuffers } from './core/step-record.ts';
import { pagesBytes } from './core/vector-kernels.ts';
import { windowBytes } from './machine-memory.ts';
import { createMemoryFile, type MemoryFile, mapFileAt, wholePages } from './memory-file.ts';

const states = { free: 0, filling: 1, shared: 2 } as const;
const stateNames = ['FREE', 'FILLING', 'SHARED'];

/**
 * The buffers passed between the threads in a step: gradients or broadcast data, then sums. States are double-buffered
 * by step parity.
 */
export const buffers = { given: 0, sums: 2 } as const;
const bufferCount = 4;
const wordsPerBuffer = 3;

/** Vector slots: two for parts, two for sums, then the gradients. */
const slots = { parts: 0, sums: 2, gradients: 4 } as const;
const elementBytes = 4;
/** Offset of the step labels, after the kernels' scratch pages. Windows for peers' chunks follow, then the vectors. */
const labelsAt = pagesBytes;
const windowsAt = labelsAt + pageBytes;
/** Maximum number of peer chunks mapped at once. Windows use only address space. */
const windowsMax = 512;
/** Bytes that WebAssembly can address, less a page: an address at the very end would be 0. */
const reachableBytesMax = 2 ** 32 - pageBytes;

export interface VectorSize {
  /** Elements of a vector. */
  readonly length: number;
  /** The number of shards: as many gradients as a member may ever compute. */
  readonly shards: number;
}

export interface SharedMemory extends VectorSize {
  readonly kernel: SharedKernelMemory;
  /** The last vectors, for which the kernels' memory has no room. */
  readonly overflow: readonly SharedArrayBuffer[];
  /** The state of each buffer: [buffer][state, generation, step]. */
  readonly words: SharedArrayBuffer;
  /**
   * The memory file from which peers read labels, parts and sums, in that order and page-aligned. Null if memory files
   * are unavailable.
   */
  readonly file: MemoryFile | null;
}

export interface AllocateOptions {
  /** Bytes that the kernels can address; tests set fewer. */
  readonly reachableBytes?: number;
  readonly createFile?: typeof createMemoryFile;
}

/** Closes a file when its memory is garbage-collected. */
const files = new FinalizationRegistry<number>((descriptor) => closeSync(descriptor));

/**
 * Allocates memory for an open collective. Reuses the vectors of `reuse` if their length matches and there are enough;
 * the state words are always new. Untouched pages cost nothing.
 */
export function allocate(
  { length, shards }: VectorSize,
  reuse: SharedMemory | null,
  { reachableBytes = reachableBytesMax, createFile = createMemoryFile }: AllocateOptions = {},
): SharedMemory {
  const words = new SharedArrayBuffer(bufferCount * wordsPerBuffer * 4);
  if (reuse?.length === length && reuse.shards >= shards) return { ...reuse, words };
  const bytes = vectorBytes(length);
  const count = slots.gradients + shards;
  const addressableVectors = Math.min(count, Math.floor((reachableBytes - vectorsAt(length)) / Math.max(1, bytes)));
  const file = bytes > reachableBytesMax ? null : createFile(pageBytes + slots.gradients * bytes);
  const overflow = Array.from({ length: count - addressableVectors }, (_, i) => {
    // Mappings must be page-aligned, which only WebAssembly memory guarantees.
    const isShared = file !== null && addressableVectors + i < slots.gradients;
    return isShared ? kernelMemory(bytes).buffer : new SharedArrayBuffer(bytes);
  });
  const kernel = kernelMemory(vectorsAt(length) + addressableVectors * bytes);
  const memory = { length, shards, kernel, overflow, words, file };
  if (file === null) return memory;
  files.register(kernel, file.descriptor);
  try {
    mapVectorsToFile(memory, file);
    return memory;
  } catch {
    return allocate({ length, shards }, null, { reachableBytes, createFile: () => null });
  }
}

function mapVectorsToFile(memory: SharedMemory, { descriptor }: MemoryFile): void {
  const { length, kernel } = memory;
  const bytes = vectorBytes(length);
  mapFileAt(new Uint8Array(kernel.buffer, labelsAt, pageBytes), descriptor, 0, true);
  for (let vector = 0; vector < slots.gradients && bytes > 0; vector++) {
    const [buffer, at] = memoryOfVector(memory, vector);
    mapFileAt(new Uint8Array(buffer, at, bytes), descriptor, positionOf(length, vector), true);
  }
}

function vectorBytes(length: number): number {
  return wholePages(length * elementBytes);
}

function vectorsAt(length: number): number {
  return windowsAt + windowsOf(length) * windowBytes();
}

/** The number of windows: enough for two steps of one peer's vector (or several slices), plus their labels. */
function windowsOf(length: number): number {
  return Math.min(windowsMax, 64 + 4 * Math.ceil(vectorBytes(length) / payloadBytesMax));
}

/** Where a vector begins in the file, in bytes. */
function positionOf(length: number, vector: number): number {
  return pageBytes + vector * vectorBytes(length);
}

/** Returns a vector's buffer, byte offset and length in elements. */
function memoryOfVector(
  { length, shards, kernel, overflow }: SharedMemory,
  vector: number,
): [SharedArrayBuffer, number, number] {
  const addressableVectors = slots.gradients + shards - overflow.length;
  const other = overflow[vector - addressableVectors];
  return other ? [other, 0, length] : [kernel.buffer, vectorsAt(length) + vector * vectorBytes(length), length];
}

/** The part of the memory in which the comms thread can map chunks that other members lend. */
export function windowsIn({ length, kernel }: SharedMemory): Uint8Array {
  return new Uint8Array(kernel.buffer, windowsAt, windowsOf(length) * windowBytes());
}

const parity = (step: number): 0 | 1 => ((step & 1) === 0 ? 0 : 1);

export function stepBuffers(memory: SharedMemory, step: number): StepBuffers {
  const vector = (slot: number): Int32Array => new Int32Array(...memoryOfVector(memory, slot + parity(step)));
  return { parts: vector(slots.parts), sums: vector(slots.sums) };
}

/** Where the step's parts or sums begin in the memory's file, in bytes. */
export function filePosition({ length }: SharedMemory, slot: 'parts' | 'sums', step: number): number {
  return positionOf(length, slots[slot] + parity(step));
}

/** Labels in the file identify the generation, stage and step of the parts and sums for each step parity. */
export const labels = { words: 3, position: (step: number): number => parity(step) * 16 } as const;

export function labelIn({ kernel }: SharedMemory, step: number): Int32Array {
  return new Int32Array(kernel.buffer, labelsAt + labels.position(step), labels.words);
}

/** The buffer of one gradient, for 0 <= `number` < `shards`. */
export function gradientVector(memory: SharedMemory, number: number): Float32Array {
  invariant(number < memory.shards, `gradient ${number} of at most ${memory.shards}`);
  return new Float32Array(...memoryOfVector(memory, slots.gradients + number));
}

export function isSameVector(one: Float32Array, other: Float32Array): boolean {
  return one.buffer === other.buffer && one.byteOffset === other.byteOffset;
}

/**
 * Returns the indices of the vectors that hold the gradients. A gradient stored elsewhere is copied to a free vector.
 */
export function vectorsWith(memory: SharedMemory, gradients: readonly Float32Array[]): number[] {
  const vectors = Array.from({ length: memory.shards }, (_, number) => gradientVector(memory, number));
  const found = gradients.map((gradient) => vectors.findIndex((vector) => isSameVector(vector, gradient)));
  const free = [...vectors.keys()].filter((number) => !found.includes(number));
  return found.map((number, i) => {
    if (number >= 0) return number;
    const next = free.shift() as number;
    vectors[next]?.set(gradients[i] as Float32Array);
    return next;
  });
}

/** The buffer for a broadcast sender's data. */
export function wordVector(memory: SharedMemory): Int32Array {
  const { buffer, byteOffset, length } = gradientVector(memory, 0);
  return new Int32Array(buffer, byteOffset, length);
}

/** The state transitions of the buffers; a step uses the buffer of its parity. */
export function bufferWords(memory: SharedMemory, generation: number) {
  const words = new Int32Array(memory.words);
  const at = (buffer: number, step: number): number => (buffer + parity(step)) * wordsPerBuffer;
  const move = (buffer: number, step: number, change: { from: number; to: number }): void => {
    const found = Atomics.compareExchange(words, at(buffer, step), change.from, change.to);
    invariant(
      found === change.from,
      `buffer ${buffer} of step ${step} is ${stateNames[found]}, last used in generation ` +
        `${Atomics.load(words, at(buffer, step) + 1)}, step ${Atomics.load(words, at(buffer, step) + 2)}; ` +
        `it has to be ${stateNames[change.from]}`,
    );
  };
  return {
    /** Takes a free buffer to write it: FREE → FILLING. */
    fill(buffer: number, step: number): void {
      move(buffer, step, { from: states.free, to: states.filling });
      Atomics.store(words, at(buffer, step) + 1, generation);
      Atomics.store(words, at(buffer, step) + 2, step);
    },
    /** Gives a written buffer to the other thread: FILLING → SHARED. */
    share: (buffer: number, step: number): void => move(buffer, step, { from: states.filling, to: states.shared }),
    /** Gives a buffer back that was read: SHARED → FREE. One that was never used stays FREE. */
    free(buffer: number, step: number): void {
      if (Atomics.load(words, at(buffer, step)) === states.free) return;
      move(buffer, step, { from: states.shared, to: states.free });
    },
  };
}

export type BufferWords = ReturnType<typeof bufferWords>;
