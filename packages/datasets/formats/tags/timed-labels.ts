// Parses cells that list actions with their start and end in seconds, as in Charades: "c092 11.90 21.20;c147 0 12.6".

import { areTypically } from '../shared/typical.ts';
import { type CsvRows, cellsOf } from '../tables/table-rows.ts';

/** Returns the actions in a cell; null if the cell has another form. */
export function timedLabelsIn(cell: string): string[] | null {
  const labels: string[] = [];
  for (const part of cell.split(/[;|]/)) {
    if (part.trim() === '') continue;
    const [, name] = /^(\S.*?)(?: +\d+(?:\.\d+)?){2}$/.exec(part.trim()) ?? [];
    if (name === undefined) return null;
    labels.push(name);
  }
  return [...new Set(labels)];
}

/** Whether a column lists actions with times. A list of class indices, such as "3 7 12", has no fraction or name. */
export function hasTimedLabels({ rows }: Pick<CsvRows, 'rows'>, column: number): boolean {
  const isTimed = (cell: string): boolean => /[^\d\s;|]/.test(cell) && !!timedLabelsIn(cell)?.length;
  return areTypically(cellsOf(rows, column), isTimed);
}

/** Returns the column that lists actions with times, unless the table has a column named label with other content. */
export function timedLabelColumn(table: CsvRows): number | undefined {
  const label = table.header.findIndex((name) => /^labels?$/i.test(name));
  return (label < 0 ? [...table.header.keys()] : [label]).find((index) => hasTimedLabels(table, index));
}
