// Arranges text in columns, for all tables of results. Widths are in terminal cells.

import { displayWidth, startWithin } from './display-width.ts';

/** Fallback if the terminal does not report its width. */
export const defaultColumns = 80;

/** Shortens a text at its end. */
export function elideEnd(text: string, width: number): string {
  return displayWidth(text) <= width ? text : `${startWithin(text, width - 1)}…`;
}

/** Shortens a text at its start, because the ends of paths tell files apart. */
export function elideStart(text: string, width: number): string {
  if (displayWidth(text) <= width) return text;
  const kept = [...text];
  while (displayWidth(kept.join('')) > width - 1) kept.shift();
  return `…${kept.join('')}`;
}

export function widest(texts: Iterable<string>): number {
  let width = 0;
  for (const text of texts) width = Math.max(width, displayWidth(text));
  return width;
}

export type Row = readonly string[];

/** Formats a table with right-aligned numbers. If it is too wide, the `elided` columns are truncated, widest first. */
export function table(
  rows: readonly Row[],
  { columns, elided }: { columns: number; elided: readonly number[] },
): string[] {
  const widths = (rows[0] ?? []).map((_, column) => widest(rows.map((row) => row[column] as string)));
  const gap = 2;
  let over = widths.reduce((sum, width) => sum + width + gap, -gap) - columns;
  for (; over > 0; over--) {
    const widestOne = elided.reduce((a, b) => ((widths[b] as number) > (widths[a] as number) ? b : a));
    if ((widths[widestOne] as number) <= nameWidthMin) break;
    widths[widestOne] = (widths[widestOne] as number) - 1;
  }
  return rows.map((row) =>
    row
      .map((cell, column) => {
        const width = widths[column] as number;
        const kept = elided.includes(column) ? elideStart(cell, width) : elideEnd(cell, width);
        const padding = ' '.repeat(Math.max(0, width - displayWidth(kept)));
        return isNumber(rows, column) ? padding + kept : kept + padding;
      })
      .join(' '.repeat(gap))
      .trimEnd(),
  );
}

const nameWidthMin = 12;

function isNumber(rows: readonly Row[], column: number): boolean {
  return rows.slice(1).every((row) => /^(-?\d[\d,.e+-]*( \S+)?|–)?$/.test(row[column] as string));
}
