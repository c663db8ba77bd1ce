// A cache folder as somebody has it who has set Thaw up and run nothing yet: this machine's engine, broker, decoder, examples
// and downloads by links, and no blob, no feature, no stage. So no test leans on what was trained here before, and what it trains goes with
// its folder. Look-alikes are searched once for all tests: that takes as long as their small jobs do.

import { existsSync } from 'node:fs';
import { mkdir, readdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { splitCheckFolder } from '@thaw/datasets/near-duplicates/kept-check.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';

/** Makes the folder and returns its path. */
export async function ownCache(folder: string): Promise<string> {
  const shared = cacheDirectory(process.env);
  await mkdir(folder, { recursive: true });
  // Also where they were not there yet, so that the first test that needs an example fetches it for all of them.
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
