// Float64 linear algebra for ridge regression. A matrix is an array of rows. The results are bitwise identical on every
// CPU, and need no engine.

import { blockRows, type MatmulMemory, matmulMemory, roundUp, tileRows } from './matmul-kernel.ts';

export type Matrix = readonly Float64Array[];

/** Computes a·bᵀ. */
export function matmulTransposed(a: Matrix, b: Matrix): Float64Array[] {
  const { starts, addSlice, rows } = slicedProduct(a, b);
  for (const start of starts) addSlice(start);
  return rows();
}

/** Computes the Gram matrix a·aᵀ. That can take seconds, so it awaits `pause`. */
export async function gram(a: Matrix, pause?: () => Promise<void>): Promise<Float64Array[]> {
  const { starts, addSlice, rows } = slicedProduct(a, a);
  for (const start of starts) {
    if (start > 0) await pause?.();
    addSlice(start);
  }
  return rows();
}

/** A product is summed over slices of this many columns. */
const sliceColumns = 256;
/** Rows whose distance is a power of two would compete for the same cache lines. */
const sliceStride = sliceColumns + 8;

/** If `a` is `b`, symmetry halves the work. */
function slicedProduct(a: Matrix, b: Matrix) {
  const isSymmetric = a === b;
  const [height, width, columns] = [roundUp(a.length, tileRows), roundUp(b.length, tileRows), a[0]?.length ?? 0];
  const aStart = roundUp(height * width, 8);
  const bStart = isSymmetric ? aStart : aStart + height * sliceStride;
  const { values, addProduct } = matmulMemory(bStart + width * sliceStride);
  return {
    starts: Array.from({ length: Math.ceil(columns / sliceColumns) }, (_, slice) => slice * sliceColumns),
    addSlice(start: number): void {
      const length = Math.min(sliceColumns, columns - start);
      const load = (matrix: Matrix, at: number): void => {
        for (const [i, row] of matrix.entries()) values.set(row.subarray(start, start + length), at + i * sliceStride);
      };
      if (length < sliceColumns) values.fill(0, aStart);
      load(a, aStart);
      if (!isSymmetric) load(b, bStart);
      for (let column = 0; column < width; column += blockRows) {
        const row = isSymmetric ? column : 0;
        addProduct(
          {
            out: { start: row * width + column, stride: width },
            a: { start: aStart + row * sliceStride, count: height - row },
            b: { start: bStart + column * sliceStride, count: Math.min(blockRows, width - column) },
            stride: sliceStride,
            length: roundUp(length, 2),
          },
          1,
        );
      }
    },
    rows: (): Float64Array[] =>
      isSymmetric
        ? symmetricRows(values, width, a.length)
        : a.map((_, i) => values.subarray(i * width, i * width + b.length)),
  };
}

/** Mirrors the lower triangle of `size` rows, which are `stride` values apart, and returns views of them. */
export function symmetricRows(values: Float64Array, stride: number, size: number): Float64Array[] {
  for (let i = 0; i < size; i++) for (let j = 0; j < i; j++) values[j * stride + i] = values[i * stride + j] as number;
  return Array.from({ length: size }, (_, i) => values.subarray(i * stride, i * stride + size));
}

export function transposed(a: Matrix): Float64Array[] {
  const [height, width] = [a.length, a[0]?.length ?? 0];
  const values = new Float64Array(height * width);
  // The cache lines that a slice of columns is written to stay in the cache from row to row.
  for (let start = 0; start < width; start += transposedColumns) {
    const end = Math.min(width, start + transposedColumns);
    for (const [i, row] of a.entries()) for (let j = start; j < end; j++) values[j * height + i] = row[j] as number;
  }
  return Array.from({ length: width }, (_, j) => values.subarray(j * height, (j + 1) * height));
}

const transposedColumns = 64;

/** Computes a + sign·b. */
export function added(a: Matrix, b: Matrix, sign: 1 | -1): Float64Array[] {
  return a.map((row, i) => {
    const [sum, other] = [row.slice(), b[i] as Float64Array];
    for (let j = 0; j < sum.length; j++) sum[j] = (sum[j] as number) + sign * (other[j] as number);
    return sum;
  });
}

/** The Cholesky decomposition handles this many columns at a time. Only the work within them runs in JavaScript. */
const panelColumns = 4 * tileRows;

/**
 * Solves (system + penalty·I)·x = b for each row b of `right` by Cholesky decomposition. `system` must be symmetric
 * positive semidefinite, and `penalty` positive. Only the equations of `unknowns` count, and the rest of x is zero.
 */
export function choleskySolve(
  system: Matrix,
  penalty: number,
  right: Matrix,
  unknowns: readonly number[] = [...system.keys()],
): Float64Array[] {
  // The right-hand sides are rows below the system, so the decomposition L·Lᵀ also solves L·y = b.
  const size = roundUp(unknowns.length, panelColumns);
  const height = size + roundUp(right.length, tileRows);
  const memory = matmulMemory(height * size);
  const { values } = memory;
  const load = (i: number, row: Float64Array, length: number): void => {
    for (let j = 0; j < length; j++) values[i * size + j] = row[unknowns[j] as number] as number;
  };
  for (const [i, unknown] of unknowns.entries()) load(i, system[unknown] as Float64Array, i + 1);
  for (let i = 0; i < size; i++) values[i * size + i] = (values[i * size + i] as number) + penalty;
  for (const [i, row] of right.entries()) load(size + i, row, unknowns.length);
  const solutions = right.map((_, i) => values.subarray((size + i) * size, (size + i + 1) * size));
  eliminate(memory, { size, firstRow: 0, height });
  // With the unknowns in reverse order, Lᵀ is lower triangular too.
  reflect(values, size);
  for (const row of solutions) row.reverse();
  eliminate(memory, { size, firstRow: size, height });
  return solutions.map((reversed) => {
    const x = new Float64Array(system.length);
    for (const [i, unknown] of unknowns.entries()) x[unknown] = reversed[size - 1 - i] as number;
    return x;
  });
}

/**
 * Runs a left-looking Cholesky decomposition on the rows from `firstRow` on, whose length is `size`. For a row below the
 * square, that is forward substitution.
 */
function eliminate(
  { values, addProduct }: MatmulMemory,
  { size, firstRow, height }: Readonly<Record<'size' | 'firstRow' | 'height', number>>,
): void {
  for (let panel = 0; panel < size; panel += panelColumns) {
    const first = Math.max(firstRow, panel);
    addProduct(
      {
        out: { start: first * size + panel, stride: size },
        a: { start: first * size, count: height - first },
        b: { start: panel * size, count: panelColumns },
        stride: size,
        length: panel,
      },
      -1,
    );
    for (let i = first; i < height; i++) {
      for (let j = panel; j < panel + panelColumns && j <= i; j++) {
        let rest = values[i * size + j] as number;
        for (let k = panel; k < j; k++) rest -= (values[i * size + k] as number) * (values[j * size + k] as number);
        values[i * size + j] = i === j ? Math.sqrt(rest) : rest / (values[j * size + j] as number);
      }
    }
  }
}

/** Reflects the lower triangle of a square matrix across its antidiagonal. */
function reflect(values: Float64Array, size: number): void {
  for (let i = 0; i < size; i++) {
    for (let j = 0; j <= i && i + j < size - 1; j++) {
      const mirrored = (size - 1 - j) * size + size - 1 - i;
      const value = values[i * size + j] as number;
      values[i * size + j] = values[mirrored] as number;
      values[mirrored] = value;
    }
  }
}
