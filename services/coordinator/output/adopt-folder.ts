// Adopts a job's output folder on a cluster. The folder's contents determine whether the coordinator pod starts the job
// or takes it over. The output of an earlier job with the same name is continued or renamed, never removed.

import { rename } from 'node:fs/promises';
import { failStorage, storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';

const earlierMax = 10_000;

/** Returns whose run the folder holds: none, that of the job with this uid, or an earlier job's. Throws StorageFailed. */
export async function folderOwner(out: string, uid: string): Promise<'none' | 'thisJob' | 'earlierJob'> {
  const { jobMark, givenJob } = resultFiles(out);
  const mark = await readJobMarker(jobMark);
  if (mark === null) return 'none';
  if (mark.uid !== uid) return 'earlierJob';
  return (await pathExists(givenJob)) ? 'thisJob' : 'none';
}

/** Renames an earlier output folder, such as `jobs/team/digits` to `jobs/team/digits.1`. Job names contain no dots. */
export async function setAside(out: string): Promise<string> {
  for (let number = 1; number < earlierMax; number++) {
    const target = `${out}.${number}`;
    if (await pathExists(target)) continue;
    await rename(out, target).catch(failStorage(out, "renaming an earlier job's output folder"));
    return target;
  }
  throw storageFailed(
    new Error(`${earlierMax} earlier output folders already exist`),
    out,
    'renaming the last output folder',
  );
}
