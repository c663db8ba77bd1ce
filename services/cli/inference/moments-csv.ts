// Writes moments of videos as a list, which Thaw reads as data and a spreadsheet opens: a row for each moment. A video
// in which nothing was found keeps its row.

import path from 'node:path';
import type { FoundMoment } from '@thaw/common/objectives/action-detection/found-moment.ts';
import { type Cell, csvText, unlikeFormula } from '@thaw/common/text/csv-text.ts';
import { fromStdin, type NamedFile } from './list-files.ts';

export interface AnsweredVideo extends Pick<NamedFile, 'name' | 'file'> {
  readonly moments: readonly FoundMoment[];
}

const columns = ['path', 'start', 'end', 'label', 'score'] as const;

/** The text of the list. `folder`: where it will lie, as paths in a list start there. */
export function momentsCsv(videos: readonly AnsweredVideo[], folder: string): string {
  const rows = videos.flatMap((video): Cell[][] => {
    const file = unlikeFormula(pathFrom(folder, video) ?? video.name);
    if (video.moments.length === 0) return [[file, ...columns.slice(1).map(() => null)]];
    return video.moments.map((one) => [file, ...timesOf(one), one.class, rounded(one.score, 4)]);
  });
  return csvText(columns, rows);
}

/** The video's path from a folder on; null for one that came by a pipe and is gone afterwards. */
export function pathFrom(folder: string, { name, file }: Pick<NamedFile, 'name' | 'file'>): string | null {
  return name === fromStdin ? null : path.relative(folder, file);
}

/** Start and end in hundredths of a second. They differ, because a stretch without length is refused as data. */
function timesOf({ start, end }: FoundMoment): readonly [start: number, end: number] {
  const first = rounded(start, 2);
  return [first, Math.max(rounded(end, 2), rounded(first + 0.01, 2))];
}

function rounded(value: number, places: number): number {
  return Number(value.toFixed(places));
}
