// Finds the folder of a finished example: in the container image if it has one, otherwise in the cache folder.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { workspaceCache } from '@thaw/common/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isUploading } from '../upload-markers.ts';
import { buildOnce } from './build-once.ts';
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
