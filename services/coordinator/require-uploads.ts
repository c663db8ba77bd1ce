// Checks that a job on a cluster finds in the workspace what its file names. Missing files may still be uploaded: the
// error's code tells the coordinator to wait for them.

import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { isOfCluster, type JobSource, ownFolders, writtenSources } from '@thaw/common/cluster/job-sources.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseJobFile } from '@thaw/common/job/parse.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { isUploading } from '@thaw/fetching/begun-uploads.ts';
import { HubUnreachable } from '@thaw/fetching/hub/hub-listing.ts';
import { PackageUnreachable } from '@thaw/fetching/packages/fetch-package.ts';
import type { JobText } from './output/given-job.ts';

/** Throws NotUploaded if a source is missing or incomplete, and JobInvalid. */
export async function requireUploads({ jobText, fileName, baseDir }: JobText, cacheDirectory: string): Promise<void> {
  const sources = writtenSources(parseJobFile(jobText, fileName));
  // Results of other jobs and volumes of the pod are not uploaded, so they are not waited for.
  const uploaded = sources.filter((source) => !isOfCluster(source) && !path.isAbsolute(source.location));
  for (const source of uploaded) {
    if (await isUploading(cacheDirectory, source.location))
      throw notUploaded(source, 'is not wholly in the workspace yet');
    const isThere = await stat(path.resolve(baseDir, source.location)).catch(() => null);
    if (isThere) continue;
    throw notUploaded(source, `is not in the workspace yet${await besides(baseDir, source.location)}`);
  }
}

/**
 * Turns an error into NotUploaded if its cause is that no hub or registry could be reached: what they have may still be
 * uploaded.
 */
export function orNotUploaded(thrown: unknown): unknown {
  for (let cause = thrown; cause instanceof Error; cause = cause.cause) {
    if (!(cause instanceof HubUnreachable || cause instanceof PackageUnreachable)) continue;
    const { message } = toThawError(thrown);
    const remedy = '`thaw upload JOB` brings it to a cluster without internet, and the job begins by itself';
    return new ThawError('NotUploaded', `${message}; ${remedy}`, { cause: thrown });
  }
  return thrown;
}

const namesMax = 5;

/** Names near a path that leads nowhere, the most similar first, in case the path was mistyped. */
async function besides(baseDir: string, location: string): Promise<string> {
  const parent = path.posix.dirname(location);
  const found = await readdir(path.resolve(baseDir, parent)).catch(() => null);
  if (found === null) return besides(baseDir, parent);
  const names = found.filter((name) => parent !== '.' || !ownFolders.includes(name)).sort();
  if (names.length === 0) return '';
  const near = nearest(path.posix.basename(location), names, namesMax);
  const shown = [...near, ...names.filter((name) => !near.includes(name))].slice(0, namesMax);
  const more = names.length > shown.length ? `, and ${names.length - shown.length} more` : '';
  return ` (${parent === '.' ? 'it has' : `${parent} has`} ${shown.join(', ')}${more})`;
}

function notUploaded({ field, location }: JobSource, isNot: string): ThawError {
  const found = `${field.join('.')}: file:${location} ${isNot}`;
  return new ThawError('NotUploaded', `${found}; \`thaw upload JOB\` puts it there, and the job begins by itself`);
}
