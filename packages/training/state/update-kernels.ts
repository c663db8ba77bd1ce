// The WebAssembly optimizer kernels (update-kernels.wat) and their scratch block, through which a tensor is updated a
// few thousand elements at a time. An Adam update in plain JavaScript takes ten times as long.

import { instantiateKernels, type KernelMemory } from '@thaw/common/system/instantiate.ts';
import { updateKernelsBase64 } from './gen/update-kernels.ts';

/**
 * The compiled kernels; see update-kernels.wat and optimizers.ts for the formulas. `bytes` is the size of the values.
 */
interface Kernels extends KernelMemory {
  readGradient(bytes: number, lead: number, scale: number, weight: number): void;
  readFloats(bytes: number, lead: number, weight: number): void;
  addPenalties(bytes: number, l2: number, l2sp: number, penalty: number): number;
  addSquares(bytes: number, sum: number): number;
  clip(bytes: number, factor: number): void;
  largestMagnitude(from: number, to: number): number;
  sgd(bytes: number, rate: number, decay: number): void;
  momentum(bytes: number, momentum: number, nesterov: boolean, rate: number, decay: number): void;
  adam(bytes: number, beta1: number, beta2: number, share: number, epsilon: number, rate: number, decay: number): void;
  rmsprop(
    bytes: number,
    rho: number,
    share: number,
    epsilon: number,
    momentum: number,
    rate: number,
    decay: number,
  ): void;
}

export interface UpdateBlock {
  readonly kernels: Kernels;
  readonly value: Float32Array;
  /** The pretrained values that the L2-SP penalty pulls toward, or zeros. */
  readonly anchor: Float32Array;
  readonly slots: readonly [Float32Array, Float32Array];
  readonly gradient: Float64Array;
  /** Integer sums of the gradient, with room for the alignment offset of readSums(). */
  readonly sums: Int32Array;
}

export interface Range {
  readonly start: number;
  readonly end: number;
}

const blockElements = 4096;
const elementBytes = 4;

let loaded: UpdateBlock | null = null;

/** This thread's scratch block. Throws EngineUnavailable if the kernels cannot be compiled; see instantiateKernels. */
export function updateBlock(): UpdateBlock {
  if (loaded) return loaded;
  const kernels = instantiateKernels<Kernels>(updateKernelsBase64);
  const { buffer } = kernels.memory;
  const floats = (slot: number): Float32Array =>
    new Float32Array(buffer, slot * blockElements * elementBytes, blockElements);
  const gradient = new Float64Array(buffer, 4 * blockElements * elementBytes, blockElements);
  const sums = new Int32Array(buffer, 6 * blockElements * elementBytes, blockElements + 2);
  loaded = { kernels, value: floats(0), anchor: floats(1), slots: [floats(2), floats(3)], gradient, sums };
  return loaded;
}

export function bytesIn({ start, end }: Range): number {
  return (end - start) * elementBytes;
}

/** Splits a tensor of `length` elements into blocks, in order. */
export function* blocksOf(length: number): Generator<Range> {
  for (let start = 0; start < length; start += blockElements) {
    yield { start, end: Math.min(length, start + blockElements) };
  }
}

/**
 * Copies a range of the gradient sums into the block, and returns their alignment offset in bytes. V8 copies from
 * shared memory byte by byte unless both sides are equally aligned to 8 bytes.
 */
export function readSums({ sums }: UpdateBlock, all: Int32Array | Float32Array, { start, end }: Range): number {
  const lead = (all.byteOffset / elementBytes + start) & 1;
  sums.set(new Int32Array(all.buffer, all.byteOffset + start * elementBytes, end - start), lead);
  return lead * elementBytes;
}

/**
 * Whether the first `count` numbers of a part of the block are neither NaN nor infinite. Overwrites the three after
 * them.
 */
export function areFinite({ kernels }: UpdateBlock, values: Float32Array, count: number): boolean {
  values.fill(0, count, count + 3);
  const from = values.byteOffset;
  return kernels.largestMagnitude(from, from + count * elementBytes) < 0x7f800000;
}
