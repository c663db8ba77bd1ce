// Reads action segments from a BORIS table ("Export events → Aggregated events"). BORIS times start at the
// observation's offset and run continuously across the videos of an observation.

import path from 'node:path';
import { plural } from '@thaw/common/text/number-text.ts';
import { readRows } from '../tables/csv-rows.ts';
import type { CsvRows, Row } from '../tables/table-rows.ts';
import { segmentFormat } from './segment-format.ts';
import { segmentsOf } from './segment-table.ts';

/** The columns that identify a BORIS table, and the standard segment columns that are derived from them. */
const borisColumns = ['Behavior', 'Behavior type', 'Start (s)', 'Stop (s)'];
const segmentColumns = ['path', 'start', 'end', 'label'];

export const boris = segmentFormat('a BORIS export', async (source) => {
  if (!/\.[ct]sv$/i.test(source.file)) return null;
  const list = await readRows({ ...source, encoding: source.encoding });
  const isBoris = borisColumns.every((name) => list.header.includes(name)) && !list.header.includes('path');
  return isBoris ? segmentsOf(withColumns(list), source) : null;
});

/** Adds the standard segment columns to the table, and drops point events, which have no duration. */
function withColumns(list: CsvRows): CsvRows {
  const { header, rows, warnings = [] } = list;
  const cellOf = ({ values }: Row, ...names: string[]): string =>
    names.map((name) => values[header.indexOf(name)]).find((value) => value !== undefined) ?? '';
  const isPoint = (row: Row): boolean => cellOf(row, 'Behavior type') === 'POINT';
  const states = function* (): Generator<Row> {
    for (const row of rows) {
      if (isPoint(row)) continue;
      // Older BORIS versions use another column name.
      const file = cellOf(row, 'Media file name', 'Media file');
      const before = secondsBefore(file, {
        source: cellOf(row, 'Source'),
        seconds: cellOf(row, 'Media duration (s)'),
      });
      const offset = before + (Number(cellOf(row, 'Time offset (s)')) || 0);
      const inVideo = (name: string): string => {
        const time = cellOf(row, name);
        return offset === 0 || time === '' ? time : String(Number((Number(time) - offset).toFixed(3)));
      };
      const segmentCells = [file, inVideo('Start (s)'), inVideo('Stop (s)'), cellOf(row, 'Behavior')];
      yield { ...row, values: [...row.values, ...segmentCells] };
    }
  };
  const points = [...rows].filter(isPoint).length;
  const pointWarning = `skipped ${plural(points, 'BORIS point event')}: only state events have a start and an end`;
  return {
    ...list,
    header: [...header, ...segmentColumns],
    rows: { [Symbol.iterator]: states },
    warnings: points > 0 ? [...warnings, pointWarning] : warnings,
  };
}

/**
 * Returns the total duration of the first player's videos before this one, from values such as "player #1:a.mp4;b.mp4"
 * and "10.0;20.0".
 */
function secondsBefore(file: string, all: { readonly source: string; readonly seconds: string }): number {
  const [source, seconds] = [all.source, all.seconds].map((one) => one.split('|')[0] ?? '');
  const files = (source ?? '').replace(/^player #\d+:/, '').split(';');
  const index = files.findIndex((one) => path.basename(one) === path.basename(file));
  const before = (seconds ?? '').split(';').slice(0, Math.max(0, index));
  return before.reduce((sum, one) => sum + (Number(one) || 0), 0);
}
