// Loads the reference values that a Python script computed for random predictions. UPDATE_GOLDEN=1 installs the
// script's packages and records them again.

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pythonWith } from '../../support/python.ts';

/** `name` is the base name of the script and of its golden file. */
export async function recorded<Golden>(name: string, drawn: unknown, packages: readonly string[]): Promise<Golden> {
  const goldenFile = path.join(import.meta.dirname, `${name}.golden.json`);
  if (process.env.UPDATE_GOLDEN) {
    const python = await pythonWith(packages);
    if (typeof python === 'string') return assert.fail(python);
    const file = path.join(await mkdtemp(path.join(tmpdir(), 'thaw-drawn-')), 'drawn.json');
    await writeFile(file, JSON.stringify(drawn));
    const said = await python.run(path.join(import.meta.dirname, `${name}.py`), [file]);
    await writeFile(goldenFile, `${JSON.stringify(JSON.parse(said))}\n`);
    await rm(path.dirname(file), { recursive: true });
  }
  return JSON.parse(await readFile(goldenFile, 'utf8')) as Golden;
}
