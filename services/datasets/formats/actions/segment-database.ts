// Reads the JSON that ActivityNet and other published sets have: an object `database` with each video by its name, and
// the segments of what happens there.

import path from 'node:path';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { z } from 'zod';
import { ignored } from '../annotations/classes/class-words.ts';
import { parsedBy } from '../annotations/parse-labels.ts';
import { setNamed } from '../folders/set-words.ts';
import { objectLists } from '../tables/json-objects.ts';
import { textOf } from '../texts/text-lists.ts';
import type { ListedVideo, ListedVideos } from './listed-video.ts';
import { momentFormat } from './moment-format.ts';

const schema = z.object({
  database: z.record(
    z.string(),
    z.object({
      subset: z.string().optional(),
      duration: z.number().optional(),
      annotations: z.array(z.object({ segment: z.tuple([z.number(), z.number()]), label: z.string() })).default([]),
    }),
  ),
});

/** The class by which THUMOS marks what nobody can judge. */
const unsure = 'Ambiguous';

export const segmentDatabase = momentFormat(
  'a JSON with a "database", as ActivityNet and THUMOS have it',
  async (source) => {
    const { file } = source;
    const text = objectLists.test(file) ? await textOf(file, source) : '';
    if (!/^\s*\{/.test(text) || !/"database"\s*:\s*\{/.test(text)) return null;
    const { database } = parsedBy(schema, jsonIn(text, file), () => file);
    const videos = Object.entries(database).map(([name, { subset = '', duration, annotations }]): ListedVideo => {
      const place = `${path.basename(file)}:${name}`;
      const moments = annotations.map(({ segment: [start, end], label }) => {
        return { name: label === unsure ? ignored : label, start, end, place };
      });
      // The script that fetches ActivityNet puts "v_" before the names of files.
      return { name, alias: `v_${name}`, set: setNamed(subset), seconds: duration, moments };
    });
    return { ...withSets(videos), misplaced: [] };
  },
  ({ database }) => typeof database === 'object' && database !== null,
);

function jsonIn(text: string, file: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new ThawError('DataInvalid', `${file}: found no JSON (${(cause as Error).message})`, { cause });
  }
}

/**
 * The videos with their sets. The labels of ActivityNet's test set are secret, so that it is left out, and THUMOS trains
 * on its validation set, because the videos of its training set are cut.
 */
function withSets(all: readonly ListedVideo[]): Pick<ListedVideos, 'videos' | 'warnings'> {
  const isSecret = (set: SplitName): boolean => all.every((video) => video.set !== set || video.moments.length === 0);
  const secret = splitNames.filter((set) => all.some((video) => video.set === set) && isSecret(set));
  const videos = all.filter(({ set }) => set === undefined || !secret.includes(set));
  const left = all.length - videos.length;
  const warnings =
    left === 0 ? [] : [`${plural(left, 'video')} left out: the ${secret.join(' and ')} set has no labelled moment`];
  if (videos.some(({ set }) => set === undefined))
    return { videos: videos.map((video) => ({ ...video, set: undefined })), warnings };
  if (videos.some(({ set }) => set === 'train')) return { videos, warnings };
  const trained = videos.map((video) => (video.set === 'validation' ? { ...video, set: 'train' as const } : video));
  return { videos: trained, warnings: [...warnings, 'there is no train set: the validation set is trained on'] };
}
