// Finalizes a run of a recurring job: promotes its model if the report approves it, and removes old runs. Both steps
// are idempotent, because a coordinator can take over a finished run.

import { readdir, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { jobOfRun, runsToRemove } from '@thaw/job/run-names.ts';
import { isRunAlive, readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { correctedTables } from '@thaw/results/output-folder/review-tables.ts';
import { readSavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readReport } from '@thaw/results/run-files.ts';
import { servedRun, serveRun } from './served-link.ts';

export interface EndedRun {
  readonly job: Pick<ResolvedJob, 'repeat'>;
  readonly hasSucceeded: boolean;
  readonly log: Pick<Logger, 'warn'>;
}

/**
 * A folder is renamed with this suffix before removal, so that a half-deleted run is never mistaken for a complete one.
 */
const removedSuffix = '.removed';

/** Does nothing for a job that does not repeat. Throws StorageFailed where the model cannot be served. */
export async function concludeRun(out: string, { job: { repeat }, hasSucceeded, log }: EndedRun): Promise<void> {
  const link = jobOfRun(out);
  if (!repeat || link === null) return;
  if (hasSucceeded) {
    const { serving } = await readReport(out);
    // A run replaces only the model that it was compared with.
    const isCompared = (await servedRun(link)) === (serving?.before?.run ?? null);
    if (serving?.isServed && isCompared) await serveRun(link, path.basename(out));
  }
  await removeOldRuns(link, repeat.keep, out).catch((err: unknown) => log.warn({ err }, 'could not remove old runs'));
}

/** Lists the job's runs, which are siblings of its symlink. Folders that only match the naming pattern are ignored. */
export async function runsOf(link: string): Promise<string[]> {
  const folder = path.dirname(link);
  const named = (await readdir(folder).catch(() => [])).filter((name) => jobOfRun(name) === path.basename(link));
  const jobs = await Promise.all(named.map((name) => readSavedJob(path.join(folder, name)).catch(() => null)));
  return named.filter((_, i) => jobs[i]?.resolved.repeat !== undefined);
}

async function removeOldRuns(link: string, keep: number, currentRunFolder: string): Promise<void> {
  const folder = path.dirname(link);
  for (const run of runsToRemove(await runsOf(link), keep, await servedRun(link))) {
    const runFolder = path.join(folder, run);
    const mark = await readJobMarker(resultFiles(runFolder).jobMark);
    if (runFolder === currentRunFolder || (mark && isRunAlive(mark))) continue;
    if ((await correctedTables(runFolder)).length === 0) await rename(runFolder, `${runFolder}${removedSuffix}`);
  }
  for (const name of await readdir(folder)) {
    const isRemoved =
      name.endsWith(removedSuffix) && jobOfRun(name.slice(0, -removedSuffix.length)) === path.basename(link);
    if (isRemoved) await rm(path.join(folder, name), { recursive: true, force: true });
  }
}
