// Reads action segments from a BORIS table ("Export events → Aggregated events"). BORIS times start at the
// observation's offset and run continuously across the videos of an observation.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { headText } from '../records/read-text.ts';
import { lastSecond, secondsFrom } from '../shared/times.ts';
import { readRows } from '../tables/csv-rows.ts';
import type { CsvRows, Row } from '../tables/table-rows.ts';
import { type BorisEvent, borisPlaylists, type Playlist } from './boris-playlists.ts';
import type { SegmentSource } from './listed-video.ts';
import { segmentFormat } from './segment-format.ts';
import { segmentsOf } from './segment-table.ts';

/** The columns that identify a BORIS table, and the standard segment columns that are derived from them. */
const borisColumns = ['Behavior', 'Behavior type', 'Start (s)', 'Stop (s)'];
const segmentColumns = ['path', 'start', 'end', 'label'];

const toolColumns = {
  used: [...borisColumns, 'Media file', 'Media file name', 'Source', 'Time offset (s)', 'Total length'],
  metadata:
    /^(Observation |Description|Total duration|Coding duration|FPS|Subject|Behavioral category|Image (index|file path)|Comment)/,
};

export const boris = segmentFormat('a BORIS export', async (source) => {
  if (!/\.[ct]sv$/i.test(source.file)) return null;
  await rejectTabularEvents(source.file);
  const list = await readRows({ ...source, encoding: source.encoding });
  const isBoris = borisColumns.every((name) => list.header.includes(name)) && !list.header.includes('path');
  if (!isBoris) return null;
  source.ledger.describe({ labels: 'column "Behavior" of state events' });
  return segmentsOf(await withColumns(list, source), source, toolColumns);
});

/** Throws DataInvalid for BORIS's other export, whose header may follow a description of the observation. */
async function rejectTabularEvents(file: string): Promise<void> {
  for (const line of (await headText(file)).split('\n')) {
    const names = line.split(/[,;\t]/).map((name) => name.replaceAll('"', '').trim());
    const hasStatus = names.includes('Behavior type') || names.includes('Status');
    if (
      !hasStatus ||
      !names.includes('Time') ||
      !names.includes('Behavior') ||
      names.some((name) => /^start/i.test(name))
    )
      continue;
    const expected = 'expected one row per state: use "Export events → Aggregated events"';
    throw new ThawError('DataInvalid', `${file}: found BORIS's tabular events, with START and STOP rows; ${expected}`);
  }
}

/** Adds the standard segment columns to the table, and drops point events, which have no duration. */
async function withColumns(list: CsvRows, source: SegmentSource): Promise<CsvRows> {
  const { header } = list;
  const events = Array.from(list.rows, (row): BorisEvent => {
    const cell = (name: string): string => row.values[header.indexOf(name)] ?? '';
    const offset = secondsFrom(cell('Time offset (s)')) || 0;
    // Older BORIS versions use another column name.
    const video = cell('Media file name') || cell('Media file');
    return {
      row,
      cell,
      video,
      start: secondsFrom(cell('Start (s)')) - offset,
      end: secondsFrom(cell('Stop (s)')) - offset,
    };
  });
  const { playlistOf, warnings } = await borisPlaylists(events, source);
  const rows = events.flatMap((event): Row[] => {
    const { row, cell } = event;
    if (cell('Behavior type') === 'POINT') {
      const remedy = 'only state events have a start and an end';
      source.ledger.skip({
        kind: 'row',
        name: 'POINT',
        value: cell('Behavior'),
        location: `${source.file}:${row.line}`,
        remedy,
      });
      return [];
    }
    const values = row.values.map((value, i) => (value === 'None' && header[i]?.startsWith('Modifier') ? '' : value));
    const timeText = (seconds: number, written: string): string =>
      Number.isNaN(seconds) || seconds === secondsFrom(written) ? written : String(Number(seconds.toFixed(3)));
    return partsOf(event, playlistOf(event)).map(({ video, start, end }) => {
      const times = [timeText(start, cell('Start (s)')), timeText(end, cell('Stop (s)'))];
      return { ...row, values: [...values, video, ...times, cell('Behavior')] };
    });
  });
  return { ...list, header: [...header, ...segmentColumns], rows, warnings: [...(list.warnings ?? []), ...warnings] };
}

type Part = Pick<BorisEvent, 'video' | 'start' | 'end'>;

/** Divides a state among the videos that it spans, with times from the start of each. */
function partsOf(event: Part, playlist: Playlist): Part[] {
  const first = playlist.findIndex(({ video }) => video === event.video);
  if (first < 0) return [event];
  const before = playlist.slice(0, first).reduce((sum, { seconds }) => sum + seconds, 0);
  let [start, end] = [event.start - before, event.end - before];
  const parts: Part[] = [];
  for (const [i, { video, seconds }] of playlist.slice(first).entries()) {
    const hasNext = first + i + 1 < playlist.length && seconds > 0;
    const continues = hasNext && (end > lastSecond(seconds) || start >= seconds);
    if (!continues) return [...parts, { video, start, end }];
    if (start < seconds) parts.push({ video, start, end: seconds });
    [start, end] = [Math.max(0, start - seconds), end - seconds];
  }
  return parts;
}
