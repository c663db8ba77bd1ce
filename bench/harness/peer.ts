// Runs the Python scripts of the baselines (peers). Each prints its result as JSON in its last line.

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import type { Python } from '../../test/support/python.ts';

/** A test skips when Python is unavailable, but a benchmark fails. */
export async function requirePython(installing: Promise<Python | string>): Promise<Python> {
  const python = await installing;
  if (typeof python === 'string') throw new Error(python);
  return python;
}

type Interpreter = Pick<Python, 'run'>;

/** The interpreter of the option `--python`, whose PyTorch matches the machine's GPU, or else the pinned packages. */
export async function chosenPython(
  program: string | undefined,
  pinned: () => Promise<Python | string>,
): Promise<Interpreter> {
  if (program === undefined) return requirePython(pinned());
  return { run: async (script, args) => (await promisify(execFile)(program, [script, ...args])).stdout };
}

/** `program` is relative to bench/. If it fails, the error contains its output. */
export async function runScript<T>(python: Interpreter, program: string, args: readonly string[]): Promise<T> {
  return lastJsonLine<T>(await python.run(path.join(import.meta.dirname, '..', program), args));
}

/** Runs a script that reads its options from a JSON file, which is written to `folder`. */
export async function runPeer<T>(python: Interpreter, program: string, folder: string, options: object): Promise<T> {
  const file = path.join(folder, `${path.basename(program, '.py')}.json`);
  await writeFile(file, JSON.stringify(options));
  return runScript<T>(python, program, [file]);
}

export function lastJsonLine<T>(output: string): T {
  return JSON.parse(output.trim().split('\n').at(-1) ?? '') as T;
}
