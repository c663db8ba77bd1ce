// Reads and writes bench/results/NAME.json.

import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import packageFile from '../../package.json' with { type: 'json' };
import { repositoryRoot } from '../../services/setup/locations.mjs';
import type { BenchmarkOptions } from './benchmark.ts';

interface Contents {
  readonly benchmark: string;
  /** Thaw's version. Absent if the results come from several versions. */
  readonly version?: string | undefined;
  readonly options: BenchmarkOptions;
  readonly results: readonly object[];
}

export const resultFile = (name: string): string => path.join(repositoryRoot, 'bench', 'results', `${name}.json`);

/** Returns the file's path. */
export async function writeResults(name: string, { benchmark, version, options, results }: Contents): Promise<string> {
  const machine = { cpu: os.cpus()[0]?.model ?? 'unknown', cores: os.availableParallelism(), node: process.version };
  const file = resultFile(name);
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, `${JSON.stringify({ benchmark, version, machine, options, results }, null, 2)}\n`);
  return file;
}

/** Adds a result and Thaw's version to a benchmark's file, in place of an earlier one with the same values of `keys`. */
export async function saveResult<Result extends object>(
  name: string,
  result: Result,
  keys: readonly (keyof Result)[],
): Promise<void> {
  const { version } = packageFile;
  const saved = await readResults<Result & Pick<Contents, 'version'>>(name);
  const others = saved.filter((other) => keys.some((key) => other[key] !== result[key]));
  await writeResults(name, {
    benchmark: name,
    version: others.every((other) => other.version === version) ? version : undefined,
    options: {},
    results: [...others, { ...result, version }],
  });
}

export async function readResults<Result>(name: string): Promise<Result[]> {
  if (!existsSync(resultFile(name))) return [];
  return (JSON.parse(await readFile(resultFile(name), 'utf8')) as { results: Result[] }).results;
}
