// Reads tables of BORIS, "Export events → Aggregated events", as lists of moments. Its times go on from one video of an
// observation to the next, and begin at the observation's offset.

import path from 'node:path';
import { plural } from '@thaw/common/text/number-text.ts';
import { readRows } from '../tables/csv-rows.ts';
import type { CsvRows, Row } from '../tables/list-rows.ts';
import { momentFormat } from './moment-format.ts';
import { momentsOf } from './moment-list.ts';

/** Columns that BORIS's tables have, and those under which a list of moments has the same. */
const ownNames = ['Behavior', 'Behavior type', 'Start (s)', 'Stop (s)'];
const added = ['path', 'start', 'end', 'label'];

export const boris = momentFormat('a table of BORIS', async (source) => {
  if (!/\.[ct]sv$/i.test(source.file)) return null;
  const list = await readRows({ ...source, encoding: source.encoding });
  const isOwn = ownNames.every((name) => list.header.includes(name)) && !list.header.includes('path');
  return isOwn ? momentsOf(withColumns(list), source) : null;
});

/** The table with further columns as a list of moments has them, and without what has no end. */
function withColumns(list: CsvRows): CsvRows {
  const { header, rows, warnings = [] } = list;
  const cellOf = ({ values }: Row, ...names: string[]): string =>
    names.map((name) => values[header.indexOf(name)]).find((value) => value !== undefined) ?? '';
  const isPoint = (row: Row): boolean => cellOf(row, 'Behavior type') === 'POINT';
  const states = function* (): Generator<Row> {
    for (const row of rows) {
      if (isPoint(row)) continue;
      // Tables of earlier versions have another name for it.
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
      const own = [file, inVideo('Start (s)'), inVideo('Stop (s)'), cellOf(row, 'Behavior')];
      yield { ...row, values: [...row.values, ...own] };
    }
  };
  const points = [...rows].filter(isPoint).length;
  const ofPoints = `${plural(points, 'point event')} of BORIS left out: only states have a start and an end`;
  return {
    ...list,
    header: [...header, ...added],
    rows: { [Symbol.iterator]: states },
    warnings: points > 0 ? [...warnings, ofPoints] : warnings,
  };
}

/** Seconds of the videos that the first player shows before this one: "player #1:a.mp4;b.mp4" with "10.0;20.0". */
function secondsBefore(file: string, all: { readonly source: string; readonly seconds: string }): number {
  const [source, seconds] = [all.source, all.seconds].map((one) => one.split('|')[0] ?? '');
  const files = (source ?? '').replace(/^player #\d+:/, '').split(';');
  const place = files.findIndex((one) => path.basename(one) === path.basename(file));
  const before = (seconds ?? '').split(';').slice(0, Math.max(0, place));
  return before.reduce((sum, one) => sum + (Number(one) || 0), 0);
}
