// Formats predictions as CSV: one row per sample, or per detected object or action segment.

import { type Cell, csvLines } from '@thaw/common/text/csv-text.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import type { PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';
import { segmentColumns, segmentRows, type VideoPrediction } from './segments-csv.ts';

export interface NamedPrediction {
  readonly name: string;
  /** The sample's file as seen from the CSV file, if names do not lead there. */
  readonly path?: string | undefined;
  /** The sample's text, if it came from a table. */
  readonly text?: string | undefined;
  /** The fields that `--json` prints too. */
  readonly fields: Fields;
  /** A video's action segments, which are written in the dataset format. */
  readonly video?: VideoPrediction | undefined;
}

/** Column names of a bounding box, in COCO order. */
const boxColumns = ['x', 'y', 'width', 'height'];

type Batches = Iterable<readonly NamedPrediction[]> | AsyncIterable<readonly NamedPrediction[]>;

/**
 * Yields the CSV text. It reads the predictions twice, because any of them may add a column. `folder` is where the file
 * will be written; null in a bucket.
 */
export async function* predictionsCsv(read: () => Batches, folder: string | null): AsyncGenerator<string> {
  const found = new Set<string>();
  for await (const batch of read()) {
    for (const row of batch.flatMap((one) => tableRows(one, folder)))
      for (const column of row.keys()) found.add(column);
  }
  if (found.has('file') && found.delete('path')) found.add('path');
  const columns = [...found];
  yield csvLines([columns]);
  for await (const batch of read())
    yield csvLines(
      batch.flatMap((one) => tableRows(one, folder)).map((row) => columns.map((column) => row.get(column))),
    );
}

function tableRows({ name, path, text, fields, video }: NamedPrediction, folder: string | null): Map<string, Cell>[] {
  if (video)
    return segmentRows([video], folder).map((row) => new Map(segmentColumns.map((column, i) => [column, row[i]])));
  const sampleCells: [string, Cell][] = text === undefined ? [] : [['text', text]];
  const pathCells: [string, Cell][] = path === undefined ? [] : [['path', path]];
  return rowsOf(fields).map((row) => new Map<string, Cell>([['file', name], ...sampleCells, ...row, ...pathCells]));
}

/** Returns the rows of one prediction. A sample without detections still gets a row. */
function rowsOf(fields: Fields): (readonly (readonly [string, Cell])[])[] {
  const { objects, ...others } = fields;
  const sampleCells = cellsOf(others);
  if (!Array.isArray(objects)) return [sampleCells];
  return objects.length === 0 ? [sampleCells] : objects.map((one) => [...sampleCells, ...cellsOf(one as Fields)]);
}

function cellsOf(fields: Fields): (readonly [string, Cell])[] {
  return Object.entries(fields).flatMap(([name, value]): (readonly [string, Cell])[] => {
    // Multiple labels share one cell, in the format that Thaw reads.
    if (Array.isArray(value) && name === 'labels') return [[name, value.join('|')]];
    if (Array.isArray(value) && name === 'moments') return [[name, value.map(momentText).join('|')]];
    if (Array.isArray(value) && name === 'undecoded') return [[name, value.map(rangeText).join('|')]];
    if (Array.isArray(value) && name === 'points') return value.flatMap(keypointCells);
    // A run-length encoded mask is too long for a cell.
    if (name === 'segmentation') return [];
    if (Array.isArray(value)) return value.map((one, i) => [boxColumns[i] ?? `${name} ${i}`, one as Cell]);
    if (value === null || typeof value !== 'object') return [[name, value as Cell]];
    return Object.entries(value).map(([inner, one]) => [`${name}: ${inner}`, one as Cell]);
  });
}

function rangeText({ start, end }: Pick<PredictedSegment, 'start' | 'end'>): string {
  return `${start.toFixed(2)}-${end.toFixed(2)}`;
}

function momentText(moment: PredictedSegment): string {
  return `${rangeText(moment)} ${moment.class}`;
}

function keypointCells({ name, ...numbers }: Fields): (readonly [string, Cell])[] {
  return Object.entries(numbers).map(([which, number]) => [`${name}: ${which}`, number as Cell]);
}
