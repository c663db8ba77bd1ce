// Finds whole rows between two quotation marks. In a list that is written without quoting, a speech of several rows has
// one mark at its start and one at its end; a reader of CSV takes all of it for a single value.

import type { Row } from './list-rows.ts';

/** Largest number of different values in a column of classes. */
const classesMax = 1000;

/** The rows, in which those between two marks stand for themselves. */
export function withEnclosedRows(rows: Iterable<Row>, separator: string): Iterable<Row> {
  let known: readonly ReadonlySet<string>[] | undefined;
  const classes = (): readonly ReadonlySet<string>[] => {
    known ??= classesOf(rows);
    return known;
  };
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
  /** The column that the marks stand in. */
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

/** Whether there is another column in which all these rows have a class of the list. */
function haveClasses({ rows, column }: Enclosed, classes: readonly ReadonlySet<string>[]): boolean {
  return classes.some((known, place) => place !== column && rows.every(({ values }) => known.has(values[place] ?? '')));
}

/** The classes in each column, from rows of one line; none where a column has too many values for classes. */
function classesOf(rows: Iterable<Row>): readonly ReadonlySet<string>[] {
  const known: Set<string>[] = [];
  const others = new Set<number>();
  let isHeader = true;
  for (const { values } of rows) {
    const isWhole = !isHeader && !values.some((value) => value.includes('\n'));
    isHeader = false;
    if (!isWhole) continue;
    for (const [place, value] of values.entries()) {
      if (others.has(place) || value === '') continue;
      known[place] ??= new Set();
      known[place].add(value);
      if (known[place].size <= classesMax) continue;
      known[place].clear();
      others.add(place);
    }
  }
  return Array.from(known, (one) => one ?? new Set());
}
