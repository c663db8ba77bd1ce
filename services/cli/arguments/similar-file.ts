// Suggests a similarly named file or folder in the same directory when a path does not exist.

import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { editDistance, nearest } from '@thaw/common/text/nearest.ts';

/** Maximum edit distance that counts as a typo. */
const changedMax = 2;

/**
 * Returns a "did you mean …" suffix for a message, or '' if no name is similar. `missing` is an absolute path, and
 * `folder` is prepended to the suggested name.
 */
export async function meantFile(missing: string, folder = ''): Promise<string> {
  const name = path.basename(missing);
  const there = await readdir(path.dirname(missing)).catch(() => []);
  const [meant] = nearest(name, there);
  return meant !== undefined && editDistance(name, meant) <= changedMax ? `; did you mean ${folder}${meant}?` : '';
}
