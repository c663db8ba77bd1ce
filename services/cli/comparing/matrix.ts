// Float64 linear algebra for ridge regression. A matrix is an array of rows.

export type Matrix = readonly Float64Array[];

/** Computes a·bᵀ. */
export function matmulTransposed(a: Matrix, b: Matrix): Float64Array[] {
  return a.map((row) => Float64Array.from(b, (other) => dot(row, other, row.length)));
}

/** Computes the Gram matrix a·aᵀ, using symmetry to halve the work. */
export function gram(a: Matrix): Float64Array[] {
  const result = a.map(() => new Float64Array(a.length));
  for (const [i, row] of a.entries()) {
    const resultRow = result[i] as Float64Array;
    for (let j = 0; j <= i; j++) {
      resultRow[j] = dot(row, a[j] as Float64Array, row.length);
      (result[j] as Float64Array)[i] = resultRow[j] as number;
    }
  }
  return result;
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
