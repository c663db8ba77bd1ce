// Suggests a file or folder for a path that does not exist: the one beside it whose name is nearly the same.

import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { editDistance, nearest } from '@thaw/common/text/nearest.ts';

/** How many characters may differ, so that the name is a misspelt one and not another. */
const changedMax = 2;

/**
 * A question that ends a message: "did you mean …"; empty where there is no such file. `missing`: absolute. `folder`: what
 * stands before the suggested name.
 */
export async function meantFile(missing: string, folder = ''): Promise<string> {
  const name = path.basename(missing);
  const there = await readdir(path.dirname(missing)).catch(() => []);
  const [meant] = nearest(name, there);
  return meant !== undefined && editDistance(name, meant) <= changedMax ? `; did you mean ${folder}${meant}?` : '';
}
