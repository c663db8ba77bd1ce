// An isolated cache folder in its freshly set-up state: links to this machine's engine, broker, decoder, examples and
// downloads, but no blobs, features or stages. Tests therefore neither reuse nor leave training results. The
// near-duplicate search is shared, because it takes as long as a small job.

import { existsSync } from 'node:fs';
import { mkdir, readdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { splitCheckFolder } from '@thaw/datasets/near-duplicates/split-check-cache.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';

/** Makes the folder and returns its path. */
export async function ownCache(folder: string): Promise<string> {
  const shared = cacheDirectory(process.env);
  await mkdir(folder, { recursive: true });
  // Link them even if they do not exist yet, so that the first test to download an example shares it with all.
  const filled = ['examples', 'sources', splitCheckFolder];
  for (const part of filled) await mkdir(path.join(shared, part), { recursive: true });
  for (const part of [...filled, 'engine', 'nats-server', 'ffmpeg']) {
    if (existsSync(path.join(shared, part))) await symlink(path.join(shared, part), path.join(folder, part));
  }
  return folder;
}

/** Makes the features in a cache look like those of another machine, however long they took on this one. */
export async function forgetWriters(folder: string): Promise<void> {
  const notes = (await readdir(folder, { recursive: true })).filter((name) => name.endsWith('.pack.writer'));
  for (const name of notes) await rm(path.join(folder, name));
}
