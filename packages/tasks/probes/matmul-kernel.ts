// The WebAssembly matmul kernels (matmul-kernel.wat), and the memory that they compute in.

import { instantiateKernels, pageBytes } from '@thaw/common/system/instantiate.ts';
import { matmulKernelBase64 } from './gen/matmul-kernel.ts';

/** The kernels take rows in multiples of this number. */
export const tileRows = 4;
/** This many rows of a slice stay in the CPU's L2 cache. */
export const blockRows = 24 * tileRows;

/** Consecutive rows of a matrix. */
interface Rows {
  readonly start: number;
  readonly count: number;
}

/** Positions and strides count the values of their own type. */
interface Product {
  readonly out: { readonly start: number; readonly stride: number };
  readonly a: Rows;
  readonly b: Rows;
  /** The distance between two rows of an operand. */
  readonly stride: number;
  /** The values of a row that are multiplied; a multiple of 16 bytes. */
  readonly length: number;
}

export interface MatmulMemory {
  readonly values: Float64Array;
  /** Adds sign·a·bᵀ to `out`, in float64. */
  addProduct(product: Product, sign: 1 | -1): void;
  /** Sets the int32 values of `out` to a·bᵀ, for int16 operands. */
  setIntegerProduct(product: Product): void;
}

type Kernel = (...args: number[]) => void;

interface Kernels extends Record<'addProducts' | 'setIntegerProducts', Kernel> {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void };
}

/** Returns `size` float64 zeros. They have an instance of their own, because a WebAssembly memory never shrinks. */
export function matmulMemory(size: number): MatmulMemory {
  const { memory, addProducts, setIntegerProducts } = instantiateKernels<Kernels>(matmulKernelBase64);
  memory.grow(Math.ceil((size * Float64Array.BYTES_PER_ELEMENT) / pageBytes));
  return {
    values: new Float64Array(memory.buffer, 0, size),
    addProduct(product, sign) {
      if (!isEmpty(product)) addProducts(...inBytes(product, 8, 8), sign);
    },
    setIntegerProduct(product) {
      if (!isEmpty(product)) setIntegerProducts(...inBytes(product, 4, 2));
    },
  };
}

function isEmpty({ a, b, length }: Product): boolean {
  return a.count === 0 || b.count === 0 || length === 0;
}

function inBytes({ out, a, b, stride, length }: Product, outBytes: number, operandBytes: number): number[] {
  return [
    ...[out.start * outBytes, out.stride * outBytes],
    ...[a.start * operandBytes, a.count, b.start * operandBytes, b.count],
    ...[stride * operandBytes, length * operandBytes],
  ];
}

export function roundUp(value: number, multiple: number): number {
  return multiple * Math.ceil(value / multiple);
}
