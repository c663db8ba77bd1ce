// A job claims its output folder with a marker file before writing to it. A folder in use by a running job is never
// touched. A folder with another job, a finished run or a stopped run is reused only to resume or with --overwrite.

import { readdir, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { makePrivate } from '@thaw/common/environment/cache-directory.ts';
import { failStorage, storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { withLockFile } from '@thaw/common/system/lock-file.ts';
import { fileSize, pathExists } from '@thaw/common/system/path-exists.ts';
import { isRunning, processIdentity } from '@thaw/common/system/running-process.ts';
import { makeFolder, temporarySuffix, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { resultFiles } from '../result-files.ts';
import { readRecord } from '../run-files.ts';
import { ownSweepFiles, sweepFiles } from '../sweep-files.ts';
import { correctedTables } from './review-tables.ts';

const markVersion = 1;

export interface JobMarker {
  readonly version: typeof markVersion;
  readonly uid: string;
  readonly name: string;
  readonly jobDigest: string;
  /** Process id of the coordinator; null once it has ended. */
  readonly pid: number | null;
  /** Distinguishes this process from a later one with the same pid. Absent if the OS does not provide it. */
  readonly process?: string;
  readonly state: string;
}

export interface ClaimOptions {
  readonly uid: string;
  readonly name: string;
  readonly jobDigest: string;
  /** True when the user allows everything in the folder to be removed. */
  readonly overwrite: boolean;
}

/**
 * Claims a folder for a new run. Only one of several concurrent claims succeeds. Throws OutputConflict or
 * StorageFailed.
 */
export async function claimOutput(out: string, claim: ClaimOptions): Promise<void> {
  const { jobMark } = resultFiles(out);
  const folder = path.dirname(jobMark);
  // Check before writing anything: not even a lock file belongs in an unrelated folder.
  await refuseForeign(out);
  await makeFolder(folder).catch(failStorage(out, 'preparing the output folder'));
  makePrivate(out);
  await withLockFile(path.join(folder, 'claim'), () => claimLocked(out, claim));
}

/** Claims a stopped run's folder to resume it, keeping its checkpoints. Throws OutputConflict or StorageFailed. */
export async function reclaimOutput(out: string): Promise<JobMarker> {
  const files = resultFiles(out);
  const existingMarker = await requireJobMarker(out);
  makePrivate(out);
  return withLockFile(path.join(path.dirname(files.jobMark), 'claim'), async () => {
    const mark = (await readJobMarker(files.jobMark)) ?? existingMarker;
    refuseRunning(out, mark);
    if (mark.state === 'Succeeded') {
      const { name, jobDigest } = mark;
      throw conflict(
        out,
        `the run of "${name}" (${jobDigest}) in ${out} is finished, so there is nothing to resume; see ${files.report}`,
      );
    }
    await removeTemporary(files.blobs).catch(failStorage(out, 'preparing the output folder'));
    const { uid, name, jobDigest } = mark;
    await writeJobMarker(out, { uid, name, jobDigest, pid: process.pid, state: 'Running' });
    return mark;
  });
}

/** Reads the marker of the run in a folder. Throws OutputConflict if there is none. */
export async function requireJobMarker(out: string): Promise<JobMarker> {
  const existingMarker = await readJobMarker(resultFiles(out).jobMark);
  if (existingMarker) return existingMarker;
  throw conflict(out, `${out} contains no run to resume; expected the output folder of an earlier run`);
}

async function removeTemporary(folder: string): Promise<void> {
  await makeFolder(folder);
  for (const name of await readdir(folder)) {
    if (name.endsWith(temporarySuffix)) await rm(path.join(folder, name), { force: true });
  }
}

/** Claims the folder while holding its lock, so that the marker cannot change between reading and writing it. */
async function claimLocked(out: string, claim: ClaimOptions): Promise<void> {
  const files = resultFiles(out);
  const existingMarker = await readJobMarker(files.jobMark);
  if (existingMarker) await refuseConflict(out, existingMarker, claim);
  await refuseForeignPreviousModel(out);
  if (existingMarker) await refuseCorrectedTrials(out);
  try {
    if (existingMarker) await removeEarlier(out);
    if (existingMarker && existingMarker.jobDigest !== claim.jobDigest)
      await rm(files.blobs, { recursive: true, force: true });
    await removeTemporary(files.blobs);
  } catch (thrown) {
    throw storageFailed(thrown, out, 'preparing the output folder');
  }
  await writeJobMarker(out, { ...claim, pid: process.pid, state: 'Running' });
}

/** Removes an earlier run's files so that they are not mistaken for this run's. Content-addressed blobs stay. */
async function removeEarlier(out: string): Promise<void> {
  for (const run of [out, sweepFiles(out).best])
    if (await pathExists(resultFiles(run).report)) await keepModel(run, out);
  for (const leftover of [...exportPaths(out), ...recordPaths(out)])
    await rm(leftover, { recursive: true, force: true });
}

/** Moves a finished run's export to where it stays usable until the new run has succeeded. */
async function keepModel(run: string, out: string): Promise<void> {
  const { previousModel } = resultFiles(out);
  if (await pathExists(resultFiles(previousModel).report)) await removePreviousModel(out);
  await writeJsonAtomic(keptMark(out), { version: markVersion }, 'keeping the earlier model');
  // The report comes last, so that the next claim completes an interrupted move.
  for (const file of [resultFiles('').fingerprints, ...exportPaths('').reverse()]) {
    if (!(await pathExists(path.join(run, file)))) continue;
    await makeFolder(path.dirname(path.join(previousModel, file)));
    await rename(path.join(run, file), path.join(previousModel, file));
  }
}

/** Leaves a folder of that name alone if the user has made it. */
export async function removePreviousModel(out: string): Promise<void> {
  if (!(await pathExists(keptMark(out)))) return;
  await rm(resultFiles(out).previousModel, { recursive: true, force: true });
  await rm(keptMark(out));
}

/** Exists for as long as the previous model's folder is Thaw's. */
function keptMark(out: string): string {
  return path.join(path.dirname(resultFiles(out).jobMark), 'previous-model.json');
}

async function refuseForeignPreviousModel(out: string): Promise<void> {
  const { previousModel } = resultFiles(out);
  if ((await pathExists(keptMark(out))) || !(await pathExists(previousModel))) return;
  throw conflict(
    out,
    `found ${previousModel}, which Thaw has not written; move it, because an overwritten model is kept there`,
  );
}

async function refuseCorrectedTrials(out: string): Promise<void> {
  const { trials } = sweepFiles(out);
  for (const trial of await readdir(trials).catch(() => [])) {
    const [table] = await correctedTables(path.join(trials, trial));
    if (table) throw conflict(out, `found your corrections in ${table}; move the file, because the trials are deleted`);
  }
}

export async function removeExport(out: string): Promise<void> {
  for (const leftover of exportPaths(out)) await rm(leftover, { recursive: true, force: true });
}

/** The files and folders that a new run may delete in its output folder. */
export function replacedPaths(out: string): string[] {
  const { blobs, previousModel } = resultFiles(out);
  return [...exportPaths(out), ...recordPaths(out), blobs, previousModel];
}

/** The report is removed first, because its presence marks the export as complete. */
function exportPaths(out: string): string[] {
  const { report, page, card, labels, preprocessing, calibration, thresholds, questions, ...more } = resultFiles(out);
  const sidecars = [page, card, labels, preprocessing, calibration, thresholds, questions, more.badSamples];
  return [report, ...sidecars, more.modelFolder, more.testedFold, more.trained];
}

function recordPaths(out: string): string[] {
  const { events, logs, broker, givenJob, dataset, fingerprints, usedPacks, coordinator, token } = resultFiles(out);
  return [events, logs, broker, givenJob, dataset, fingerprints, usedPacks, coordinator, token, ...ownSweepFiles(out)];
}

/** Removes the checkpoints, other blobs and the saved dataset, which are needed only to resume and can be large. */
export async function removeStates(out: string): Promise<void> {
  const { blobs, dataset } = resultFiles(out);
  for (const folder of [blobs, dataset]) await rm(folder, { recursive: true, force: true });
}

export async function writeJobMarker(out: string, mark: Omit<JobMarker, 'version'>): Promise<void> {
  const { uid, name, jobDigest, pid, state } = mark;
  const identity = mark.process ?? (pid === null ? null : processIdentity(pid));
  const who = { pid, ...(identity !== null && { process: identity }) };
  const versioned: JobMarker = { version: markVersion, uid, name, jobDigest, ...who, state };
  await writeJsonAtomic(resultFiles(out).jobMark, versioned, 'claiming the output folder');
  if (state === 'Succeeded') await removePreviousModel(out);
}

export function readJobMarker(file: string): Promise<JobMarker | null> {
  return readRecord(file, markVersion, "reading the output folder's job marker");
}

/** Rejects a folder that has files but no job marker, even with --overwrite. */
export async function refuseForeign(out: string): Promise<void> {
  const { jobMark } = resultFiles(out);
  if ((await readJobMarker(jobMark)) !== null) return;
  const thawFolderName = path.basename(path.dirname(jobMark));
  const entries = await readdir(out).catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code === 'ENOENT') return [];
    throw storageFailed(thrown, out, 'preparing the output folder');
  });
  const entry = entries.find((name) => name !== thawFolderName);
  if (entry === undefined) return;
  throw new ThawError(
    'OutputConflict',
    `${out} is not empty (it contains "${entry}") and is not a Thaw output folder; ` +
      'choose a new or empty folder, or an earlier output folder, with --out',
    { data: { out } },
  );
}

function conflict(out: string, message: string, data: Readonly<Record<string, unknown>> = {}): ThawError {
  return new ThawError('OutputConflict', message, { data: { out, ...data } });
}

/**
 * The state of a run: Running, Succeeded, Failed, Cancelled, or Stopped if its process exited without recording one.
 */
export function stateOf(mark: JobMarker): string {
  return mark.state === 'Running' && !isRunAlive(mark) ? 'Stopped' : mark.state;
}

/** Whether the process that wrote the marker still runs. */
export function isRunAlive({ pid, process: identity }: Pick<JobMarker, 'pid' | 'process'>): boolean {
  return pid !== null && isRunning(pid, identity);
}

function refuseRunning(out: string, mark: JobMarker): void {
  const { name, pid } = mark;
  if (pid === process.pid || !isRunAlive(mark)) return;
  throw conflict(
    out,
    `${out} is in use by another run of "${name}" (process ${pid}); wait for it, or choose another output folder`,
  );
}

async function refuseConflict(out: string, existingMarker: JobMarker, claim: ClaimOptions): Promise<void> {
  const data = { found: existingMarker.jobDigest, wanted: claim.jobDigest };
  refuseRunning(out, existingMarker);
  if (claim.overwrite) return;
  if (existingMarker.jobDigest !== claim.jobDigest) {
    const found =
      existingMarker.name === claim.name
        ? `a run of "${existingMarker.name}" with a different job file, model or dataset (${existingMarker.jobDigest}, now ${claim.jobDigest})`
        : `another job: found "${existingMarker.name}" (${existingMarker.jobDigest}), expected "${claim.name}" (${claim.jobDigest})`;
    const advice =
      'choose another folder with --out, or replace this one with --overwrite (unchanged stages are reused from the cache)';
    throw conflict(out, `${out} contains ${found}; ${advice}`, data);
  }
  if (existingMarker.state === 'Succeeded') {
    throw conflict(
      out,
      `${out} already contains the finished run of this job (${existingMarker.jobDigest}); see ${resultFiles(out).report}. ` +
        `To export another format, run \`thaw model export ${shellWord(out)} --format NAME\`. ` +
        'To train again, choose another folder with --out or replace this one with --overwrite',
      data,
    );
  }
  if (await hasStarted(out)) {
    throw conflict(
      out,
      `${out} contains an unfinished run of this job (last state: ${existingMarker.state}); ` +
        `resume it with \`thaw run --resume ${shellWord(out)}\`, or restart with --overwrite`,
      data,
    );
  }
}

/** Whether a run has logged any event; one that has not has nothing that could be lost. */
async function hasStarted(out: string): Promise<boolean> {
  const { events } = resultFiles(out);
  return ((await fileSize(events)) ?? 0) > 0;
}
