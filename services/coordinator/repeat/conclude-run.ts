// What follows a run of a job that repeats: its model is served if its report says so, and old runs are removed. Both
// may be done twice, as by a coordinator that takes over a run that is over.

import { readdir, readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { jobOfRun, runsToRemove } from '@thaw/common/repeat/run-names.ts';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { readGivenJob } from '../output/given-job.ts';
import { isUnderWay, readMark } from '../output/output-folder.ts';
import { servedRun, serveRun } from './served-link.ts';

export interface EndedRun {
  readonly job: Pick<ResolvedJob, 'repeat'>;
  readonly hasSucceeded: boolean;
  readonly log: Pick<Logger, 'warn'>;
}

/** A folder gets this ending before it is removed, so that no half of a run ever looks like one. */
const removedSuffix = '.removed';

/** Does nothing for a job that does not repeat. Throws StorageFailed where the model cannot be served. */
export async function concludeRun(out: string, { job: { repeat }, hasSucceeded, log }: EndedRun): Promise<void> {
  const link = jobOfRun(out);
  if (!repeat || link === null) return;
  if (hasSucceeded) {
    const { serving } = JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as Report;
    // A run replaces only the model that it was compared with.
    const isCompared = (await servedRun(link)) === (serving?.before?.run ?? null);
    if (serving?.isServed && isCompared) await serveRun(link, path.basename(out));
  }
  await removeOldRuns(link, repeat.keep, out).catch((err: unknown) => log.warn({ err }, 'old runs are still there'));
}

/** The names of the job's runs, which lie beside its link. A folder that only has such a name is none of them. */
export async function runsOf(link: string): Promise<string[]> {
  const folder = path.dirname(link);
  const named = (await readdir(folder).catch(() => [])).filter((name) => jobOfRun(name) === path.basename(link));
  const jobs = await Promise.all(named.map((name) => readGivenJob(path.join(folder, name)).catch(() => null)));
  return named.filter((_, i) => jobs[i]?.resolved.repeat !== undefined);
}

async function removeOldRuns(link: string, keep: number, own: string): Promise<void> {
  const folder = path.dirname(link);
  for (const run of runsToRemove(await runsOf(link), keep, await servedRun(link))) {
    const place = path.join(folder, run);
    const mark = await readMark(resultFiles(place).jobMark);
    if (place !== own && !(mark && isUnderWay(mark))) await rename(place, `${place}${removedSuffix}`);
  }
  for (const name of await readdir(folder)) {
    const isRemoved =
      name.endsWith(removedSuffix) && jobOfRun(name.slice(0, -removedSuffix.length)) === path.basename(link);
    if (isRemoved) await rm(path.join(folder, name), { recursive: true, force: true });
  }
}
