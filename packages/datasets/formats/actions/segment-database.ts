// Reads the JSON format of ActivityNet and other public datasets: an object that maps video names to their action
// segments, under the key `database` or at the top level.

import path from 'node:path';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { z } from 'zod';
import { ignored } from '../annotations/classes/reserved-classes.ts';
import { numberSchema, parseWithSchema } from '../annotations/parse-labels.ts';
import { jsonFileNames } from '../records/json-objects.ts';
import { textOf } from '../records/read-text.ts';
import { splitNamed } from '../shared/split-names.ts';
import type { ListedVideo, ListedVideos, SegmentSource } from './listed-video.ts';
import { segmentFormat } from './segment-format.ts';

const schema = z.looseObject({
  database: z.record(
    z.string(),
    z.looseObject({
      subset: z.string().optional(),
      duration: numberSchema.optional(),
      duration_second: numberSchema.optional(),
      annotations: z
        .array(z.looseObject({ segment: z.tuple([numberSchema, numberSchema]), label: z.string() }))
        .default([]),
    }),
  ),
});

const videoMetadata = ['resolution', 'fps', 'frame', 'frames', 'frame_num', 'duration_frame', 'feature_frame', 'rfps'];
const segmentFields = { parent: 'annotations', used: ['segment', 'label'], metadata: ['label_id', 'segment(frames)'] };

/** The class that THUMOS gives to ambiguous segments. */
const ambiguousClass = 'Ambiguous';

export const segmentDatabase = segmentFormat(
  'ActivityNet or THUMOS JSON',
  async (source) => {
    const { file, ledger } = source;
    const text = jsonFileNames.test(file) ? await textOf(file, source) : '';
    const json = databaseIn(text, file);
    if (!json) return null;
    const parsed = parseWithSchema(schema, json, () => file);
    const { database } = parsed;
    ledger.useFields(parsed, { used: ['database'], metadata: ['taxonomy'] }, file);
    const hasSplits =
      !ledger.ignore.hasName('subset') && Object.values(database).every(({ subset = '' }) => splitNamed(subset));
    const used = ['duration', 'duration_second', 'annotations', ...(hasSplits ? ['subset'] : [])];
    for (const [name, video] of Object.entries(database)) {
      ledger.useFields(video, { used, metadata: videoMetadata }, `${file}:${name}`);
      for (const segment of video.annotations) ledger.useFields(segment, segmentFields, `${file}:${name}`);
    }
    ledger.describe({ labels: 'field "annotations"', ...(hasSplits && { splits: 'field "subset"' }) });
    const videos = Object.entries(database).map(([name, video]): ListedVideo => {
      const { subset = '', duration = video.duration_second, annotations } = video;
      const location = `${path.basename(file)}:${name}`;
      const segments = annotations.map(({ segment: [start, end], label }) => {
        return { name: label === ambiguousClass ? ignored : label, start, end, location };
      });
      // ActivityNet's download script prefixes file names with "v_".
      return { name, alias: `v_${name}`, set: splitNamed(subset), seconds: duration, segments };
    });
    return { ...withSplits(videos, source), misplaced: [] };
  },
  ({ database }) => isFields(database),
);

/** Returns the file's content with its videos under `database`; null if it has another format. */
function databaseIn(text: string, file: string): unknown {
  if (!/^\s*\{/.test(text)) return null;
  if (/"database"\s*:\s*\{/.test(text)) return jsonIn(text, file);
  if (!/^\s*\{\s*"[^"]*"\s*:\s*\{/.test(text) || !/"segment"\s*:/.test(text) || /^\s*\{.*\}\s*\n\s*\{/.test(text))
    return null;
  const database = jsonIn(text, file);
  return isFields(database) && areVideos(database) ? { database } : null;
}

function areVideos(object: Fields): boolean {
  const values = Object.values(object);
  const annotations = values.flatMap((video) => (isFields(video) && video.annotations) || []);
  return (
    values.every(isFields) && annotations.length > 0 && annotations.every((one) => isFields(one) && 'segment' in one)
  );
}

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
function withSplits(
  all: readonly ListedVideo[],
  { ledger, file }: SegmentSource,
): Pick<ListedVideos, 'videos' | 'warnings'> {
  const isUnlabeled = (set: SplitName): boolean =>
    all.every((video) => video.set !== set || video.segments.length === 0);
  const unlabeledSplits = splitNames.filter((set) => all.some((video) => video.set === set) && isUnlabeled(set));
  const videos = all.filter(({ set }) => set === undefined || !unlabeledSplits.includes(set));
  for (const { name, set } of all)
    if (set && unlabeledSplits.includes(set))
      ledger.skip({ kind: 'row', name: `unlabeled ${set}`, value: name, location: file, isMetadata: set === 'test' });
  if (ledger.ignore.hasName('subset') || videos.some(({ set }) => set === undefined))
    return { videos: videos.map((video) => ({ ...video, set: undefined })), warnings: [] };
  if (videos.some(({ set }) => set === 'train')) return { videos, warnings: [] };
  const trained = videos.map((video) => (video.set === 'validation' ? { ...video, set: 'train' as const } : video));
  return { videos: trained, warnings: ['there is no training set; training on the validation set'] };
}
