// Runs one job of the GPU self-test as a `thaw run` process with an empty cache, and reads its output.

import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, symlink } from 'node:fs/promises';
import path from 'node:path';
import { withoutMlflow } from '@thaw/common/environment/mlflow-environment.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { RunUnfinished } from '@thaw/results/run-ended.ts';
import { readReport } from '@thaw/results/run-files.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { describeExit, startChild } from '../../processes/child.ts';
import { reasonOf } from '../check.ts';
import { seed } from './workloads.ts';

export interface RunSettings {
  /** The GPUs for CUDA_VISIBLE_DEVICES; empty to train on the CPU. */
  readonly gpuIds: readonly string[];
  readonly trainers?: number;
  /** The matmul precision. Default: TF32 on a GPU. */
  readonly products?: 'float32';
}

export interface Launcher extends Pick<World, 'env' | 'cacheDirectory'> {
  /** Node's arguments that start the command line. */
  readonly program: readonly string[];
  readonly signal: AbortSignal;
}

export interface Trained extends Pick<Report, 'engineClass' | 'weightsDigest'> {
  /** Training and validation loss of every epoch. */
  readonly losses: readonly number[];
  /** Final minus initial weights, by tensor. */
  readonly updates: ReadonlyMap<string, Float32Array>;
  /** Whether training left a kernel with only zeros, as a GPU that computes nothing does. */
  readonly hasZeroKernel?: boolean;
  /** The fastest step of the last stage; the first one includes compilation. */
  readonly stepSeconds: number;
}

export type Run = (Trained | { readonly error: string }) & {
  /** The last lines of each log, by file name. */
  readonly logs: Readonly<Record<string, readonly string[]>>;
};

/** A run takes seconds, but on a new architecture the driver first compiles TensorFlow's kernels. */
const runMinutesMax = 10;
const stopMillisecondsMax = 5000;
const logLinesMax = 20;
/** The entries of the user's cache that a run shares: programs, and the marker of a cache for simulated GPUs. */
const sharedEntries = ['engine', 'nats-server', 'compiled', 'null-gpu'];

/** Runs the job.yaml of `folder`. A failed run is returned with its error; an aborted one throws. */
export async function runJob(folder: string, settings: RunSettings, launcher: Launcher): Promise<Run> {
  const { gpuIds, trainers = 1, products } = settings;
  const scratch = await mkdtemp(path.join(folder, 'run-'));
  const out = path.join(scratch, 'out');
  // Without trainers.min, the first trainer could finish the job before the second one is ready.
  const fields = { gpus: Math.min(gpuIds.length, 1), replicas: trainers, min: trainers, ...(products && { products }) };
  const overrides = Object.entries(fields).map(([field, value]) => `--set=trainers.${field}=${value}`);
  const args = ['run', path.join(folder, 'job.yaml'), '--json', `--out=${out}`, ...overrides];
  const env = await isolatedEnvironment(path.join(scratch, 'cache'), launcher);
  const { error, stderr } = await execute(args, { ...env, CUDA_VISIBLE_DEVICES: gpuIds.join() }, launcher);
  const outcome = error ? { error } : await readTrained(out).catch((thrown) => ({ error: reasonOf(thrown) }));
  return { ...outcome, logs: { stderr, ...(await logTails(resultFiles(out).logs)) } };
}

/** Creates `cache`, and returns an environment in which a run neither sees nor affects the user's other runs. */
async function isolatedEnvironment(cache: string, { env, cacheDirectory }: Launcher): Promise<NodeJS.ProcessEnv> {
  await mkdir(cache);
  for (const name of sharedEntries) {
    const entry = path.join(cacheDirectory, name);
    if (existsSync(entry)) await symlink(entry, path.join(cache, name));
  }
  return {
    ...withoutMlflow(env),
    THAW_CACHE: cache,
    CUDA_CACHE_PATH: env.CUDA_CACHE_PATH || path.join(cacheDirectory, 'cuda'),
    THAW_CERTS: undefined,
    THAW_METRICS_LISTEN: undefined,
    THAW_PAGE_LISTEN: undefined,
    THAW_ENDS_WITH_STDIN: '1',
  };
}

async function execute(args: readonly string[], env: NodeJS.ProcessEnv, { program, signal }: Launcher) {
  signal.throwIfAborted();
  const child = startChild({ name: 'thaw run', command: process.execPath, args: [...program, ...args], env });
  let error: string | undefined;
  child.onLine((line) => {
    if (!line.includes('"kind":"runEnded"')) return;
    const { outcome, code, message } = JSON.parse(line) as RunUnfinished;
    if (outcome === 'failed') error ??= `[${code}] ${message}`;
  });
  const stop = (): void => void child.stop(stopMillisecondsMax);
  const timeout = setTimeout(() => {
    error = `timed out after ${runMinutesMax} minutes`;
    stop();
  }, runMinutesMax * 60_000);
  signal.addEventListener('abort', stop);
  const exit = await child.exited;
  signal.removeEventListener('abort', stop);
  clearTimeout(timeout);
  signal.throwIfAborted();
  if (exit.code !== 0) error ??= `${child.name} ${describeExit(exit)}`;
  return { error, stderr: child.lastLines() };
}

async function readTrained(out: string): Promise<Trained> {
  const { engineClass, weightsDigest, stages } = await readReport(out);
  const { graph, weights } = await openTrainedModel(out);
  const updates = [...initialWeights(graph.layers, seed)].map(([name, initial]) => {
    const final = weights.get(name)?.data;
    return [name, initial.data.map((value, i) => Number(final?.[i]) - value)] as const;
  });
  const epochs = stages.flatMap(({ history }) => history);
  const timed = stages.at(-1)?.history ?? [];
  return {
    engineClass,
    weightsDigest,
    losses: epochs.flatMap(({ loss, validation }) => [loss, Number(validation?.loss)]),
    updates: new Map(updates),
    hasZeroKernel: [...weights].some(
      ([name, { data }]) => name.endsWith('kernel') && data.every((value) => value === 0),
    ),
    stepSeconds: Math.min(...timed.map(({ trainSeconds, steps }) => trainSeconds / steps)),
  };
}

async function logTails(folder: string): Promise<Run['logs']> {
  const tails = (existsSync(folder) ? await readdir(folder) : []).map(async (name) => {
    const text = await readFile(path.join(folder, name), 'utf8');
    return [name, text.trimEnd().split('\n').slice(-logLinesMax)];
  });
  return Object.fromEntries(await Promise.all(tails));
}
