// Marker files for uploads in progress, so that a job never starts on a partially uploaded source. The marker of an
// interrupted upload remains until the upload is completed.

import { rm } from 'node:fs/promises';
import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { makeFolder, writeFileAtomic } from '@thaw/common/system/write-file.ts';

/** Path of the marker. `source`: the normalized path from the workspace root. */
function markerOf(cacheDirectory: string, source: string): string {
  return path.join(cacheDirectory, 'uploads', `.${digestOf(source).slice('sha256:'.length)}.begun`);
}

export async function markUploadStarted(cacheDirectory: string, source: string): Promise<void> {
  const marker = markerOf(cacheDirectory, source);
  await makeFolder(path.dirname(marker));
  await writeFileAtomic(marker, `${source}\n`, `recording that ${source} is being uploaded`);
}

export async function markUploadComplete(cacheDirectory: string, source: string): Promise<void> {
  await rm(markerOf(cacheDirectory, source), { force: true });
}

export async function isUploading(cacheDirectory: string, source: string): Promise<boolean> {
  return pathExists(markerOf(cacheDirectory, source));
}
