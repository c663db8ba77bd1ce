// Finds files that were not closed.

import { readdir, readlink } from 'node:fs/promises';

/** The files below a folder that this process has open; none on a system without /proc. */
export async function filesOpenIn(folder: string): Promise<string[]> {
  const descriptors = await readdir('/proc/self/fd').catch(() => []);
  const files = await Promise.all(descriptors.map((one) => readlink(`/proc/self/fd/${one}`).catch(() => '')));
  return files.filter((file) => file.startsWith(folder));
}
