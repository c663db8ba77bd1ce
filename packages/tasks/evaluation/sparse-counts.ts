// Sparse histograms, as sent between processes: the sorted indices of the nonzero cells, and their counts. A confusion
// matrix of 1,000 classes has a million cells, but at most one nonzero cell per sample.

export interface SparseCounts {
  /** Indices of the nonzero cells, strictly increasing. */
  readonly cells: readonly number[];
  /** How often each of these cells occurs; never 0. */
  readonly counts: readonly number[];
}

/** Newly allocated, mutable counts, as protobuf messages require. */
type MutableCounts = { cells: number[]; counts: number[] };

/** Adds counts cell by cell. The sum does not depend on the order of `all`. */
export function addSparse(all: readonly SparseCounts[]): MutableCounts {
  const [first = { cells: [], counts: [] }, second] = all;
  if (!second) return { cells: [...first.cells], counts: [...first.counts] };
  // Divide and conquer, so that each list is traversed O(log n) times instead of O(n) times.
  const half = all.length >> 1;
  return merged(addSparse(all.slice(0, half)), addSparse(all.slice(half)));
}

/** Adds two sorted lists of counts in a single merge pass. */
function merged(a: SparseCounts, b: SparseCounts): MutableCounts {
  const sum: MutableCounts = { cells: [], counts: [] };
  const end = Number.POSITIVE_INFINITY;
  let [i, j] = [0, 0];
  while (i < a.cells.length || j < b.cells.length) {
    const [cellA, cellB] = [a.cells[i] ?? end, b.cells[j] ?? end];
    sum.cells.push(Math.min(cellA, cellB));
    sum.counts.push(
      (cellA <= cellB ? (a.counts[i++] as number) : 0) + (cellB <= cellA ? (b.counts[j++] as number) : 0),
    );
  }
  return sum;
}

export function sparseOfMap(sums: ReadonlyMap<number, number>): MutableCounts {
  const cells = [...sums.keys()].sort((a, b) => a - b);
  return { cells, counts: cells.map((cell) => sums.get(cell) as number) };
}

export function sparseOf(dense: ArrayLike<number>): MutableCounts {
  const cells: number[] = [];
  const counts: number[] = [];
  for (let cell = 0; cell < dense.length; cell++) {
    const count = dense[cell] as number;
    if (count === 0) continue;
    cells.push(cell);
    counts.push(count);
  }
  return { cells, counts };
}

export function denseOf({ cells, counts }: SparseCounts, size: number): Float64Array {
  const dense = new Float64Array(size);
  for (const [i, cell] of cells.entries()) dense[cell] = counts[i] as number;
  return dense;
}

/** Returns the counts as a dense `size` x `size` matrix. Callers must keep `size` small. */
export function matrixOf(counts: SparseCounts, size: number): number[][] {
  const dense = denseOf(counts, size * size);
  return Array.from({ length: size }, (_, row) => [...dense.subarray(row * size, (row + 1) * size)]);
}

export function totalOf({ counts }: SparseCounts): number {
  return counts.reduce((sum, count) => sum + count, 0);
}

/** Validates received counts against a histogram of `size` cells. Returns the problem, or null. */
export function sparseProblem({ cells, counts }: SparseCounts, size: number): string | null {
  if (cells.length !== counts.length)
    return `${cells.length} cells and ${counts.length} counts; expected equal lengths`;
  for (const [i, cell] of cells.entries()) {
    if (cell >= size) return `cell ${cell}; expected cells below ${size}`;
    if (i > 0 && cell <= (cells[i - 1] as number))
      return `cell ${cell} after cell ${cells[i - 1]}; expected increasing order`;
    if (counts[i] === 0) return `a zero count in cell ${cell}; expected only nonzero cells`;
  }
  return null;
}
