// Formats action segments as a CSV file that Thaw can read as a dataset, with one row per segment. A video without
// segments still gets a row.

import path from 'node:path';
import { type Cell, csvText, formulaSafePath } from '@thaw/common/text/csv-text.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import type { PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';
import { fromStdin, type NamedFile } from '../inputs/named-file.ts';

export interface VideoPrediction extends NamedFile {
  readonly moments: readonly PredictedSegment[];
}

export const segmentColumns = ['path', 'start', 'end', 'label', 'score'] as const;

/** Returns the CSV text. Paths are relative to `folder`, where the file will be written. */
export function segmentsCsv(videos: readonly VideoPrediction[], folder: string): string {
  return csvText(segmentColumns, segmentRows(videos, folder));
}

/** `folder` is null for a file in a bucket. */
export function segmentRows(videos: readonly VideoPrediction[], folder: string | null): Cell[][] {
  return videos.flatMap((video): Cell[][] => {
    const file = formulaSafePath((folder && pathFrom(folder, video)) ?? video.name);
    if (video.moments.length === 0) return [[file, ...segmentColumns.slice(1).map(() => null)]];
    return video.moments.map((one) => [file, ...timesOf(one), one.class, rounded(one.score, 4)]);
  });
}

/** Returns the video's path relative to a folder, or null if it was read from stdin, a tar archive or a bucket. */
export function pathFrom(folder: string, { name, file, piece }: NamedFile): string | null {
  return name === fromStdin || piece || isMountedPath(file) ? null : path.relative(folder, file);
}

/** Rounds start and end to 0.01 s and keeps them distinct, because datasets may not contain empty time ranges. */
function timesOf({ start, end }: PredictedSegment): readonly [start: number, end: number] {
  const first = rounded(start, 2);
  return [first, Math.max(rounded(end, 2), rounded(first + 0.01, 2))];
}

function rounded(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}
