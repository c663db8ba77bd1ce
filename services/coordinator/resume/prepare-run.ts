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
import { engineFields } from '@thaw/job/resumed-job.ts';
import { jobSettingsDigest } from '@thaw/job/settings-digests.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { requireJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { readSavedJob, type SavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readEventLines } from '@thaw/results/run-files.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { findCheckpoint } from '../adapters/checkpoint-store.ts';
import { restorePointOf } from '../core/state/checkpoint.ts';
import { setAside } from '../output/adopt-folder.ts';
import { architectureToInherit } from '../repeat/served-model.ts';
import { openStoredRun, prepareStored, type StoredRun } from './prepare-stored.ts';
import { type RunHistory, readHistory, trainedSoFar } from './run-history.ts';
import type { ResumeOptions } from './stored-samples.ts';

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
  /** Set if the job was prepared from its file alone, and replaces what the folder has saved. */
  readonly isNew?: boolean;
  /** Why the job does not continue the earlier one, whose folder it still has to replace. */
  readonly startsOver?: string;
}

/** `saved` is the job of the run to resume or take over. Throws OutputConflict, and the errors of prepareJob(). */
export async function prepareRun(options: RunPreparation, saved: SavedJob | null): Promise<PreparedRun> {
  if (saved) return prepareSaved(options, saved);
  if (!options.earlierJob) return prepareNew(options);
  const continued = await continueEarlier(options).catch(reasonToStartOver);
  return typeof continued === 'string' ? { ...(await prepareNew(options)), startsOver: continued } : continued;
}

/** Renames the earlier job's folder for a job that starts over. Call it last, so that a refused job changes nothing. */
export async function replaceEarlier(prepared: PreparedJob, out: string, reason: string): Promise<PreparedJob> {
  const moved = `the earlier output is in ${path.basename(await setAside(out))}`;
  return withEarlierJob(prepared, { isResumed: false, notes: [reason, moved] });
}

async function prepareNew(options: RunPreparation): Promise<PreparedRun> {
  const prepared = await prepareJob(options);
  const architecture = await architectureToInherit(options, prepared);
  return { prepared: architecture ? await prepareJob({ ...options, architecture }) : prepared, isNew: true };
}

async function prepareSaved(options: RunPreparation, saved: SavedJob): Promise<PreparedRun> {
  const { out, takeOver } = options;
  const run = await openStoredRun(out, saved);
  const history = takeOver ? undefined : await readHistory(out);
  if (run.manifest && run.graph) return prepareResumed(options, run, history);
  // A run stores both before its first event, and removes them when it has succeeded.
  const hasSucceeded = takeOver && (await requireJobMarker(out)).state === 'Succeeded';
  if (!hasSucceeded && (await readEventLines(resultFiles(out).events)).length > 0)
    return prepareResumed(options, run, history);
  return { ...(await prepareNew(options)), history, isNew: !hasSucceeded };
}

async function prepareResumed(options: RunPreparation, run: StoredRun, history?: RunHistory): Promise<PreparedRun> {
  const { saved } = run;
  const [before, now] = [saved, options].map(
    ({ jobText, fileName, set }) => parseJobFile(jobText, fileName, set).job.spec,
  );
  const trained = history && trainedSoFar(history);
  const prepared = await prepareStored(options, run, trained);
  if (!trained || !history.lastEvent) return { prepared, history, changes: saved.changes };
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
  if (!checkpoint && history.furthestStage === 0) return 'the earlier job has no checkpoint';
  const saved = await readSavedJob(out);
  const notes: string[] = [];
  const implicit = { ...options, isImplicit: true, warn: (note: string) => notes.push(note) };
  const run = await prepareResumed(implicit, await openStoredRun(out, saved), history);
  const changed = engineFields.find((field) => saved.resolved.trainers[field] !== run.prepared.job.trainers[field]);
  if (changed && !allowEngineChange) return `trainers.${changed} has changed`;
  return { ...run, prepared: withEarlierJob(run.prepared, { isResumed: true, notes }) };
}

/** Any other error, such as an outage or a format that cannot be read, must not cost the earlier job's checkpoint. */
const mismatchCodes: readonly ErrorCode[] = ['OutputConflict', 'BlobCorrupt'];

function reasonToStartOver(thrown: unknown): string {
  if (!(thrown instanceof ThawError) || !mismatchCodes.includes(thrown.code)) throw thrown;
  // The finding and the expected value precede the remedy, which is for an explicit resume.
  return thrown.message.split(/; (?!expected)/)[0] as string;
}

function withEarlierJob(prepared: PreparedJob, earlierJob: EarlierJob): PreparedJob {
  return { ...prepared, plan: { ...prepared.plan, earlierJob } };
}
