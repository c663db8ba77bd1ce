// Builds an expensive, deterministic folder once. It is built under a temporary name and renamed atomically, so
// concurrent builds are safe.

import { randomBytes } from 'node:crypto';
import { mkdir, rename, rm, stat } from 'node:fs/promises';

/** Returns the folder; `make` fills an empty one when it does not exist yet. */
export async function buildOnce(folder: string, make: (work: string) => Promise<void>): Promise<string> {
  if (await exists(folder)) return folder;
  const work = `${folder}.${randomBytes(6).toString('hex')}.part`;
  try {
    await mkdir(work, { recursive: true });
    await make(work);
    await rename(work, folder).catch(async (error: NodeJS.ErrnoException) => {
      if (!(await exists(folder))) throw error; // else another process was first
    });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
  return folder;
}

async function exists(folder: string): Promise<boolean> {
  return (await stat(folder).catch(() => null)) !== null;
}
