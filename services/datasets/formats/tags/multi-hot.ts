// Reads multi-hot vectors, such as [1, 0, 1], which have one position for each label.

import { booleanIn, isEmptyValue, numberIn, structureIn } from '../shared/cell-values.ts';
import type { Row } from '../tables/table-rows.ts';
import { firstRows } from '../tables/table-rows.ts';

/** Number of rows to inspect, and the fraction of them that must have vectors of one length. */
const [rowsMax, vectorsMin] = [200, 0.9];

/** Returns the label names of a column of vectors, which are the positions; null for any other column. */
export function multiHotNames(rows: Iterable<Row>, column: number): readonly string[] | null {
  const cells = firstRows(rows, rowsMax).filter((row) => !isEmptyValue(cellOf(row, column)));
  const lengths = cells.map((row) => vectorIn(row, column)?.length ?? 0).sort((a, b) => a - b);
  const length = lengths[lengths.length >> 1] ?? 0;
  if (length < 2 || lengths.filter((one) => one === length).length < vectorsMin * cells.length) return null;
  // Labels are sorted by name, so padding keeps the model's outputs in the order of the vector.
  return Array.from({ length }, (_, i) => String(i).padStart(String(length - 1).length, '0'));
}

/** Returns the labels that a row's vector sets; null unless it has a flag for each name. */
export function multiHotTags(row: Row, column: number, names: readonly string[]): readonly string[] | null {
  const vector = vectorIn(row, column);
  // -1 marks an unknown label, which the loss cannot leave out.
  return vector?.length === names.length && !vector.some((one) => numberIn(one) === -1)
    ? names.filter((_, i) => booleanIn(numberIn(vector[i]) ?? vector[i]))
    : null;
}

function cellOf({ values, structures }: Row, column: number): unknown {
  return structures?.get(column) ?? values[column];
}

function vectorIn(row: Row, column: number): readonly unknown[] | null {
  const cell = structureIn(cellOf(row, column));
  const items: unknown = typeof cell === 'string' ? cell.trim().split(/[\s,;|]+/) : cell;
  return Array.isArray(items) && items.every((one) => /^(-?[01](\.0*)?|true|false)$/i.test(String(one))) ? items : null;
}
