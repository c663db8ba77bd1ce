// Opens the dataset of a resumed run from its stored manifest, and verifies that its samples have not changed. Objects
// in a bucket that have changed become bad samples, within the job's limit.

import { isDeepStrictEqual } from 'node:util';
import { type BadSampleLimit, badSampleLimitOf, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import { digestOf } from '@thaw/common/data/digest.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { columnsOf, type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type ChangedSample, firstChangedSample } from '@thaw/datasets/changed-sample.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import { folderOf, locate } from '@thaw/datasets/locate-source.ts';
import { changedObjects } from '@thaw/datasets/remote/changed-object.ts';
import { filesOf } from '@thaw/datasets/remote/remote-files.ts';
import { bucketRoot, webRoot } from '@thaw/fetching/remote-root.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import type { PrepareOptions } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { StoredDataset } from '@thaw/plan/stored-dataset.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import {
  datasetOf,
  findManifest,
  readSavedDataset,
  type SavedDataset,
  withExtractedFile,
} from './output/saved-dataset.ts';
import type { SavedJob } from './output/saved-job.ts';

export interface ResumeOptions extends PrepareOptions {
  /** The run's output folder. */
  readonly out: string;
  /** Shows a warning to the user who resumes the run. */
  readonly warn?: ((message: string) => void) | undefined;
  /** True if the run is still going, and only its coordinator is new. */
  readonly isFailover?: boolean;
  /** True if the user has only submitted a job with the run's name, and may mean a new run. */
  readonly isImplicit?: boolean;
}

const field = 'spec.data.source';

/**
 * Returns the run's dataset, or the first sample that has changed. Returns null if the run has no manifest, or if the
 * job file now describes another dataset. `current` is the job prepared from the current files, or null.
 */
export async function openStoredDataset(
  options: ResumeOptions,
  saved: SavedJob,
  current: PreparedJob | null,
): Promise<(StoredDataset & Pick<PreparedJob, 'unavailable'>) | ChangedSample | null> {
  const source = sourceChange(options, saved);
  const manifest = source.hasSameSettings ? await findManifest(options.out, saved.dataDigest) : null;
  if (!manifest) return null;
  // A run of an earlier release has only a manifest. The current summary would describe another reading.
  const fallback = { missing: [], ...(current && datasetOf(current)), reading: { unused: [] } };
  const facts: SavedDataset = (await readSavedDataset(options.out)) ?? fallback;
  const limit = badSampleLimitOf(parseJobFile(options.jobText, options.fileName, options.set).job.spec.data);
  const stored = { manifest, facts, source, limit };
  const samples = facts.remote ? await remoteSamples(stored, current, options) : await localSamples(stored, options);
  if (!samples || 'change' in samples) return samples;
  const { unavailable = [], ...readable } = samples;
  const warning = unavailable.length > 0 ? unavailableWarning(unavailable) : changedWarning(manifest);
  return { ...storedDataset(saved, facts, readable, [warning]), unavailable };
}

/**
 * Returns a run's remote dataset without asking its server; null for a local or moved one. Samples are still compared
 * with their ETags when they are read.
 */
export async function openUnlistedDataset(options: ResumeOptions, saved: SavedJob): Promise<StoredDataset | null> {
  const { hasSameSettings, hasMoved } = sourceChange(options, saved);
  const facts = await readSavedDataset(options.out);
  if (!facts?.remote || !hasSameSettings || hasMoved) return null;
  const manifest = await findManifest(options.out, saved.dataDigest);
  const { root, hasEtags } = facts.remote;
  return (
    manifest && storedDataset(saved, facts, { manifest, root, remote: filesOf(openRoot(root, options), hasEtags) }, [])
  );
}

/**
 * Throws OutputConflict if the dataset is another one, or has been relabeled. Samples that were added or removed do not
 * count, because a large bucket rarely stays the same for the duration of a job.
 */
export async function requireSameSamples({ job, manifest }: PreparedJob, saved: SavedJob, out: string): Promise<void> {
  if (manifest.digest === saved.dataDigest) return;
  const { source } = saved.resolved.data;
  if (job.data.source !== source) throw new ThawError('OutputConflict', `the dataset is no longer ${source}`);
  const before = new Map(labelsIn((await findManifest(out, saved.dataDigest)) ?? manifest));
  for (const [id, label] of labelsIn(manifest))
    if ((before.get(id) ?? label) !== label) throw new ThawError('OutputConflict', `the label of ${id} has changed`);
}

function* labelsIn({ sets, classes }: DataManifest): Generator<[id: string, label: string | number]> {
  for (const { ids, labels, regions } of splitNames.map((split) => sets[split])) {
    for (let row = 0; row < ids.length; row++) {
      const [label = 0, annotations] = [labels[row], regions?.at(row)];
      yield [ids.at(row) as string, annotations ? digestOf(annotations) : (classes[label] ?? label)];
    }
  }
}

type Samples = Pick<IndexedDataset, 'manifest' | 'root' | 'remote'> & Pick<PreparedJob, 'unavailable'>;

function storedDataset(
  { resolved: { task, data, model } }: SavedJob,
  { remote: _, prompts, questions, clipSeconds, ...facts }: SavedDataset,
  samples: Samples,
  warnings: string[],
): StoredDataset {
  return {
    clipSeconds,
    data: {
      ...facts,
      ...samples,
      format: data.format,
      dividedBy: 'fractions',
      warnings,
      listingWarnings: warnings,
      ...('hasPairs' in model.preprocessing && { arePairs: true }),
    },
    settings: modalityOf(task).openChunker && model.preprocessing,
    prompts,
    questions,
  };
}

interface SourceChange {
  /** The `data.source` of the job file now. */
  readonly location: string;
  readonly hasMoved: boolean;
  /** Whether the settings that select and tokenize the samples are unchanged. The job digest does not cover them. */
  readonly hasSameSettings: boolean;
}

function sourceChange(options: PrepareOptions, saved: SavedJob): SourceChange {
  const read = ({ jobText, fileName, set }: PrepareOptions | SavedJob) => {
    const { data, model, retention } = parseJobFile(jobText, fileName, set).job.spec;
    const settings = [data.columns, data.encoding, data.ignore, data.split, model.input, retention?.source];
    return { location: data.source, settings };
  };
  const [before, { location, settings }] = [read(saved), read(options)];
  return {
    location,
    hasMoved: location !== before.location,
    hasSameSettings: isDeepStrictEqual(before.settings, settings),
  };
}

interface StoredRun {
  readonly manifest: DataManifest;
  readonly facts: SavedDataset;
  readonly source: SourceChange;
  readonly limit: BadSampleLimit;
}

/** Returns null if the dataset's folder does not exist. */
async function localSamples(
  { manifest, source }: StoredRun,
  options: ResumeOptions,
): Promise<Samples | ChangedSample | null> {
  const verified = async (samples: Samples) => (await firstChangedSample(samples, options)) ?? samples;
  const extracted = await withExtractedFile(manifest, options);
  // Extracted samples cannot show whether a dataset at another location is the one that they came from.
  if (extracted) return source.hasMoved ? null : verified(extracted);
  const location = await locate(source.location, field, { ...options, baseDirectory: options.baseDir }).catch(
    () => null,
  );
  return location === null ? null : verified({ manifest, root: await folderOf(location) });
}

/** Returns null if the dataset has moved to a location where its samples cannot be verified. */
async function remoteSamples(
  { manifest, facts, source, limit }: StoredRun,
  current: PreparedJob | null,
  options: ResumeOptions,
): Promise<Samples | ChangedSample | null> {
  const location = source.hasMoved ? current && datasetOf(current).remote : facts.remote;
  if (!location) return null;
  const root = openRoot(location.root, options);
  const samples = { manifest, root: location.root, remote: filesOf(root, location.hasEtags) };
  // A web server has no listing.
  if (!('bucket' in root)) return source.hasMoved ? null : samples;
  const unavailable = await changedObjects(root, manifest, current?.manifest);
  const [, overLimit] =
    [...groupBy(unavailable, ({ split }) => split)].find(
      ([split, { length }]) => length > badSamplesAllowed(limit, columnsOf(manifest, split).ids.length),
    ) ?? [];
  return overLimit?.[0] ?? { ...samples, unavailable };
}

function openRoot(root: string, { s3 = {} }: ResumeOptions) {
  return root.startsWith('s3:') ? bucketRoot(root, field, s3) : webRoot(`${root}/`, field);
}

function unavailableWarning(samples: NonNullable<PreparedJob['unavailable']>): string {
  const found = `the bucket has deleted or replaced ${plural(samples.length, 'sample')}, such as ${samples[0]?.id}`;
  return `${found}; this run continues with the rest of the dataset that it started with`;
}

function changedWarning({ sets }: DataManifest): string {
  const samples = plural(sets.train.ids.length, 'training sample');
  return (
    'the dataset now reads differently, because it has changed or Thaw has been updated; this run continues with the ' +
    `${samples}, labels and splits that it started with. To train on the current dataset, start a new run`
  );
}
