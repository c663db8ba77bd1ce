// Recovers rows that stray quotation marks have merged. In a file written without quoting, a quotation can open in one
// row and close in a later one, and a CSV parser reads everything between as a single value.

import { once } from '../shared/once.ts';
import type { Row } from './table-rows.ts';

/** Maximum number of distinct values in a class column. */
const classesMax = 1000;

/** Returns the rows, with wrongly merged rows separated again. */
export function withEnclosedRows(rows: Iterable<Row>, separator: string): Iterable<Row> {
  const classes = once(() => classesOf(rows));
  const all = function* (): Generator<Row> {
    let columns = 0;
    for (const row of rows) {
      columns ||= row.values.length;
      const found = enclosedIn(row, separator, columns);
      // Prose has commas, but hardly ever as many tabs as a row.
      const areRows = found && (separator === '\t' || haveClasses(found, classes()));
      if (areRows) yield* found.rows;
      else yield row;
    }
  };
  return { [Symbol.iterator]: all };
}

interface Enclosed {
  readonly rows: readonly Row[];
  /** The column that contains the quotation marks. */
  readonly column: number;
}

/** The lines of a row as rows; null unless each has a value for every column. */
function enclosedIn({ values, line }: Row, separator: string, columns: number): Enclosed | null {
  const column = values.findIndex((value) => value.includes('\n'));
  if (column < 0 || columns < 2) return null;
  const lines = `"${values[column]}"`.split('\n').map((one) => one.split(separator).map((value) => value.trim()));
  lines[0]?.unshift(...values.slice(0, column));
  lines.at(-1)?.push(...values.slice(column + 1));
  if (lines.some(({ length }) => length !== columns)) return null;
  return { rows: lines.map((one, i) => ({ values: one, line: line + i })), column };
}

/** Whether another column contains a known class in each of these rows. */
function haveClasses({ rows, column }: Enclosed, classes: readonly ReadonlySet<string>[]): boolean {
  return classes.some((known, index) => index !== column && rows.every(({ values }) => known.has(values[index] ?? '')));
}

/** Returns the distinct values of each column in single-line rows; empty for a column with too many to be classes. */
function classesOf(rows: Iterable<Row>): readonly ReadonlySet<string>[] {
  const known: Set<string>[] = [];
  const others = new Set<number>();
  let isHeader = true;
  for (const { values } of rows) {
    const isWhole = !isHeader && !values.some((value) => value.includes('\n'));
    isHeader = false;
    if (!isWhole) continue;
    for (const [index, value] of values.entries()) {
      if (others.has(index) || value === '') continue;
      known[index] ??= new Set();
      known[index].add(value);
      if (known[index].size <= classesMax) continue;
      known[index].clear();
      others.add(index);
    }
  }
  return Array.from(known, (one) => one ?? new Set());
}
