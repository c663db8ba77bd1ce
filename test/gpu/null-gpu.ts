// A machine with simulated GPUs: the environment that runs Thaw under the null driver with a throwaway cache, and what
// the driver observed.

import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { ownCache } from '../support/own-cache.ts';
import { buildNullDriver, type NullDriver } from './build-driver.ts';

export interface NullGpu {
  /** Variables to add to the environment. */
  readonly env: NodeJS.ProcessEnv;
  observed(): Promise<Observed>;
  /** The calls of each process that used a GPU, in order. */
  calls(): Promise<Call[][]>;
}

export interface Observed {
  /** TensorFlow errors (missing kernel, determinism refusal), ops placed on the CPU, and invalid kernel launches. */
  readonly problems: readonly string[];
  /** CUDA_VISIBLE_DEVICES of every process that ran a graph. */
  readonly devices: readonly string[];
  /** Totals by counter name, such as `launch`, `to device pageable` (bytes) and `flops gemm tf32`. */
  readonly counters: Readonly<Record<string, { calls: number; amount: number }>>;
}

/** One line written by record-runs.cjs. */
export interface Call {
  /** `upload`, `download`, `session_N`, or the name of a function, such as `graph_N`. */
  readonly name: string;
  readonly device: string;
  /** Whether TensorFlow compiled the graph in this call. */
  readonly isFirstRun: boolean;
  /** Counts since the end of the previous call. */
  readonly counters: Readonly<Record<string, readonly [calls: number, amount: number]>>;
  readonly error: string;
  readonly cpuOps: readonly string[];
}

let built: Promise<NullDriver> | undefined;

/** Prepares the machine inside `parent`. `settings` are the NULL_GPU_ variables that README.md lists. */
export async function nullGpu(parent: string, settings: NodeJS.ProcessEnv = {}): Promise<NullGpu> {
  built ??= buildNullDriver();
  const { engines, driver } = await built;
  const folder = await mkdtemp(path.join(parent, 'null-gpu-'));
  const [cache, records] = [await ownCache(path.join(folder, 'cache')), path.join(folder, 'records')];
  await rm(path.join(cache, 'engine'), { force: true });
  await symlink(engines, path.join(cache, 'engine'));
  await writeFile(path.join(cache, 'null-gpu'), 'The null driver works only with a cache that has this file.\n');
  await mkdir(records);
  const env = {
    THAW_CACHE: cache,
    THAW_TENSORFLOW_GPU: undefined,
    CUDA_VISIBLE_DEVICES: undefined,
    PATH: `${driver}${path.delimiter}${process.env.PATH}`,
    LD_LIBRARY_PATH: driver,
    NODE_OPTIONS: `--require ${JSON.stringify(path.join(repositoryRoot, 'test/gpu/record-runs.cjs'))}`,
    TF_CPP_MIN_LOG_LEVEL: '1',
    NULL_GPU_RECORDS: records,
    NULL_GPU_PROGRAMS: path.join(folder, 'programs'),
    ...settings,
  };
  return { env, observed: async () => summarize((await readCalls(records)).flat()), calls: () => readCalls(records) };
}

async function readCalls(folder: string): Promise<Call[][]> {
  const texts = await Promise.all((await readdir(folder)).map((name) => readFile(path.join(folder, name), 'utf8')));
  const processes = texts.map((text) => text.split('\n').slice(0, -1)).filter((lines) => lines.length > 0);
  return processes.map((lines) => lines.map((line) => JSON.parse(line)));
}

function summarize(runs: readonly Call[]): Observed {
  const counters: Record<string, { calls: number; amount: number }> = {};
  for (const [name, [calls, amount]] of runs.flatMap((run) => Object.entries(run.counters))) {
    counters[name] ??= { calls: 0, amount: 0 };
    counters[name].calls += calls;
    counters[name].amount += amount;
  }
  const problems = runs.flatMap(({ error, cpuOps }) => [
    ...(error ? [error] : []),
    ...cpuOps.map((op) => `${op} ran on the CPU`),
  ]);
  if (counters['refused launch']) problems.push('a kernel launch had invalid dimensions');
  return { problems: [...new Set(problems)], devices: [...new Set(runs.map(({ device }) => device))].sort(), counters };
}
