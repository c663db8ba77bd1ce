// Tracks the temporary folders that a command creates, so that tests can check that it removes them.

import { existsSync } from 'node:fs';
import files from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { replace } from './scripted-processes.ts';

/** Returns a function that lists the remaining folders, excluding the test's own. */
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
