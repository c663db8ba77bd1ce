// Writes CSV that is safe to open in a spreadsheet: strings are never evaluated as formulas.

export type Cell = string | number | boolean | null | undefined;

/** Writes a table. The names of the columns come first; every line ends with a line break. */
export function csvText(columns: readonly string[], rows: readonly (readonly Cell[])[]): string {
  return csvLines([columns, ...rows]);
}

/** Writes some rows of a table. */
export function csvLines(rows: readonly (readonly Cell[])[]): string {
  return rows.map((row) => `${row.map(cellText).join(',')}\n`).join('');
}

/** A string that starts like a formula, ignoring leading apostrophes. */
const likeFormula = /^'*[=+\-@\t\r]/;

/** Quotes a string, and prefixes an apostrophe if a spreadsheet would evaluate it as a formula. */
function cellText(cell: Cell): string {
  if (typeof cell === 'string') return `"${cell.replace(likeFormula, "'$&").replaceAll('"', '""')}"`;
  return cell === null || cell === undefined ? '' : String(cell);
}

/** Prefixes ./ to a path that looks like a formula, so that it needs no apostrophe and stays a valid path. */
export function formulaSafePath(path: string): string {
  return /^[=+\-@]/.test(path) ? `./${path}` : path;
}

/** Removes the apostrophe that escapes a formula. */
export function textOfCell(cell: string): string {
  return cell.startsWith("'") && likeFormula.test(cell) ? cell.slice(1) : cell;
}
