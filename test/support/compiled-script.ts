// Code that a test runs in a process of its own. To compile it takes a fraction of what tsx takes to load its sources.

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { compileScript } from '../../scripts/compile-modules.mjs';

/** Returns the file that `node` starts. `text` is a module that imports by the names of packages, or by whole paths. */
export async function compiledScript(context: TestContext, text: string): Promise<string> {
  // The script must be inside the checkout to resolve packages.
  const tests = path.join(repositoryRoot, '.cache', 'tests');
  await mkdir(tests, { recursive: true });
  const folder = await mkdtemp(path.join(tests, 'script-'));
  context.after(() => rm(folder, { recursive: true, force: true }));
  await writeFile(path.join(folder, 'script.js'), text);
  await compileScript(path.join(folder, 'script.js'), folder);
  return path.join(folder, 'script.mjs');
}
