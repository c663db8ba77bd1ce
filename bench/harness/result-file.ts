// Reads and writes bench/results/NAME.json.

import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { repositoryRoot } from '../../services/setup/locations.mjs';
import type { BenchmarkOptions } from './benchmark.ts';

interface Contents {
  readonly benchmark: string;
  /** Thaw's version. Absent if the results come from several invocations. */
  readonly version?: string | undefined;
  readonly options: BenchmarkOptions;
  readonly results: readonly object[];
}

const fileOf = (name: string): string => path.join(repositoryRoot, 'bench', 'results', `${name}.json`);

/** Returns the file's path. */
export async function writeResults(name: string, { benchmark, version, options, results }: Contents): Promise<string> {
  const machine = { cpu: os.cpus()[0]?.model ?? 'unknown', cores: os.availableParallelism(), node: process.version };
  const file = fileOf(name);
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, `${JSON.stringify({ benchmark, version, machine, options, results }, null, 2)}\n`);
  return file;
}

/** Adds a result to a benchmark's file, in place of an earlier one with the same values of `keys`. */
export async function saveResult<Result extends object>(
  name: string,
  result: Result,
  keys: readonly (keyof Result)[],
): Promise<void> {
  const others = (await readResults<Result>(name)).filter((other) => keys.some((key) => other[key] !== result[key]));
  await writeResults(name, { benchmark: name, options: {}, results: [...others, result] });
}

export async function readResults<Result>(name: string): Promise<Result[]> {
  if (!existsSync(fileOf(name))) return [];
  return (JSON.parse(await readFile(fileOf(name), 'utf8')) as { results: Result[] }).results;
}
