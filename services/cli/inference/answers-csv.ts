// Writes answers as rows of a spreadsheet: one for each sample, or for each object or moment that was found in it.

import { type Cell, csvText } from '@thaw/common/text/csv-text.ts';
import { type AnsweredVideo, momentsCsv } from './moments-csv.ts';

type Fields = Readonly<Record<string, unknown>>;

export interface NamedAnswer {
  readonly name: string;
  /** The sample itself, where it is a text that stood in a list. */
  readonly text?: string | undefined;
  /** The fields that `--json` prints too. */
  readonly fields: Fields;
  /** The moments of a video, which are listed as data has them. */
  readonly video?: AnsweredVideo | undefined;
}

/** Names for the four numbers of a box, which COCO's results have too. */
const sidesOfBox = ['x', 'y', 'width', 'height'];

/** The text of the spreadsheet. `folder`: where it will lie. */
export function answersCsv(answers: readonly NamedAnswer[], folder: string): string {
  const videos = answers.flatMap(({ video }) => video ?? []);
  if (videos.length > 0) return momentsCsv(videos, folder);
  const rows = answers.flatMap(({ name, text, fields }) => {
    const own: [string, Cell][] = text === undefined ? [] : [['text', text]];
    return rowsOf(fields).map((row) => new Map<string, Cell>([['file', name], ...own, ...row]));
  });
  const columns = [...new Set(rows.flatMap((row) => [...row.keys()]))];
  return csvText(
    columns,
    rows.map((row) => columns.map((column) => row.get(column))),
  );
}

/** The rows of one answer. A sample in which nothing was found keeps its row. */
function rowsOf(fields: Fields): (readonly (readonly [string, Cell])[])[] {
  const { objects, ...others } = fields;
  const own = cellsOf(others);
  if (!Array.isArray(objects)) return [own];
  return objects.length === 0 ? [own] : objects.map((one) => [...own, ...cellsOf(one as Fields)]);
}

function cellsOf(fields: Fields): (readonly [string, Cell])[] {
  return Object.entries(fields).flatMap(([name, value]): (readonly [string, Cell])[] => {
    // Several labels stand in one cell, as Thaw reads them again.
    if (Array.isArray(value) && name === 'labels') return [[name, value.join('|')]];
    if (Array.isArray(value) && name === 'points') return value.flatMap(cellsOfPoint);
    // The runs of a mask are too long for a cell.
    if (name === 'segmentation') return [];
    if (Array.isArray(value)) return value.map((one, i) => [sidesOfBox[i] ?? `${name} ${i}`, one as Cell]);
    if (value === null || typeof value !== 'object') return [[name, value as Cell]];
    return Object.entries(value).map(([inner, one]) => [`${name}: ${inner}`, one as Cell]);
  });
}

function cellsOfPoint({ name, ...numbers }: Fields): (readonly [string, Cell])[] {
  return Object.entries(numbers).map(([which, number]) => [`${name}: ${which}`, number as Cell]);
}
