// Minimum-cost bipartite matching: the Hungarian algorithm with shortest augmenting paths, in O(rows² x columns).
// Ties go to the lowest index, so the result is deterministic.

type Costs = readonly (readonly number[])[];

/** Returns min(rows, columns) pairs with the least total cost. All costs must be finite. */
export function hungarianMatching(costs: Costs): [row: number, column: number][] {
  const [first = []] = costs;
  if (costs.length > first.length) {
    const transposed = first.map((_, column) => costs.map((row) => row[column] as number));
    return hungarianMatching(transposed).map(([column, row]) => [row, column]);
  }
  const columns = first.map((_, index): Column => ({ index, row: -1, potential: 0, distance: 0, previous: null }));
  for (const row of costs.keys()) augment(costs, columns, row);
  return columns.filter(({ row }) => row >= 0).map(({ row, index }) => [row, index]);
}

interface Column {
  readonly index: number;
  /** The matched row, or -1. */
  row: number;
  /** The dual variable. */
  potential: number;
  /** Length of the shortest known alternating path from the new row, and the previous column on that path. */
  distance: number;
  previous: Column | null;
}

/** Adds a row to the matching, along the shortest path to a free column (Dijkstra's algorithm on reduced costs). */
function augment(costs: Costs, columns: readonly Column[], newRow: number): void {
  const reduced = (row: number, { index, potential }: Column): number => (costs[row]?.[index] as number) - potential;
  for (const column of columns) {
    column.distance = reduced(newRow, column);
    column.previous = null;
  }
  const open = [...columns];
  const nearestOpen = (): Column => open.reduce((best, column) => (column.distance < best.distance ? column : best));
  let end = nearestOpen();
  for (; end.row >= 0; end = nearestOpen()) {
    open.splice(open.indexOf(end), 1);
    const base = end.distance - reduced(end.row, end);
    for (const column of open) {
      const distance = base + reduced(end.row, column);
      if (distance >= column.distance) continue;
      column.distance = distance;
      column.previous = end;
    }
  }
  for (const column of columns) column.potential += Math.min(0, column.distance - end.distance);
  for (let column: Column | null = end; column; column = column.previous) column.row = column.previous?.row ?? newRow;
}
