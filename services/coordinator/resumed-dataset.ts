// Opens the dataset of a resumed run from its stored manifest, and verifies that its samples have not changed.

import { isDeepStrictEqual } from 'node:util';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { parseJobFile } from '@thaw/common/job/parse.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type ChangedSample, firstChangedSample } from '@thaw/datasets/changed-sample.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import { folderOf, locate } from '@thaw/datasets/locate-source.ts';
import { filesOf } from '@thaw/datasets/remote/remote-listing.ts';
import { bucketRoot, webRoot } from '@thaw/fetching/remote-root.ts';
import type { PrepareOptions } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { StoredDataset } from '@thaw/plan/stored-dataset.ts';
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
): Promise<StoredDataset | ChangedSample | null> {
  const manifest = hasSameSource(options, saved) ? await findManifest(options.out, saved.dataDigest) : null;
  if (!manifest) return null;
  // A run of an earlier release has only a manifest. The current summary would describe another reading.
  const fallback = { missing: [], ...(current && datasetOf(current)), reading: { unused: [] } };
  const { remote, prompts, questions, ...facts }: SavedDataset = (await readSavedDataset(options.out)) ?? fallback;
  const samples = await locateSamples(manifest, { source: saved.resolved.data.source, remote }, options);
  if (!samples) return null;
  // Remote samples are compared with their ETags when they are read.
  const changed = samples.remote ? null : await firstChangedSample(samples, options);
  if (changed) return changed;
  const { task, data, model } = saved.resolved;
  const warnings = [changedWarning(manifest)];
  return {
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

/** Whether the settings that select and tokenize the samples are unchanged. The job digest does not cover them. */
function hasSameSource(options: PrepareOptions, saved: SavedJob): boolean {
  const [before, now] = [saved, options].map(({ jobText, fileName, set }) => {
    const { data, model, retention } = parseJobFile(jobText, fileName, set).job.spec;
    return [data.source, data.columns, data.encoding, data.ignore, data.split, model.input, retention?.source];
  });
  return isDeepStrictEqual(before, now);
}

/** Returns null if the dataset's folder does not exist. */
async function locateSamples(
  manifest: DataManifest,
  { source, remote }: Pick<SavedDataset, 'remote'> & { readonly source: string },
  options: ResumeOptions,
): Promise<Pick<IndexedDataset, 'manifest' | 'root' | 'remote'> | null> {
  const extracted = await withExtractedFile(manifest, options);
  if (extracted) return extracted;
  if (remote) {
    const { root, hasEtags } = remote;
    const opened = root.startsWith('s3:') ? bucketRoot(root, field, options.s3 ?? {}) : webRoot(`${root}/`, field);
    return { manifest, root, remote: filesOf(opened, hasEtags) };
  }
  const location = await locate(source, field, { ...options, baseDirectory: options.baseDir }).catch(() => null);
  return location === null ? null : { manifest, root: await folderOf(location) };
}

function changedWarning({ sets }: DataManifest): string {
  const samples = plural(sets.train.ids.length, 'training sample');
  return (
    'the dataset now reads differently, because it has changed or Thaw has been updated; this run continues with the ' +
    `${samples}, labels and splits that it started with. To train on the current dataset, start a new run`
  );
}
