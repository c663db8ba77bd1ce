// Runs a baseline (peer) script from this folder in its Python environment, and parses its last line as JSON.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Python } from '../../test/support/python.ts';

/** `program` is relative to this folder. If it fails, the error contains its output. */
export async function runPeer<T>(python: Python, program: string, folder: string, options: object): Promise<T> {
  const file = path.join(folder, `${path.basename(program, '.py')}.json`);
  await writeFile(file, JSON.stringify(options));
  const stdout = await python.run(path.join(import.meta.dirname, '..', program), [file]);
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as T;
}
