// Parses a multi-label cell: "run|jump", "run; jump", "run, jump", or a list in JSON or Python notation.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { booleanIn, structureIn } from '../shared/cell-values.ts';
import { areExceptions } from '../shared/typical.ts';
import type { Row } from '../tables/table-rows.ts';

/** Common label separators. The space is excluded, because it can be part of a name. */
const separators = ['|', ';', ',', '\n'];

interface LabelCells {
  readonly rows: Iterable<Row>;
  /** Index of the label column. */
  readonly position: number;
  /** The file and column name, for messages. */
  readonly column: string;
}

/**
 * Detects the label separator; null if no cell has several labels. A separator in a few odd cells does not count next
 * to a common one. Throws DataInvalid if two separators are common.
 */
export function findSeparator({ rows, position, column }: LabelCells): string | null {
  const seen = new Map<string, { readonly example: string; count: number }>();
  let [cells, numberCells, spacedCells] = [0, 0, 0];
  for (const { values, structures } of rows) {
    const cell = (values[position] ?? '').trim();
    if (cell === '' || structures?.has(position) || listIn(cell)) continue;
    for (const one of separators.filter((separator) => cell.includes(separator)))
      seen.set(one, { example: seen.get(one)?.example ?? cell, count: (seen.get(one)?.count ?? 0) + 1 });
    cells += 1;
    if (!/^\d+( +\d+)*$/.test(cell)) continue;
    numberCells += 1;
    if (cell.includes(' ')) spacedCells += 1;
  }
  const most = Math.max(0, ...Array.from(seen.values(), ({ count }) => count));
  if (spacedCells > most && areExceptions(cells - numberCells, cells)) return ' ';
  const found = [...seen].filter(([, { count }]) => !areExceptions(count, count + most));
  const [first, second] = found.map(([separator]) => separator);
  if (second === undefined) return first ?? null;
  const examples = found.map(([one, { example }]) => `${JSON.stringify(one)} as in "${example}"`).join(' and ');
  const expected = `expected one label separator; choose it with data.columns: {separator: ${JSON.stringify(first)}}`;
  throw new ThawError('DataInvalid', `${column}: found ${examples}; ${expected}`);
}

/** Returns the distinct labels in a cell. */
export function readTags(cell: string, separator: string | null): readonly string[] {
  const text = cell.trim();
  return distinct(listIn(text) ?? (separator === null ? [text] : text.split(separator)));
}

/** Returns the labels in an array, a Label Studio `choices` object, or an object of flags; null for anything else. */
export function tagsInList(value: object): readonly string[] | null {
  const flags = Array.isArray(value) ? null : Object.entries(value);
  if (flags?.every(([, flag]) => booleanIn(flag) !== undefined))
    return flags.flatMap(([name, flag]) => (booleanIn(flag) ? [name] : []));
  const list: unknown = 'choices' in value ? value.choices : value;
  const isList = Array.isArray(list) && list.every((one) => ['string', 'number', 'boolean'].includes(typeof one));
  return isList ? distinct(list.map(String)) : null;
}

function distinct(parts: readonly string[]): readonly string[] {
  return [...new Set(parts.map((part) => part.trim()))].filter((part) => part !== '');
}

/**
 * Parses a list in JSON or Python notation, which may lack quotation marks: [run, jump]. Returns null for other text.
 */
function listIn(cell: string): readonly string[] | null {
  if (cell === 'set()') return [];
  // Numbers in a plain list keep their spelling, such as 01 or 1.0.
  const parsed = /^\[([^\s,]+, *)*[^\s,]*\]$/.test(cell) && !/['"(]/.test(cell) ? cell : structureIn(cell);
  const tags = parsed instanceof Object && tagsInList(parsed);
  if (tags) return tags;
  const text = /^\{"choices": *(\[.*\])\}$/s.exec(cell)?.[1] ?? cell;
  if (!/^\[.*\]$/s.test(text)) return null;
  const quoted = Array.from(text.matchAll(/"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'/g), ([item, double, single]) => {
    return double === undefined ? (single ?? '').replace(/\\(.)/g, '$1') : String([structureIn(`[${item}]`)].flat()[0]);
  });
  return quoted.length > 0 ? quoted : text.slice(1, -1).split(',');
}
