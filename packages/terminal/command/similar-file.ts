// Suggests a similarly named file or folder in the same directory when a path does not exist.

import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { nearest } from '@thaw/common/text/nearest.ts';
import { distance as editDistance } from 'fastest-levenshtein';

/** Maximum edit distance that counts as a typo. */
const editDistanceMax = 2;

/**
 * Returns a "did you mean …" suffix for a message, or '' if no name is similar. `missing` is an absolute path, and
 * `folder` is prepended to the suggested name.
 */
export async function suggestSimilarFile(missing: string, folder = ''): Promise<string> {
  const name = path.basename(missing);
  const siblings = await readdir(path.dirname(missing)).catch(() => []);
  const [suggestion] = nearest(name, siblings);
  return suggestion !== undefined && editDistance(name, suggestion) <= editDistanceMax
    ? `; did you mean ${folder}${suggestion}?`
    : '';
}
