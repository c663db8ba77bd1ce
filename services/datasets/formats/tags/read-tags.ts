// Reads the labels of a sample that may have several from one cell of a list: "run|jump", "run; jump", "run, jump", or a
// list as JSON and pandas write it.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Row } from '../tables/list-rows.ts';

/** What people put between labels, beside spaces, which may belong to a name. */
const separators = ['|', ';', ',', '\n'];

interface LabelCells {
  readonly rows: Iterable<Row>;
  readonly place: number;
  /** Name of the column with its list, for messages. */
  readonly column: string;
}

/** Finds what stands between labels; null where no cell has several. Throws DataInvalid where two things may do it. */
export function findSeparator({ rows, place, column }: LabelCells): string | null {
  const found = new Map<string, string>();
  let [areNumbers, haveSpaces] = [true, false];
  for (const { values, structures } of rows) {
    const cell = (values[place] ?? '').trim();
    if (cell === '' || structures?.has(place) || listIn(cell)) continue;
    for (const one of separators) if (!found.has(one) && cell.includes(one)) found.set(one, cell);
    areNumbers &&= /^\d+( +\d+)*$/.test(cell);
    haveSpaces ||= cell.includes(' ');
  }
  const [first, second] = found.keys();
  if (first === undefined) return areNumbers && haveSpaces ? ' ' : null;
  if (second === undefined) return first;
  const said = [...found].map(([one, cell]) => `${JSON.stringify(one)} as in "${cell}"`).join(' and ');
  const expected = `expected one thing between labels, or data.columns: {separator: ${JSON.stringify(first)}} to say which it is`;
  throw new ThawError('DataInvalid', `${column}: found ${said}; ${expected}`);
}

/** The labels in a cell, each once; none for an empty cell. */
export function readTags(cell: string, separator: string | null): readonly string[] {
  const text = cell.trim();
  return each(listIn(text) ?? (separator === null ? [text] : text.split(separator)));
}

/** The labels in a list of JSON, bare or as Label Studio has them; null for something else. */
export function tagsInList(value: object): readonly string[] | null {
  const list: unknown = 'choices' in value ? value.choices : value;
  const isList = Array.isArray(list) && list.every((one) => ['string', 'number', 'boolean'].includes(typeof one));
  return isList ? each(list.map(String)) : null;
}

function each(parts: readonly string[]): readonly string[] {
  return [...new Set(parts.map((part) => part.trim()))].filter((part) => part !== '');
}

/**
 * The items of a list in brackets: ["run", "jump"] of JSON, ['run', 'jump'] of Python, {"choices": ["run", "jump"]} of
 * Label Studio; null for other text.
 */
function listIn(cell: string): readonly string[] | null {
  const text = /^\{"choices": *(\[.*\])\}$/s.exec(cell)?.[1] ?? cell;
  if (!/^\[.*\]$/s.test(text)) return null;
  const quoted = Array.from(text.matchAll(/"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'/g), ([item, double, single]) => {
    return double === undefined ? (single ?? '').replace(/\\(.)/g, '$1') : (JSON.parse(item) as string);
  });
  return quoted.length > 0 ? quoted : text.slice(1, -1).split(',');
}
