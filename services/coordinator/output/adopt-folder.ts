// The output folder of a job on a cluster, where a coordinator's pod may be the first or a later one: what the folder
// holds decides whether the job begins or is taken over. The result of an earlier job of the same name is set aside,
// never removed.

import { access, rename } from 'node:fs/promises';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { readMark } from './output-folder.ts';

const earlierMax = 10_000;

/** Returns whether a coordinator of this very job was here before. Throws StorageFailed. */
export async function adoptFolder(out: string, uid: string): Promise<boolean> {
  const { jobMark, givenJob } = resultFiles(out);
  const mark = await readMark(jobMark);
  if (mark === null) return false;
  if (mark.uid === uid) return exists(givenJob);
  await setAside(out);
  return false;
}

/** Renames an earlier result, for example `jobs/team/digits` to `jobs/team/digits.1`: names of jobs have no dots. */
export async function setAside(out: string): Promise<void> {
  for (let number = 1; number < earlierMax; number++) {
    const place = `${out}.${number}`;
    if (await exists(place)) continue;
    await rename(out, place).catch((thrown: unknown) => {
      throw storageFailed(thrown, out, 'setting the result of an earlier job aside');
    });
    return;
  }
  throw storageFailed(new Error(`${earlierMax} earlier results lie beside it`), out, 'setting the last one aside');
}

function exists(file: string): Promise<boolean> {
  return access(file).then(
    () => true,
    () => false,
  );
}
