// Lists regular files recursively, as relative paths with '/'. Symlinks are skipped, because in a workspace they only
// point to other workspace files.

import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

/** Skips hidden files unless `withHidden` is set. Throws SourceNotFound if the folder does not exist. */
export async function filesBelow(folder: string, { withHidden = false } = {}): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch((cause: unknown) => {
    throw new ThawError('SourceNotFound', `${folder}: no such folder`, { cause });
  });
  const files: string[] = [];
  for (const entry of entries) {
    if (entry.name.startsWith('.') && !withHidden) continue;
    if (entry.isFile()) files.push(entry.name);
    if (!entry.isDirectory()) continue;
    const below = await filesBelow(path.join(folder, entry.name), { withHidden });
    for (const name of below) files.push(`${entry.name}/${name}`);
  }
  return files;
}
