// The symlink from a recurring job's name to its served run, such as `out/films` to `films-300131-020000`. It is
// replaced atomically, so readers always find a complete model. It changes only after a run has succeeded, because
// until then a cancellation can remove the export.

import { lstat, readlink, rename, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { failStorage, storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder, temporaryName } from '@thaw/common/system/write-file.ts';
import { jobOfRun } from '@thaw/job/run-names.ts';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { setAside } from '../output/adopt-folder.ts';

/** The name of the served run; null if the link is not there yet, or its run has been removed. */
export async function servedRun(link: string): Promise<string | null> {
  const run = await readlink(link).catch(() => null);
  if (run === null || jobOfRun(run) !== path.basename(link)) return null;
  return (await readJobMarker(resultFiles(link).jobMark)) === null ? null : run;
}

/**
 * Fails early, rather than after training, if the symlink cannot be created. Throws OutputConflict or StorageFailed.
 */
export async function requireLinkPath(link: string): Promise<void> {
  if ((await isTaken(link)) && (await readJobMarker(resultFiles(link).jobMark)) === null) {
    const expected =
      'a recurring job needs this path for the symlink to its served run: move it, or choose another --out';
    throw new ThawError('OutputConflict', `${link} exists and is not a Thaw output folder; ${expected}`);
  }
  await rm(await temporaryLink(link, '.'));
}

/** Points the symlink at a run. Renames the output of an earlier one-off job with this name. Throws StorageFailed. */
export async function serveRun(link: string, run: string): Promise<void> {
  const temporary = await temporaryLink(link, run);
  if (await isTaken(link)) await setAside(link);
  await rename(temporary, link).catch(failStorage(link, 'replacing the link to the served run'));
}

async function temporaryLink(link: string, target: string): Promise<string> {
  const temporary = temporaryName(link);
  try {
    await makeFolder(path.dirname(link));
    await symlink(target, temporary, 'dir');
    return temporary;
  } catch (thrown) {
    throw storageFailed(thrown, link, 'creating the symlink that a recurring job needs');
  }
}

/** Whether a file or folder occupies the symlink's path. */
async function isTaken(link: string): Promise<boolean> {
  const found = await lstat(link).catch(() => null);
  return found !== null && !found.isSymbolicLink();
}
