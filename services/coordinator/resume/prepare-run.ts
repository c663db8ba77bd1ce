// Prepares a job for the run in its output folder: a new run, a resumed one with its corrections, or on a cluster the
// continuation of an earlier job with the same name (ADR 47).

import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { affectsWeights, changesBetween, type SettingChange } from '@thaw/job/corrections.ts';
import type { EarlierJob } from '@thaw/job/job-plan.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { jobSettingsDigest } from '@thaw/job/settings-digests.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { diskBlobStore } from '../adapters/blob-store.ts';
import { findCheckpoint } from '../adapters/checkpoint-store.ts';
import { restorePointOf } from '../core/state/checkpoint.ts';
import { setAside } from '../output/adopt-folder.ts';
import { requireJobMarker } from '../output/output-folder.ts';
import { readSavedJob, requireSameJob, type SavedJob } from '../output/saved-job.ts';
import { engineFields, prepareAgain } from '../prepare-again.ts';
import { servedDefaults } from '../repeat/served-model.ts';
import type { ResumeOptions } from '../resumed-dataset.ts';
import { latestStage, type RunHistory, readHistory, trainedSoFar } from './run-history.ts';

export interface RunPreparation extends ResumeOptions {
  readonly takeOver: boolean;
  /** Set on a cluster if the folder belongs to an earlier job. */
  readonly earlierJob?: 'continue' | 'overwrite' | undefined;
  readonly allowEngineChange?: boolean | undefined;
}

export interface PreparedRun {
  readonly prepared: PreparedJob;
  /** Set if a stopped run is resumed. */
  readonly history?: RunHistory | undefined;
  readonly changes?: readonly SettingChange[] | undefined;
}

/** `saved` is the job of the run to resume or take over. Throws OutputConflict, and the errors of prepareJob(). */
export async function prepareRun(options: RunPreparation, saved: SavedJob | null): Promise<PreparedRun> {
  if (saved) return prepareResumed(options, saved, options.takeOver ? undefined : await readHistory(options.out));
  if (!options.earlierJob) return prepareNew(options);
  const continued = await continueEarlier(options).catch(reasonToStartOver);
  if (typeof continued !== 'string') return continued;
  // A job that cannot start leaves the checkpoints to the next attempt.
  const run = await prepareNew(options);
  const moved = `the earlier output is in ${path.basename(await setAside(options.out))}`;
  return withEarlierJob(run, { isResumed: false, notes: [continued, moved] });
}

async function prepareNew(options: RunPreparation): Promise<PreparedRun> {
  return { prepared: await prepareJob({ ...options, ...(await servedDefaults(options.out)) }) };
}

async function prepareResumed(options: RunPreparation, saved: SavedJob, history?: RunHistory): Promise<PreparedRun> {
  const [before, now] = [saved, options].map(
    ({ jobText, fileName, set }) => parseJobFile(jobText, fileName, set).job.spec,
  );
  const trained = history && trainedSoFar(history);
  const prepared = await prepareAgain(options, saved, trained);
  requireSameJob(saved, prepared);
  if (!trained || history.events.length === 0) return { prepared, history, changes: saved.changes };
  if (!isDeepStrictEqual(before?.train, now?.train))
    for (const { name } of saved.resolved.stages.slice(0, trained.endedStages))
      options.warn?.(`stage "${name}" has ended, and keeps its settings`);
  const added = changesBetween(saved.resolved, prepared.job);
  if (added.length === 0 && trained.endedStages === 0 && !isDeepStrictEqual(before?.train, now?.train))
    options.warn?.('the changed training settings have no effect on the remaining steps');
  const changes = [...(saved.changes ?? []), ...added];
  return { prepared: withStageKeys(prepared, changes, trained.endedStages), history, changes };
}

/** Lets a corrected run without a checkpoint find its ended stages in the cache, and no other stage. */
function withStageKeys(prepared: PreparedJob, changes: readonly SettingChange[], endedStages: number): PreparedJob {
  if (!changes.some(affectsWeights)) return prepared;
  const { job, plan } = prepared;
  const original = changes
    .toReversed()
    .flatMap(({ field, from }) => (field.startsWith('train.') ? [[field.slice('train.'.length), from]] : []));
  const train = { ...job.train, ...Object.fromEntries(original) };
  const stages = plan.stages.map(({ epochFacts: _, ...stage }, index) =>
    index < endedStages ? stage : { ...stage, facts: digestOfJson([stage.facts, changes]) },
  );
  return {
    ...prepared,
    plan: { ...plan, stages, facts: jobSettingsDigest({ ...job, train }, modalityOf(job.task).rules) },
  };
}

/** Returns the reason if the earlier job is not continued. */
async function continueEarlier(options: RunPreparation): Promise<PreparedRun | string> {
  const { out, earlierJob, allowEngineChange } = options;
  if (earlierJob === 'overwrite') return 'the job was submitted to overwrite the earlier one';
  if ((await requireJobMarker(out)).state === 'Succeeded') return 'the earlier job is complete';
  const history = await readHistory(out);
  const points = history.checkpoints.map(({ digest, checkpoint }) => restorePointOf(digest, checkpoint));
  const { checkpoint } = await findCheckpoint(diskBlobStore(resultFiles(out).blobs), points);
  if (!checkpoint && latestStage(history) === 0) return 'the earlier job has no checkpoint';
  const saved = await readSavedJob(out);
  const notes: string[] = [];
  const run = await prepareResumed({ ...options, isImplicit: true, warn: (note) => notes.push(note) }, saved, history);
  const changed = engineFields.find((field) => saved.resolved.trainers[field] !== run.prepared.job.trainers[field]);
  if (changed && !allowEngineChange) return `trainers.${changed} has changed`;
  return withEarlierJob(run, { isResumed: true, notes });
}

/** The errors that show a mismatch with the earlier job. Any other, such as an outage, must not cost its checkpoint. */
const mismatchCodes: readonly ErrorCode[] = [
  'OutputConflict',
  'JobInvalid',
  'DataInvalid',
  'HeadMismatch',
  'NotSupported',
  'VersionUnknown',
  'BlobCorrupt',
];

function reasonToStartOver(thrown: unknown): string {
  if (!(thrown instanceof ThawError) || !mismatchCodes.includes(thrown.code)) throw thrown;
  // The finding and the expected value precede the remedy, which is for an explicit resume.
  return thrown.message.split(/; (?!expected)/)[0] as string;
}

function withEarlierJob({ prepared, ...run }: PreparedRun, earlierJob: EarlierJob): PreparedRun {
  return { ...run, prepared: { ...prepared, plan: { ...prepared.plan, earlierJob } } };
}
