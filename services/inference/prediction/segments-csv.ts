// Formats action segments as a CSV file that Thaw can read as a dataset, with one row per segment. A video without
// segments still gets a row.

import path from 'node:path';
import type { PredictedSegment } from '@thaw/common/objectives/action-detection/action-segment.ts';
import { type Cell, csvText, formulaSafePath } from '@thaw/common/text/csv-text.ts';
import { fromStdin, type NamedFile } from '../inputs/list-files.ts';

export interface VideoPrediction extends Pick<NamedFile, 'name' | 'file'> {
  readonly moments: readonly PredictedSegment[];
}

const columns = ['path', 'start', 'end', 'label', 'score'] as const;

/** Returns the CSV text. Paths are relative to `folder`, where the file will be written. */
export function segmentsCsv(videos: readonly VideoPrediction[], folder: string): string {
  const rows = videos.flatMap((video): Cell[][] => {
    const file = formulaSafePath(pathFrom(folder, video) ?? video.name);
    if (video.moments.length === 0) return [[file, ...columns.slice(1).map(() => null)]];
    return video.moments.map((one) => [file, ...timesOf(one), one.class, rounded(one.score, 4)]);
  });
  return csvText(columns, rows);
}

/** Returns the video's path relative to a folder, or null if it was read from stdin or a bucket. */
export function pathFrom(folder: string, { name, file }: Pick<NamedFile, 'name' | 'file'>): string | null {
  return name === fromStdin || name.startsWith('s3://') ? null : path.relative(folder, file);
}

/** Rounds start and end to 0.01 s and keeps them distinct, because datasets may not contain empty time ranges. */
function timesOf({ start, end }: PredictedSegment): readonly [start: number, end: number] {
  const first = rounded(start, 2);
  return [first, Math.max(rounded(end, 2), rounded(first + 0.01, 2))];
}

function rounded(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}
