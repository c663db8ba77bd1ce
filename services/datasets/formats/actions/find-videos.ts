// Finds the video files that an annotation file refers to, and merges the rows of each video.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { FileFinder } from '../shared/find-file.ts';
import type { ListedSegment, ListedVideo, SegmentSource } from './listed-video.ts';

export interface FoundVideo extends ListedVideo {
  /** Path relative to the annotation file's folder; the listed name if the video is elsewhere or missing. */
  readonly id: string;
  /** Absolute path; null if the file does not exist. */
  readonly file: string | null;
}

/** Returns the videos in order of first mention. Throws DataInvalid if rows contradict each other. */
export function findVideos(
  videos: readonly ListedVideo[],
  { file: list, of, dataRules }: Pick<SegmentSource, 'file' | 'of' | 'dataRules'>,
): { readonly videos: FoundVideo[]; readonly searched: string } {
  const root = path.dirname(list);
  const listed = () => videos.map(({ name }) => name);
  const finder = new FileFinder({ folders: [root], below: root, extensions: of.extensions, listed, dataRules });
  const byName = new Map<string, string | null>();
  const found = new Map<string, FoundVideo & { readonly segments: ListedSegment[] }>();
  for (const video of videos) {
    const known = byName.get(video.name);
    const file =
      known === undefined ? (finder.find(video.name) ?? (video.alias ? finder.find(video.alias) : null)) : known;
    byName.set(video.name, file);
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
  return { videos: [...found.values()], searched: finder.searched };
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
