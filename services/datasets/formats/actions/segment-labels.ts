// Parses the label cells of a segment table, which may name several simultaneous actions.

import { structureIn } from '../shared/cell-values.ts';
import type { CsvRows, Row } from '../tables/table-rows.ts';
import { findSeparator, readTags, tagsInList } from '../tags/read-tags.ts';
import type { SegmentSource } from './listed-video.ts';

/**
 * Returns a function that gives a row's class names, or null for a cell with other content. Class names may contain
 * commas and semicolons, so these separate only names that also occur alone. Throws DataInvalid for mixed separators.
 */
export function segmentLabels(
  { header, rows }: CsvRows,
  place: number,
  { file, columns }: SegmentSource,
): (row: Row) => readonly string[] | null {
  const cellOf = ({ values }: Row): string => (values[place] ?? '').trim();
  const cells = new Set(Array.from(rows, cellOf));
  const isCombined = (cell: string): boolean =>
    cell.includes('|') || (/[;,\n]/.test(cell) && cell.split(/[;,\n]/).every((part) => cells.has(part.trim())));
  const combined = [...cells].filter(isCombined).map((cell) => ({ values: [cell], line: 0 }));
  const separator =
    columns?.separator ?? findSeparator({ rows: combined, place: 0, column: `${file}: column "${header[place]}"` });
  return (row) => {
    const cell = cellOf(row);
    const list = row.structures?.get(place) ?? structureIn(cell);
    if (typeof list === 'object' && list !== null) return tagsInList(list);
    return separator !== null && cell.includes(separator) ? readTags(cell, separator) : [cell];
  };
}
