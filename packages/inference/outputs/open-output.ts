// Opens an output file, and implements it on a disk.

import { constants, existsSync } from 'node:fs';
import { access, lstat, readdir, readFile, rm, rmdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { makeFolder, putInPlace, writeAtomicWith, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { isDevice, requireLocalPath, requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import type { InferenceContext } from '../inference-context.ts';
import {
  finishedFolderName,
  type JournalFolder,
  type OutputFile,
  type OutputRequest,
  partialSuffix,
} from './output-file.ts';

/** Checks that the destination can be written. Throws NotSupported, StorageFailed or the errors of a bucket. */
export async function openOutput(context: InferenceContext, request: OutputRequest): Promise<OutputFile> {
  if (isBucketAddress(request.target)) return (await import('./bucket-output.ts')).bucketOutput(context, request);
  requireLocalPath(request.target, request.option, 'a local path, or an address in a bucket: s3://, gs:// or az://');
  return diskOutput(request, context.world.cwd, context.scratch);
}

/** The partial results are in `scratch` if they cannot be next to the output. */
export async function diskOutput(
  { target, activity, replacesLinks }: Omit<OutputRequest, 'option'>,
  cwd: string,
  scratch: string,
): Promise<OutputFile> {
  const file = path.resolve(cwd, target);
  const [folder, ownName] = [path.dirname(file), path.basename(file)];
  const fail = failStorage(file, activity);
  await requireWritableFile(file, activity);
  await makeFolder(folder).catch(fail);
  // Symlinks, pipes and devices such as /dev/stdout are written to, not replaced.
  const isReplaced = replacesLinks || ((await lstat(file).catch(() => null))?.isFile() ?? true);
  const isDurable =
    (isReplaced || !isDevice(file)) &&
    (await access(folder, constants.W_OK).then(() => true, isReplaced ? fail : () => false));
  const partial = isDurable ? file + partialSuffix : path.join(scratch, 'partial');
  const staging = path.join(partial, 'thaw-staging');
  await requireWritableFile(path.join(staging, ownName), activity);
  const finished = finishedFolderName(ownName);
  return {
    name: ownName,
    folder,
    remove: (name) => rm(path.join(folder, name), { force: true }).catch(fail),
    async write(...files) {
      const isStaged = (name: string): boolean => isReplaced || name !== ownName;
      try {
        for (const { name, chunks } of files) {
          const writeTo = (location: string) => writeFile(location, chunks);
          await (isStaged(name) ? writeAtomicWith(path.join(staging, name), activity, writeTo) : writeTo(file));
        }
        for (const { name } of files)
          if (isStaged(name)) await putInPlace(path.join(staging, name), path.join(folder, name));
      } catch (thrown) {
        fail(thrown);
      } finally {
        await rm(staging, { recursive: true, force: true });
        await removeIfEmpty(partial);
      }
    },
    partial: diskFolder(partial, isDurable ? target + partialSuffix : null, activity),
    finished: isDurable
      ? diskFolder(path.join(folder, finished), path.join(path.dirname(target), finished), activity)
      : diskFolder(path.join(scratch, 'finished'), null, activity),
  };
}

function diskFolder(folder: string, shown: string | null, activity: string): JournalFolder {
  const fail = failStorage(folder, activity);
  return {
    shown,
    list: async () => (existsSync(folder) ? readdir(folder).catch(fail) : []),
    read: (name) => readFile(path.join(folder, name)).catch(fail),
    write: (name, text) => writeFileAtomic(path.join(folder, name), text, activity),
    async remove(names) {
      for (const name of names) await rm(path.join(folder, name), { force: true }).catch(fail);
      await removeIfEmpty(folder);
    },
  };
}

function removeIfEmpty(folder: string): Promise<void> {
  return rmdir(folder).catch(() => undefined);
}
