// Replaces the class indices in a table's cells by the names in its dataset card.

import { type DatasetCard, withClassNames } from '../records/dataset-card.ts';
import type { CsvRows, Row } from './table-rows.ts';

export function withCardNames(table: CsvRows, { columns }: DatasetCard): CsvRows {
  const named = [...table.header.entries()].filter(([, column]) => columns.has(column));
  if (named.length === 0) return table;
  const renamed = (row: Row): Row => {
    const [values, structures] = [[...row.values], new Map(row.structures)];
    for (const [index, column] of named) {
      const value = withClassNames(structures.get(index) ?? values[index], columns.get(column));
      if (structures.has(index)) structures.set(index, value as object);
      else values[index] = typeof value === 'string' ? value : JSON.stringify(value);
    }
    return { ...row, values, ...(row.structures && { structures }) };
  };
  const rows = {
    *[Symbol.iterator]() {
      for (const row of table.rows) yield renamed(row);
    },
  };
  return { ...table, rows };
}
