// Finds the folder of a finished example: in the container image if it has one, otherwise in the cache folder.

import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { workspaceCache } from '@thaw/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { temporaryName } from '@thaw/common/system/write-file.ts';
import { isUploading } from '../upload-markers.ts';
import { shippedFolder } from './shipped.ts';

/** Returns the folder of the example `name`. On first use, `make` fills an empty folder. */
export async function ensureExample(
  name: string,
  cacheDirectory: string,
  make: (work: string) => Promise<void>,
): Promise<string> {
  const shipped = path.join(shippedFolder('examples'), name);
  if (existsSync(shipped)) return shipped;
  if (await isUploading(cacheDirectory, path.posix.join(workspaceCache, 'examples', name))) {
    throw new ThawError('NotUploaded', `${name} is not fully uploaded to the workspace yet; the job starts when it is`);
  }
  return buildOnce(path.join(cacheDirectory, 'examples', name), make);
}

/**
 * Returns a folder, which `make` fills if it does not exist yet. It is built under a temporary name and renamed
 * atomically, so concurrent builds are safe.
 */
export async function buildOnce(folder: string, make: (work: string) => Promise<void>): Promise<string> {
  if (await pathExists(folder)) return folder;
  const work = temporaryName(folder);
  try {
    await mkdir(work, { recursive: true });
    await make(work);
    await rename(work, folder).catch(async (error: NodeJS.ErrnoException) => {
      if (!(await pathExists(folder))) throw error; // else another process was first
    });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
  return folder;
}
