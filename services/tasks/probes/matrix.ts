// Float64 linear algebra for ridge regression. A matrix is an array of rows.

export type Matrix = readonly Float64Array[];

/** Computes a·bᵀ. */
export function matmulTransposed(a: Matrix, b: Matrix): Float64Array[] {
  return a.map((row) => Float64Array.from(b, (other) => dot(row, other, row.length)));
}

/** The Gram matrix is summed over slices of this many columns, so that all rows of a slice stay in the CPU's cache. */
const sliceColumns = 128;
/** The side of the tiles whose products share their loads. */
const tile = 3;

/** Computes the Gram matrix a·aᵀ, using symmetry to halve the work. That can take many seconds, so it awaits `pause`. */
export async function gram(a: Matrix, pause?: () => Promise<void>): Promise<Float64Array[]> {
  const size = tile * Math.ceil(a.length / tile);
  const sums = new Float64Array(size * size);
  const slice = new Float64Array(size * sliceColumns);
  for (let start = 0; start < (a[0]?.length ?? 0); start += sliceColumns) {
    if (start > 0) await pause?.();
    slice.fill(0);
    for (const [i, row] of a.entries()) slice.set(row.subarray(start, start + sliceColumns), i * sliceColumns);
    for (let i = 0; i < size; i += tile) addTiles(sums.subarray(i * size, (i + tile) * size), slice, i);
  }
  for (let i = 0; i < size; i++) for (let j = 0; j < i; j++) sums[j * size + i] = sums[i * size + j] as number;
  return a.map((_, i) => sums.subarray(i * size, i * size + a.length));
}

/** Adds the products of three rows, from `first` on, with all rows up to them. `sums` has those three rows of the result. */
function addTiles(sums: Float64Array, slice: Float64Array, first: number): void {
  const size = sums.length / tile;
  for (let other = 0; other <= first; other += tile) {
    // biome-ignore format: a matrix
    let aa = 0, ab = 0, ac = 0,
        ba = 0, bb = 0, bc = 0,
        ca = 0, cb = 0, cc = 0;
    const end = (first + 1) * sliceColumns;
    for (let i = first * sliceColumns, j = other * sliceColumns; i < end; i++, j++) {
      const a = slice[i] as number;
      const b = slice[i + sliceColumns] as number;
      const c = slice[i + 2 * sliceColumns] as number;
      let value = slice[j] as number;
      aa += a * value;
      ba += b * value;
      ca += c * value;
      value = slice[j + sliceColumns] as number;
      ab += a * value;
      bb += b * value;
      cb += c * value;
      value = slice[j + 2 * sliceColumns] as number;
      ac += a * value;
      bc += b * value;
      cc += c * value;
    }
    addThree(sums, other, [aa, ab, ac]);
    addThree(sums, size + other, [ba, bb, bc]);
    addThree(sums, 2 * size + other, [ca, cb, cc]);
  }
}

function addThree(sums: Float64Array, at: number, [a, b, c]: readonly [number, number, number]): void {
  sums[at] = (sums[at] as number) + a;
  sums[at + 1] = (sums[at + 1] as number) + b;
  sums[at + 2] = (sums[at + 2] as number) + c;
}

export function transposed(a: Matrix): Float64Array[] {
  return Array.from(a[0] ?? [], (_, column) => {
    const values = new Float64Array(a.length);
    for (let i = 0; i < a.length; i++) values[i] = (a[i] as Float64Array)[column] as number;
    return values;
  });
}

/**
 * Solves (system + penalty·I)·x = b for each row b of `right` by Cholesky decomposition. `system` must be symmetric
 * positive semidefinite, and `penalty` positive.
 */
export function choleskySolve(system: Matrix, penalty: number, right: Matrix): Float64Array[] {
  const lower: Float64Array[] = [];
  for (const [i, given] of system.entries()) {
    const row = given.slice(0, i + 1);
    substitute(lower, row);
    row[i] = Math.sqrt((row[i] as number) + penalty - dot(row, row, i));
    lower.push(row);
  }
  return right.map((given) => {
    const x = given.slice();
    substitute(lower, x);
    for (let i = lower.length - 1; i >= 0; i--) {
      const row = lower[i] as Float64Array;
      const value = (x[i] as number) / (row[i] as number);
      x[i] = value;
      for (let j = 0; j < i; j++) x[j] = (x[j] as number) - value * (row[j] as number);
    }
    return x;
  });
}

/** Solves lower·x = b in place by forward substitution, for the first `lower.length` elements of b. */
function substitute(lower: Matrix, b: Float64Array): void {
  for (let i = 0; i < lower.length; i++) {
    const row = lower[i] as Float64Array;
    b[i] = ((b[i] as number) - dot(row, b, i)) / (row[i] as number);
  }
}

/** Dot product of the first `length` elements. Four accumulators let the additions run in parallel. */
function dot(a: Float64Array, b: Float64Array, length: number): number {
  let first = 0;
  let second = 0;
  let third = 0;
  let fourth = 0;
  let i = 0;
  for (; i + 3 < length; i += 4) {
    first += (a[i] as number) * (b[i] as number);
    second += (a[i + 1] as number) * (b[i + 1] as number);
    third += (a[i + 2] as number) * (b[i + 2] as number);
    fourth += (a[i + 3] as number) * (b[i + 3] as number);
  }
  for (; i < length; i++) first += (a[i] as number) * (b[i] as number);
  return first + second + third + fourth;
}
