// Tracks the temporary folders that a command creates, so that tests can check that it removes them.

import fs, { existsSync } from 'node:fs';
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
  const { mkdtempSync } = fs;
  replace(context, fs, 'mkdtempSync', (prefix: string) => {
    made.push(mkdtempSync(prefix));
    return made.at(-1);
  });
  return () => made.filter((folder) => existsSync(folder));
}
