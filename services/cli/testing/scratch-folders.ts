// Notes the temporary folders that a command makes for itself, which have to be gone when it has ended.

import { existsSync } from 'node:fs';
import files from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { replace } from './scripted-processes.ts';

/** Returns a function that lists those that are still there. The test's own folders do not count. */
export function watchScratch(context: TestContext): () => string[] {
  const made: string[] = [];
  const { mkdtemp } = files;
  replace(context, files, 'mkdtemp', async (prefix: string) => {
    const folder = await mkdtemp(prefix);
    if (!prefix.endsWith('thaw-test-')) made.push(folder);
    return folder;
  });
  return () => made.filter((folder) => existsSync(folder));
}
