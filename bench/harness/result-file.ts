// Reads and writes bench/results/NAME.json.

import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import packageFile from '../../package.json' with { type: 'json' };
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import type { BenchmarkOptions } from './benchmark.ts';

interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly node: string;
}

/** The version of Thaw and the machine that produced a measurement. */
interface Origin {
  readonly version?: string | undefined;
  readonly machine: Machine;
}

/** A result's `version` and `measuredOn` override the file's. A file with mixed versions omits `version`. */
export interface ResultFile<Result = object> extends Origin {
  readonly benchmark: string;
  readonly options: BenchmarkOptions;
  readonly results: readonly (Result & { readonly version?: string | undefined; readonly measuredOn?: Machine })[];
}

export const resultFile = (name: string): string => path.join(repositoryRoot, 'bench', 'results', `${name}.json`);

export const currentOrigin = (): Origin => ({
  version: packageFile.version,
  machine: { cpu: os.cpus()[0]?.model ?? 'unknown', cores: os.availableParallelism(), node: process.version },
});

/** Returns the file's path. */
export async function writeResults(name: string, contents: ResultFile): Promise<string> {
  const file = resultFile(name);
  if (contents.results.length === 0) throw new Error(`the benchmark returned no results, so ${file} is unchanged`);
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, `${JSON.stringify(contents, null, 2)}\n`);
  return file;
}

/** Adds a result to a benchmark's file, in place of an earlier one with the same values of `keys`. */
export async function saveResult<Result extends object>(
  name: string,
  result: Result,
  keys: readonly (keyof Result)[],
): Promise<void> {
  await writeResults(name, withResult(await readResultFile<Result>(name), result, keys, currentOrigin()));
}

/** Returns the file with one result added or replaced. The other results keep their order, version and machine. */
export function withResult<Result extends object>(
  file: ResultFile<Result>,
  result: Result,
  keys: readonly (keyof Result)[],
  { version, machine }: Origin,
): ResultFile<Result> {
  const added = { ...result, version, ...(isDeepStrictEqual(machine, file.machine) ? {} : { measuredOn: machine }) };
  const saved = file.results.map((other) => ({ ...other, version: other.version ?? file.version }));
  const index = saved.findIndex((other) => keys.every((key) => other[key] === result[key]));
  const results = index < 0 ? [...saved, added] : saved.with(index, added);
  return {
    benchmark: file.benchmark,
    version: results.every((other) => other.version === version) ? version : undefined,
    machine: file.machine,
    options: {},
    results,
  };
}

export async function readResults<Result>(name: string): Promise<Result[]> {
  return [...(await readResultFile<Result>(name)).results];
}

async function readResultFile<Result>(name: string): Promise<ResultFile<Result>> {
  if (!existsSync(resultFile(name))) return { benchmark: name, ...currentOrigin(), options: {}, results: [] };
  return JSON.parse(await readFile(resultFile(name), 'utf8')) as ResultFile<Result>;
}
