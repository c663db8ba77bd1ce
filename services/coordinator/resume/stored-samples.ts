// Opens the dataset of a resumed run from its stored manifest, and verifies that its samples have not changed. Objects
// in a bucket that have changed become bad samples, within the job's limit.

import { badSampleLimitOf, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import { digestOf } from '@thaw/common/data/digest.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { columnsOf, type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { shownSource } from '@thaw/common/errors/without-secrets.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type ChangedSample, firstChangedSample } from '@thaw/datasets/changed-sample.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import { folderOf, locate } from '@thaw/datasets/locate-source.ts';
import { changedObjects } from '@thaw/datasets/remote/changed-object.ts';
import { filesOf, isRemoteData } from '@thaw/datasets/remote/remote-files.ts';
import { bucketRoot, webRoot } from '@thaw/fetching/remote-root.ts';
import type { EditedRun } from '@thaw/job/corrected-stages.ts';
import { differences } from '@thaw/job/differences.ts';
import { jobChanged, runChanged } from '@thaw/job/resumed-job.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { StoredDataset } from '@thaw/plan/stored-dataset.ts';
import type { SavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { datasetOf, readSavedDataset, type SavedDataset, withExtractedFile } from '../output/saved-dataset.ts';

export interface ResumeOptions extends PrepareOptions {
  /** The run's output folder. */
  readonly out: string;
  /** Shows a warning to the user who resumes the run. */
  readonly warn?: ((message: string) => void) | undefined;
  /** True if the run is still going, and only its coordinator is new. */
  readonly isFailover?: boolean;
  /** True if the user has only submitted a job with the run's name, and may mean a new run. */
  readonly isImplicit?: boolean;
  /** True if the run only exports its model, for which it needs no samples. */
  readonly finish?: boolean | undefined;
}

export interface RunSamples extends Pick<PreparedJob, 'unavailable'> {
  readonly dataset: StoredDataset;
  /** What a new run of the job file would be; null if it cannot start, and in a failover that lists no bucket. */
  readonly current: PreparedJob | null;
  /** With `finish`: why the samples cannot be read. */
  readonly lacksSamples?: string;
}

type Run = { readonly saved: SavedJob; readonly manifest: DataManifest | null };

const field = 'spec.data.source';

/** Throws OutputConflict if a sample has changed, and the errors of prepareJob() if the dataset cannot be opened. */
export async function openSamples(options: ResumeOptions, run: Run, edit: EditedRun): Promise<RunSamples> {
  const { saved, manifest } = run;
  const summary = await readSavedDataset(options.out);
  const hasMoved = edit.now.data.source !== edit.before.data.source;
  const [setting] = differences(selectionOf(edit.before), selectionOf(edit.now));
  if (options.isFailover && manifest && summary?.remote && !hasMoved && !setting) {
    // Samples are still compared with their ETags when they are read.
    const { root, hasEtags } = summary.remote;
    const samples = { manifest, root, remote: filesOf(openRoot(root, options), hasEtags) };
    return { dataset: storedDataset(saved, summary, samples, []), current: null };
  }
  const attempt = await prepareJob(options).catch((thrown: unknown) => ({ thrown }));
  const current = 'thrown' in attempt ? null : attempt;
  if (current?.manifest.digest === saved.dataDigest) {
    const samples = {
      manifest: current.manifest,
      root: current.dataRoot,
      ...(current.remote && { remote: current.remote }),
      ...(current.texts && { texts: current.texts }),
    };
    return { dataset: storedDataset(saved, datasetOf(current), samples, current.dataWarnings), current };
  }
  if (current && options.isImplicit) requireSameSamples(current, run);
  const thrown = 'thrown' in attempt ? attempt.thrown : null;
  if (setting) throw thrown ?? jobChanged(setting);
  if (!manifest) throw thrown ?? lostPart('list of samples', saved);
  // Without a summary, the current one would describe another reading.
  const facts = summary ?? { missing: [], ...(current && datasetOf(current)), reading: { unused: [] } };
  const stored = { manifest: withMovedRetention(manifest, current), facts, hasMoved, data: edit.now.data };
  const isUnreachable = isRemoteData(saved.resolved.data.source) && isAccessError(thrown);
  const samples = isUnreachable
    ? null
    : await (facts.remote ? remoteSamples(stored, current, options) : localSamples(stored, options));
  if (samples && !('change' in samples)) {
    const { unavailable = [], ...readable } = samples;
    const warning = unavailable.length > 0 ? unavailableWarning(unavailable) : changedWarning(manifest);
    options.warn?.(warning);
    return { dataset: storedDataset(saved, facts, readable, [warning]), unavailable, current };
  }
  const problem = samplesLost(saved, samples, thrown);
  // An outage ends, and the model can then be tested.
  if (!options.finish || problem.code === 'BucketUnavailable') throw withFinishAdvice(problem);
  const lacksSamples = problem.message.split('; ')[0] as string;
  const warning = `the model was exported without a test, because its samples cannot be read: ${lacksSamples}`;
  options.warn?.(warning);
  return { dataset: storedDataset(saved, facts, { manifest, root: options.out }, [warning]), current, lacksSamples };
}

/** The settings that select and tokenize the samples. The job digest does not cover them. */
function selectionOf({ data: { columns, encoding, ignore, split }, model, retention }: JobSpec): object {
  return {
    data: { columns, encoding, ignore, split },
    model: { input: model.input },
    retention: { source: retention?.source },
  };
}

/** Whether a source could not be read at all, which does not show that the dataset has changed. */
function isAccessError(thrown: unknown): boolean {
  return thrown instanceof ThawError && ['SourceNotFound', 'BucketUnavailable', 'SettingInvalid'].includes(thrown.code);
}

function samplesLost({ resolved: { data } }: SavedJob, sample: ChangedSample | null, thrown: unknown): ThawError {
  if (!sample) return thrown ? toThawError(thrown) : runChanged(`the dataset ${data.source} has changed`);
  const found = `the dataset ${data.source} has changed: ${sample.file} ${sample.change}`;
  return new ThawError('OutputConflict', `${found}; restore the file to resume the run, or start a new run`);
}

function withFinishAdvice(error: ThawError): ThawError {
  if (error.code === 'BucketUnavailable') return error;
  const advice = 'Without the samples, --finish still exports the best epoch, untested';
  return new ThawError(error.code, `${error.message}. ${advice}`, { cause: error });
}

export function lostPart(part: string, { release }: SavedJob): ThawError {
  const found = `the run has lost its ${part}, and the job file no longer gives the same one`;
  return new ThawError(
    'OutputConflict',
    `${found}; resume it with its original files and Thaw ${release}, or start a new run`,
  );
}

/**
 * Throws OutputConflict if the dataset is another one, or has been relabeled. Samples that were added or removed do not
 * count, because a large bucket rarely stays the same for the duration of a job.
 */
function requireSameSamples({ job, manifest }: PreparedJob, run: Run): void {
  const { source } = run.saved.resolved.data;
  if (job.data.source !== shownSource(source))
    throw new ThawError('OutputConflict', `the dataset is no longer ${source}`);
  const before = new Map(labelsIn(run.manifest ?? manifest));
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

type Samples = Pick<IndexedDataset, 'manifest' | 'root' | 'remote' | 'texts'> & Pick<PreparedJob, 'unavailable'>;

function storedDataset(
  { resolved: { task, data, model } }: SavedJob,
  { remote: _, prompts, questions, clipSeconds, ...facts }: SavedDataset,
  samples: Samples,
  warnings: readonly string[],
): StoredDataset {
  return {
    clipSeconds,
    data: {
      ...facts,
      ...samples,
      format: data.format,
      warnings,
      listingWarnings: warnings,
      ...('hasPairs' in model.preprocessing && { arePairs: true }),
    },
    settings: modalityOf(task).openChunker && model.preprocessing,
    prompts,
    questions,
  };
}

interface StoredSamples {
  readonly manifest: DataManifest;
  readonly facts: SavedDataset;
  /** Whether the job file names another `data.source` than before. */
  readonly hasMoved: boolean;
  readonly data: JobSpec['data'];
}

/** The previous task's samples have absolute paths, which do not move with the project. */
function withMovedRetention(manifest: DataManifest, current: PreparedJob | null): DataManifest {
  const [stored, found] = [manifest.sets.retention, current?.manifest.sets.retention];
  if (!stored || !found) return manifest;
  const pathsById = new Map(Array.from(found.ids, (id, row) => [id, found.paths.at(row)]));
  const paths = Array.from(stored.ids, (id, row) => pathsById.get(id) ?? (stored.paths.at(row) as string));
  return { ...manifest, sets: { ...manifest.sets, retention: { ...stored, paths } } };
}

/** Returns null if the dataset's folder does not exist. */
async function localSamples(
  { manifest, hasMoved, data }: StoredSamples,
  options: ResumeOptions,
): Promise<Samples | ChangedSample | null> {
  const verified = async (samples: Samples) => (await firstChangedSample(samples, options)) ?? samples;
  const extracted = await withExtractedFile(manifest, options);
  // Extracted samples cannot show whether a dataset at another location is the one that they came from.
  if (extracted) return hasMoved ? null : verified(extracted);
  const location = await locate(data.source, field, { ...options, baseDirectory: options.baseDir }).catch(() => null);
  return location === null ? null : verified({ manifest, root: await folderOf(location) });
}

/** Returns null if the dataset has moved to a location where its samples cannot be verified. */
async function remoteSamples(
  { manifest, facts, hasMoved, data }: StoredSamples,
  current: PreparedJob | null,
  options: ResumeOptions,
): Promise<Samples | ChangedSample | null> {
  const location = hasMoved ? current && datasetOf(current).remote : facts.remote;
  if (!location) return null;
  const root = openRoot(location.root, options);
  const samples = { manifest, root: location.root, remote: filesOf(root, location.hasEtags) };
  if (!('bucket' in root)) return hasMoved ? null : (changedOnServer(manifest, current) ?? samples);
  const unavailable = await changedObjects(root, manifest, current?.manifest);
  const [, overLimit] =
    [...groupBy(unavailable, ({ split }) => split)].find(
      ([split, { length }]) =>
        length > badSamplesAllowed(badSampleLimitOf(data), columnsOf(manifest, split).ids.length),
    ) ?? [];
  return overLimit?.[0] ?? { ...samples, unavailable };
}

/** A web server has no listing, so only the files that the dataset still names are compared. */
function changedOnServer(manifest: DataManifest, current: PreparedJob | null): ChangedSample | null {
  const [stored, found] = [stampsByFile(manifest), current && stampsByFile(current.manifest)];
  // A stamp that all files share says nothing about any of them.
  if (!found || (stored.size > 1 && new Set(stored.values()).size === 1)) return null;
  const [file] = [...stored].find(([one, stamp]) => (found.get(one) ?? stamp) !== stamp) ?? [];
  return file === undefined ? null : { file, change: 'has been modified' };
}

function stampsByFile({ sets }: DataManifest): Map<string, string | undefined> {
  return new Map(
    splitNames.flatMap((set) => Array.from(sets[set].paths, (file, row) => [file, sets[set].stamps?.at(row)])),
  );
}

function openRoot(root: string, { s3 = {} }: ResumeOptions) {
  return isBucketSource(root) ? bucketRoot(root, field, s3) : webRoot(`${root}/`, field);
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
