// Finds the video files that an annotation file refers to, and merges the rows of each video.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { storageOf } from '../../storage/mounts.ts';
import { listedFiles } from '../joins/listed-files.ts';
import type { Row } from '../tables/table-rows.ts';
import type { ListedSegment, ListedVideo, SegmentSource } from './listed-video.ts';

export interface FoundVideo extends ListedVideo {
  /** Path relative to the annotation file's folder; the listed name if the video is elsewhere or missing. */
  readonly id: string;
  /** Absolute path; null if the file does not exist. */
  readonly file: string | null;
}

/** Returns the videos in order of first mention. Throws DataInvalid if rows contradict each other. */
export async function findVideos(
  videos: readonly ListedVideo[],
  source: SegmentSource,
): Promise<{ readonly videos: FoundVideo[]; readonly searched: string }> {
  const { file: list } = source;
  const root = path.dirname(list);
  const named = await filesByName(
    videos.map(({ name }) => name),
    source,
  );
  const unknown = videos.flatMap(({ name, alias }) => (alias === undefined || named.files.get(name) ? [] : [alias]));
  const aliased = await filesByName(unknown, source);
  const found = new Map<string, FoundVideo & { readonly segments: ListedSegment[] }>();
  for (const video of videos) {
    const file = named.files.get(video.name) ?? aliased.files.get(video.alias ?? '') ?? null;
    const id = file?.startsWith(root + path.sep) ? path.relative(root, file) : video.name;
    const first = found.get(file ?? id);
    if (first) {
      requireSame(first, video, list);
      // Append one by one: a spread could exceed the maximum number of arguments.
      for (const segment of video.segments) first.segments.push(segment);
    } else {
      found.set(file ?? id, { ...video, segments: [...video.segments], id, file });
    }
  }
  return { videos: [...found.values()], searched: named.searched };
}

/** Resolves names like the column of a clip table. */
async function filesByName(listed: readonly string[], source: SegmentSource) {
  const { file, dataset } = source;
  const names = [...new Set(listed)];
  await storageOf(file).include(() => names.map((name) => path.resolve(path.dirname(file), name)));
  const rowOf = (name: string, line: number): Row => ({ values: [name], line });
  const table = { header: ['path'], rows: names.map(rowOf), file, column: 0, dataset, searchesMissing: true };
  const { find, searched } = listedFiles(table, source);
  return { files: new Map(names.map((name, line) => [name, find(rowOf(name, line))])), searched };
}

function requireSame(first: FoundVideo, video: ListedVideo, list: string): void {
  for (const what of ['set', 'group'] as const) {
    const [one = 'none', other = 'none'] = [first[what], video[what]];
    if (nameKey(one) === nameKey(other)) continue;
    const noun = what === 'set' ? 'split' : what;
    const found = `${first.id} has the ${noun} "${other}" here, but "${one}" earlier`;
    const location = video.line === undefined ? list : `${list}:${video.line}`;
    throw new ThawError('DataInvalid', `${location}: ${found}; expected one ${noun} per video`);
  }
}
