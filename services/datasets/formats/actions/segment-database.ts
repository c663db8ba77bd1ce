// Reads the JSON format of ActivityNet and other public datasets: a `database` object that maps video names to their
// action segments.

import path from 'node:path';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { z } from 'zod';
import { ignored } from '../annotations/classes/reserved-classes.ts';
import { parseWithSchema } from '../annotations/parse-labels.ts';
import { jsonFileNames } from '../records/json-objects.ts';
import { textOf } from '../records/read-text.ts';
import { splitNamed } from '../shared/split-names.ts';
import type { ListedVideo, ListedVideos } from './listed-video.ts';
import { segmentFormat } from './segment-format.ts';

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

/** The class that THUMOS gives to ambiguous segments. */
const ambiguousClass = 'Ambiguous';

export const segmentDatabase = segmentFormat(
  'ActivityNet or THUMOS JSON with a "database" key',
  async (source) => {
    const { file } = source;
    const text = jsonFileNames.test(file) ? await textOf(file, source) : '';
    if (!/^\s*\{/.test(text) || !/"database"\s*:\s*\{/.test(text)) return null;
    const { database } = parseWithSchema(schema, jsonIn(text, file), () => file);
    const videos = Object.entries(database).map(([name, { subset = '', duration, annotations }]): ListedVideo => {
      const location = `${path.basename(file)}:${name}`;
      const segments = annotations.map(({ segment: [start, end], label }) => {
        return { name: label === ambiguousClass ? ignored : label, start, end, location };
      });
      // ActivityNet's download script prefixes file names with "v_".
      return { name, alias: `v_${name}`, set: splitNamed(subset), seconds: duration, moments: segments };
    });
    return { ...withSplits(videos), misplaced: [] };
  },
  ({ database }) => typeof database === 'object' && database !== null,
);

function jsonIn(text: string, file: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new ThawError('DataInvalid', `${file}: invalid JSON (${(cause as Error).message})`, { cause });
  }
}

/**
 * Assigns the videos to splits. ActivityNet's test set is skipped because its labels are withheld. THUMOS trains on its
 * validation set because its training videos are trimmed.
 */
function withSplits(all: readonly ListedVideo[]): Pick<ListedVideos, 'videos' | 'warnings'> {
  const isUnlabeled = (set: SplitName): boolean =>
    all.every((video) => video.set !== set || video.moments.length === 0);
  const unlabeledSplits = splitNames.filter((set) => all.some((video) => video.set === set) && isUnlabeled(set));
  const videos = all.filter(({ set }) => set === undefined || !unlabeledSplits.includes(set));
  const skippedCount = all.length - videos.length;
  const warnings =
    skippedCount === 0
      ? []
      : [`skipped ${plural(skippedCount, 'video')}: the ${unlabeledSplits.join(' and ')} set has no labeled segment`];
  if (videos.some(({ set }) => set === undefined))
    return { videos: videos.map((video) => ({ ...video, set: undefined })), warnings };
  if (videos.some(({ set }) => set === 'train')) return { videos, warnings };
  const trained = videos.map((video) => (video.set === 'validation' ? { ...video, set: 'train' as const } : video));
  return { videos: trained, warnings: [...warnings, 'there is no training set; training on the validation set'] };
}
