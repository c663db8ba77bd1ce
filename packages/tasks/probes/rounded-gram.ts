// The Gram matrix of wide rows, from values that are rounded to 16-bit integers. That is four times as many products per
// instruction as in float64. The sums are exact, so the matrix is positive semidefinite and the same on every CPU.

import { blockRows, matmulMemory, roundUp, tileRows } from './matmul-kernel.ts';
import { symmetricRows } from './matrix.ts';

/** A matrix whose values are computed on demand. */
export interface RowSource {
  readonly rows: number;
  readonly columns: number;
  /** Fills `target` with the values of a row from column `start` on. */
  read(row: number, start: number, target: Float64Array): void;
}

/** Each row has a scale for each slice of this many columns. A value's error is about 0.03% of the slice's typical value. */
export const roundedSliceColumns = 1024;
/** Rows whose distance is a power of two would compete for the same cache lines. */
const stride = roundedSliceColumns + 32;
/** A row's norm in a slice. Every value then fits in 16 bits, and every dot product in 32 (Cauchy-Schwarz). */
const scaledNorm = 2 ** 15 - 1;

/** Awaits `pause` between slices. */
export async function roundedGram(source: RowSource, pause: () => Promise<void>): Promise<Float64Array[]> {
  const size = roundUp(source.rows, tileRows);
  const [sliceBytes, productBytes] = [2 * size * stride, 4 * size * blockRows];
  const { values, setIntegerProduct } = matmulMemory((sliceBytes + productBytes) / 8);
  const [slice, products] = [new Int16Array(values.buffer, 0, size * stride), new Int32Array(values.buffer)];
  const [sums, scales] = [new Float64Array(size * size), new Float64Array(size)];
  for (let start = 0; start < source.columns; start += roundedSliceColumns) {
    if (start > 0) await pause();
    const row = new Float64Array(Math.min(roundedSliceColumns, source.columns - start));
    slice.fill(0);
    for (let i = 0; i < source.rows; i++) {
      source.read(i, start, row);
      scales[i] = round(row, slice.subarray(i * stride));
    }
    for (let first = 0; first < size; first += blockRows) {
      const count = Math.min(blockRows, size - first);
      setIntegerProduct({
        out: { start: sliceBytes / 4, stride: count },
        a: { start: first * stride, count: size - first },
        b: { start: first * stride, count },
        stride,
        length: roundUp(row.length, 8),
      });
      addScaled(sums, products.subarray(sliceBytes / 4), scales, { first, count });
    }
  }
  return symmetricRows(sums, size, source.rows);
}

/** Writes the integers, and returns the scale that restores the values. */
function round(values: Float64Array, integers: Int16Array): number {
  let squares = 0;
  for (let i = 0; i < values.length; i++) squares += (values[i] as number) * (values[i] as number);
  if (squares === 0) return 0;
  const factor = scaledNorm / Math.sqrt(squares);
  for (let i = 0; i < values.length; i++) integers[i] = Math.floor((values[i] as number) * factor + 0.5);
  return 1 / factor;
}

/** `products` has the rows from `first` on, and `count` columns from `first` on. */
function addScaled(
  sums: Float64Array,
  products: Int32Array,
  scales: Float64Array,
  { first, count }: Readonly<Record<'first' | 'count', number>>,
): void {
  for (let i = first, from = 0; i < scales.length; i++) {
    const scale = scales[i] as number;
    for (let j = first, at = i * scales.length + first; j < first + count; j++, at++, from++)
      sums[at] = (sums[at] as number) + scale * (scales[j] as number) * (products[from] as number);
  }
}
