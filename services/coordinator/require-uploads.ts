// Checks that a cluster job's sources are in the workspace. Missing files can still be uploaded, so the NotUploaded
// error makes the coordinator wait for them.

import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { clusterFolders, isInClusterFolder, type JobSource, uncheckedFileSources } from '@thaw/cluster/job-sources.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { HubUnreachable } from '@thaw/fetching/hub/hub-listing.ts';
import { PackageUnreachable } from '@thaw/fetching/packages/fetch-package.ts';
import { isUploading } from '@thaw/fetching/upload-markers.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import type { JobText } from '@thaw/results/output-folder/saved-job.ts';

/** Throws NotUploaded if a source is missing or incomplete, and JobInvalid. */
export async function requireUploads({ jobText, fileName, baseDir }: JobText, cacheDirectory: string): Promise<void> {
  const sources = uncheckedFileSources(parseJobFile(jobText, fileName));
  // Results of other jobs and volumes of the pod are not uploaded, so they are not waited for.
  const uploaded = sources.filter((source) => !isInClusterFolder(source) && !path.isAbsolute(source.location));
  for (const source of uploaded) {
    if (await isUploading(cacheDirectory, source.location)) throw notUploaded(source, 'is not fully uploaded yet');
    const isThere = await stat(path.resolve(baseDir, source.location)).catch(() => null);
    if (isThere) continue;
    throw notUploaded(source, `is not in the workspace yet${await nearbyEntries(baseDir, source.location)}`);
  }
}

/**
 * Converts an error caused by an unreachable hub or registry to NotUploaded, since the files can be uploaded instead.
 */
export function orNotUploaded(thrown: unknown): unknown {
  for (let cause = thrown; cause instanceof Error; cause = cause.cause) {
    if (!(cause instanceof HubUnreachable || cause instanceof PackageUnreachable)) continue;
    const { message } = toThawError(thrown);
    const remedy = 'if the cluster has no internet access, run `thaw upload JOB`; the job then starts automatically';
    return new ThawError('NotUploaded', `${message}; ${remedy}`, { cause: thrown });
  }
  return thrown;
}

const namesMax = 5;

/** Lists the entries near a missing path, most similar first, in case of a typo. */
async function nearbyEntries(baseDir: string, location: string): Promise<string> {
  const parent = path.posix.dirname(location);
  const found = await readdir(path.resolve(baseDir, parent)).catch(() => null);
  if (found === null) return nearbyEntries(baseDir, parent);
  const names = found.filter((name) => parent !== '.' || !clusterFolders.includes(name)).sort();
  if (names.length === 0) return '';
  const near = nearest(path.posix.basename(location), names, namesMax);
  const shown = [...near, ...names.filter((name) => !near.includes(name))].slice(0, namesMax);
  const more = names.length > shown.length ? `, and ${names.length - shown.length} more` : '';
  return ` (${parent === '.' ? 'the workspace' : parent} contains ${shown.join(', ')}${more})`;
}

function notUploaded({ field, location }: JobSource, problem: string): ThawError {
  const found = `${field.join('.')}: file:${location} ${problem}`;
  return new ThawError('NotUploaded', `${found}; run \`thaw upload JOB\`, and the job starts automatically`);
}
