// The link by which the name of a job that repeats leads to the run that is served: `out/films` to
// `films-300131-020000` beside it. It is replaced in one step, so that whoever reads it finds one whole result.
// It changes only after a run has succeeded, because until then a cancellation may withdraw the result.

import { lstat, readlink, rename, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { jobOfRun } from '@thaw/common/repeat/run-names.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { makeFolder, temporaryName } from '@thaw/common/system/write-file.ts';
import { setAside } from '../output/adopt-folder.ts';
import { readMark } from '../output/output-folder.ts';

/** The name of the served run; null where the link is not there yet, or its run has been removed. */
export async function servedRun(link: string): Promise<string | null> {
  const run = await readlink(link).catch(() => null);
  if (run === null || jobOfRun(run) !== path.basename(link)) return null;
  return (await readMark(resultFiles(link).jobMark)) === null ? null : run;
}

/** Throws OutputConflict or StorageFailed now, where the link could not be made after hours of training. */
export async function requireLinkPlace(link: string): Promise<void> {
  if ((await isTaken(link)) && (await readMark(resultFiles(link).jobMark)) === null) {
    const expected =
      'expected room for the link to the served run of a job that repeats: move it, or give another --out';
    throw new ThawError('OutputConflict', `${link} is there, and no result of Thaw; ${expected}`);
  }
  await rm(await temporaryLink(link, '.'));
}

/** Serves a run. The result of an earlier job of this name that did not repeat is set aside. Throws StorageFailed. */
export async function serveRun(link: string, run: string): Promise<void> {
  const temporary = await temporaryLink(link, run);
  if (await isTaken(link)) await setAside(link);
  await rename(temporary, link).catch((thrown: unknown) => {
    throw storageFailed(thrown, link, 'replacing the link to the served run');
  });
}

async function temporaryLink(link: string, target: string): Promise<string> {
  const temporary = temporaryName(link);
  try {
    await makeFolder(path.dirname(link));
    await symlink(target, temporary, 'dir');
    return temporary;
  } catch (thrown) {
    throw storageFailed(thrown, link, 'making a symbolic link, which a job that repeats needs');
  }
}

/** Whether something that is no link has the link's name. */
async function isTaken(link: string): Promise<boolean> {
  const found = await lstat(link).catch(() => null);
  return found !== null && !found.isSymbolicLink();
}
