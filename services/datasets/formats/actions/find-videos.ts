// Finds the videos that a list names, and joins what several rows say of one.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { FileFinder } from '../find-file.ts';
import type { ListedMoment, ListedVideo, MomentSource } from './listed-video.ts';

export interface FoundVideo extends ListedVideo {
  /** Path below the list's folder; the listed name where the video is elsewhere, or missing. */
  readonly id: string;
  /** Absolute path; null where there is no such file. */
  readonly file: string | null;
}

/** The videos in the order in which the list first names them. Throws DataInvalid where rows contradict each other. */
export function findVideos(
  videos: Iterable<ListedVideo>,
  { file: list, of }: Pick<MomentSource, 'file' | 'of'>,
): FoundVideo[] {
  const root = path.dirname(list);
  const finder = new FileFinder({ folders: [root], others: [], extensions: of.extensions });
  const byName = new Map<string, string | null>();
  const found = new Map<string, FoundVideo & { readonly moments: ListedMoment[] }>();
  for (const video of videos) {
    const known = byName.get(video.name);
    const other = video.alias === undefined ? null : finder.find(video.alias);
    const file = known === undefined ? (finder.find(video.name) ?? other) : known;
    byName.set(video.name, file);
    const id = file?.startsWith(root + path.sep) ? path.relative(root, file) : video.name;
    const first = found.get(file ?? id);
    if (first) {
      requireSame(first, video, list);
      // Appending one by one: a video may have more moments than a call takes arguments.
      for (const moment of video.moments) first.moments.push(moment);
    } else {
      found.set(file ?? id, { ...video, moments: [...video.moments], id, file });
    }
  }
  return [...found.values()];
}

function requireSame(first: FoundVideo, video: ListedVideo, list: string): void {
  for (const what of ['set', 'group'] as const) {
    const [one = 'none', other = 'none'] = [first[what], video[what]];
    if (nameKey(one) === nameKey(other)) continue;
    const found = `${first.id} in the ${what} "${other}", and before in "${one}"`;
    const place = video.line === undefined ? list : `${list}:${video.line}`;
    throw new ThawError('DataInvalid', `${place}: found ${found}; expected one ${what} for each video`);
  }
}
