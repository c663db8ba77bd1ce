// Quantization and summation kernels in WebAssembly SIMD (vector-kernels.wat). A module can address only one memory.
// Vectors in that memory are processed in place; others are copied through scratch pages block by block. Results match
// float64 arithmetic with a single round-half-to-even; the tests check them against BigInt.

import { copyBytes } from '@thaw/common/system/copy-bytes.ts';
import {
  instantiateKernels,
  kernelMemory,
  pageBytes,
  type SharedKernelMemory,
} from '@thaw/common/system/instantiate.ts';
import { vectorKernelsBase64 } from './gen/vector-kernels.ts';

/** The compiled loops; addresses and lengths are in bytes. */
interface Kernels {
  largestMagnitude(from: number, bytes: number): number;
  quantise(from: number, to: number, bytes: number, factor: number): void;
  quantiseAdd(from: number, to: number, bytes: number, factor: number): void;
  /** Quantizes with stochastic rounding. `element` is the first element's index in the whole vector. */
  dither(
    ...args: [
      from: number,
      to: number,
      bytes: number,
      factor: number,
      key: number,
      element: number,
      kept: AccumulateMask,
    ]
  ): void;
  add(a: number, b: number, to: number, bytes: number): void;
  /** Adds the int16 vector `b` to the int32 vector `a`. */
  addNarrow(a: number, b: number, to: number, bytes: number, accumulate: AccumulateMask): void;
  /** Converts int32 to int16. */
  narrow(from: number, to: number, bytes: number): void;
  dequantise(from: number, to: number, bytes: number, factor: number): void;
}

/** Bit masks for the previous value: `all` accumulates onto it, `none` overwrites it. */
const accumulate = { all: -1, none: 0 } as const;
type AccumulateMask = (typeof accumulate)[keyof typeof accumulate];

type Vector = Float32Array | Int32Array | Int16Array;
/** Integers received from another member; 16-bit with `train.gradientPrecision: int16`. */
export type Integers = Int32Array | Int16Array;

/** A scratch page for blocks of vectors that are outside the kernels' memory. */
interface Page {
  readonly address: number;
  readonly bytes: Uint8Array;
}

interface Workspace {
  readonly kernels: Kernels;
  readonly buffer: SharedArrayBuffer;
  readonly pages: { readonly first: Page; readonly second: Page; readonly output: Page };
}

export interface Range {
  readonly start: number;
  readonly end: number;
}

export interface ScaledRange extends Range {
  readonly exponent: number;
}

const elementBytes = 4;
const pagesPerThread = 3;
const blockElements = pageBytes / elementBytes;

/** Bytes reserved at the start of a shared memory for the scratch pages of both threads. */
export const pagesBytes = 2 * pagesPerThread * pageBytes;

const workspaces = new WeakMap<ArrayBufferLike, Workspace>();
let threadWorkspace: Workspace | null = null;

/** Compiles the kernels, once per thread. Throws EngineUnavailable if the CPU has no SIMD that Node can use. */
export function loadVectorKernels(): Workspace {
  threadWorkspace ??= workspaceIn(kernelMemory(pagesPerThread * pageBytes), 0);
  return threadWorkspace;
}

/** Lets this thread process vectors in `memory` in place. `thread` selects one of the two sets of scratch pages. */
export function attachKernelMemory(memory: SharedKernelMemory, thread: 0 | 1): void {
  if (!workspaces.has(memory.buffer)) workspaces.set(memory.buffer, workspaceIn(memory, thread * pagesPerThread));
}

function workspaceIn(memory: SharedKernelMemory, firstPage: number): Workspace {
  const { buffer } = memory;
  const page = (number: number): Page => {
    const address = (firstPage + number) * pageBytes;
    return { address, bytes: new Uint8Array(buffer, address, pageBytes) };
  };
  const kernels = instantiateKernels<Kernels>(vectorKernelsBase64, { thread: { memory } });
  return { kernels, buffer, pages: { first: page(0), second: page(1), output: page(2) } };
}

function workspaceOf(vector: Vector): Workspace {
  return workspaces.get(vector.buffer) ?? loadVectorKernels();
}

/** Bits of the largest |g| in the range, NaN and infinity included. */
export function largestMagnitude(gradient: Float32Array, range: Range): number {
  const workspace = workspaceOf(gradient);
  const { kernels, pages } = workspace;
  let largest = 0;
  eachBlock(range, (block, bytes) => {
    const from = addressOf(workspace, pages.first, gradient, block);
    largest = Math.max(largest, kernels.largestMagnitude(from, bytes));
  });
  return largest;
}

/**
 * Writes target = the sum over gradients of roundHalfEven(gradient x 2^exponent) in the range; there has to be a
 * gradient.
 */
export function quantizeSum(target: Int32Array, gradients: readonly Float32Array[], range: ScaledRange): void {
  const workspace = workspaceOf(target);
  const { kernels, pages } = workspace;
  const factor = 2 ** range.exponent;
  eachBlock(range, (block, bytes) =>
    write(workspace, target, block, (to) => {
      for (const [i, gradient] of gradients.entries()) {
        const from = addressOf(workspace, pages.first, gradient, block);
        if (i === 0) kernels.quantise(from, to, bytes, factor);
        else kernels.quantiseAdd(from, to, bytes, factor);
      }
    }),
  );
}

/**
 * Writes target = the sum of the scaled gradients, with unbiased stochastic rounding. `keys` has one key per gradient;
 * the rounding noise depends only on the key and the element index.
 */
export function ditherSum(
  target: Int32Array,
  gradients: readonly Float32Array[],
  keys: readonly number[],
  range: ScaledRange,
): void {
  const workspace = workspaceOf(target);
  const { kernels, pages } = workspace;
  const factor = 2 ** range.exponent;
  eachBlock(range, (block, bytes) =>
    write(workspace, target, block, (to) => {
      for (const [i, gradient] of gradients.entries()) {
        const from = addressOf(workspace, pages.first, gradient, block);
        kernels.dither(
          from,
          to,
          bytes,
          factor,
          keys[i] as number,
          block.start,
          i === 0 ? accumulate.none : accumulate.all,
        );
      }
    }),
  );
}

/**
 * Writes target = a + b, wrapping as int32 does; the scale keeps every partial sum in range. `a` or `b` may be the
 * target.
 */
export function writeSum(target: Int32Array, a: Int32Array, b: Integers): void {
  const workspace = workspaceOf(target);
  const { kernels, pages } = workspace;
  eachBlock({ start: 0, end: target.length }, (block, bytes) => {
    const [first, second] = [addressOf(workspace, pages.first, a, block), addressOf(workspace, pages.second, b, block)];
    write(workspace, target, block, (to) => {
      if (b instanceof Int16Array) kernels.addNarrow(first, second, to, bytes, accumulate.all);
      else kernels.add(first, second, to, bytes);
    });
  });
}

/** Writes target = integers, of whichever width. */
export function writeIntegers(target: Int32Array, integers: Integers): void {
  if (integers instanceof Int32Array) {
    copyBytes(target, integers);
    return;
  }
  const workspace = workspaceOf(target);
  const { kernels, pages } = workspace;
  eachBlock({ start: 0, end: target.length }, (block, bytes) => {
    const from = addressOf(workspace, pages.second, integers, block);
    write(workspace, target, block, (to) => kernels.addNarrow(to, from, to, bytes, accumulate.none));
  });
}

/** Narrows integers to 16 bits; all values must fit. */
export function writeNarrow(target: Int16Array, integers: Int32Array): void {
  const workspace = workspaceOf(integers);
  const { kernels, pages } = workspace;
  eachBlock({ start: 0, end: integers.length }, (block, bytes) => {
    const from = addressOf(workspace, pages.first, integers, block);
    write(workspace, target, block, (to) => kernels.narrow(from, to, bytes));
  });
}

/** Writes target = sums x 2^-exponent as float32 in the range. */
export function dequantizeRange(target: Float32Array, sums: Int32Array, range: ScaledRange): void {
  const workspace = workspaceOf(sums);
  const { kernels, pages } = workspace;
  const factor = 2 ** -range.exponent;
  eachBlock(range, (block, bytes) => {
    const from = addressOf(workspace, pages.first, sums, block);
    write(workspace, target, block, (to) => kernels.dequantise(from, to, bytes, factor));
  });
}

function eachBlock({ start, end }: Range, work: (block: Range, bytes: number) => void): void {
  for (let from = start; from < end; from += blockElements) {
    const to = Math.min(end, from + blockElements);
    work({ start: from, end: to }, (to - from) * elementBytes);
  }
}

/** Returns the address of a block in kernel memory, copying it to a scratch page first if necessary. */
function addressOf({ buffer }: Workspace, page: Page, vector: Vector, { start, end }: Range): number {
  if (vector.buffer === buffer) return vector.byteOffset + start * vector.BYTES_PER_ELEMENT;
  copyBytes(page.bytes, vector.subarray(start, end));
  return page.address;
}

/** Writes a block of the target. `make` receives the address to write to. */
function write({ buffer, pages }: Workspace, target: Vector, { start, end }: Range, make: (to: number) => void): void {
  if (target.buffer === buffer) return void make(target.byteOffset + start * target.BYTES_PER_ELEMENT);
  make(pages.output.address);
  const block = target.subarray(start, end);
  copyBytes(block, pages.output.bytes.subarray(0, block.byteLength));
}
