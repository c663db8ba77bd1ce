// Bus traffic, kernel launches, host time and memory of real jobs under the null driver (test/gpu/README.md). Nothing
// runs on a GPU: counts and host times are measured, and device times are estimated from the counts.

import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { cudaLibraryPaths } from '@thaw/trainer/engine/tensorflow/cuda-libraries.ts';
import { engineDirectory } from '../../services/setup/locations.mjs';
import { type Call, nullGpu } from '../../test/gpu/null-gpu.ts';
import { type Cost, countsOf } from '../../test/gpu/steady-state.ts';
import { logsPeaks, peakBytes } from '../../test/gpu/train-workload.ts';
import { writeWorkload } from '../../test/gpu/workloads.ts';
import { pythonWith } from '../../test/support/python.ts';
import { eventsOf, killAll, startThaw, until } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython } from '../harness/peer.ts';
import { spreadOf } from '../harness/statistics.ts';
import { type GpuCase, gpuCases, shards } from './gpu-cases.ts';

export type GpuResult = UnitResult | KerasResult;

/** Medians over the steady steps, blocks or tokens of one trainer. */
export interface UnitResult extends Cost {
  readonly kind: 'unit';
  readonly name: string;
  readonly trainers: number;
  /** Number of steps, blocks or tokens that were measured. */
  readonly periods: number;
  readonly inputBytes: number;
  /** Peak of the GPU allocator over the whole job. */
  readonly peakBytes: number;
  readonly estimatedA100Ms: number;
}

interface KerasResult extends ReturnType<typeof countsOf> {
  readonly kind: 'keras';
  readonly peer: string;
}

const execute = promisify(execFile);
/** Makes kernels start one thread per element, from which the driver estimates their bytes. */
const threadPerElement = { NULL_GPU_MULTIPROCESSORS: '65535' };
/** FLOPs (TF32), bytes and launches per millisecond. */
const a100 = { flops: 156e9, memory: 1555e6, pinned: 25e6, pageable: 10e6, launches: 200 };

export async function benchGpu(options: BenchmarkOptions, print: Print): Promise<GpuResult[]> {
  const known = [...Object.keys(gpuCases), 'keras'];
  const { networks = known, members = [1, 2] } = options;
  const unknown = networks.filter((name) => !known.includes(name));
  if (unknown.length > 0) throw new Error(`no case for ${unknown.join(', ')}; expected some of: ${known.join(', ')}`);
  if (members.some((count) => shards % count !== 0)) throw new Error(`--members must divide the ${shards} shards`);
  const results: GpuResult[] = [];
  await inFolder(async (folder) => {
    for await (const result of measureAll(folder, { ...options, networks, members })) {
      results.push(result);
      print(lineOf(result));
    }
  });
  return results;
}

async function* measureAll(folder: string, options: BenchmarkOptions): AsyncGenerator<GpuResult> {
  const { networks = [], members = [] } = options;
  for (const [name, one] of Object.entries<GpuCase>(gpuCases)) {
    if (!networks.includes(name)) continue;
    const cwd = path.join(folder, name);
    await mkdir(cwd);
    await writeWorkload(cwd, one.workload);
    for (const trainers of members) yield* await measureCase(cwd, one, trainers);
    await rm(cwd, { recursive: true });
  }
  if (networks.includes('keras')) yield await measureKeras(folder);
}

interface Training {
  readonly trainers: number;
  readonly epochs?: number | undefined;
  readonly settings: NodeJS.ProcessEnv;
}

/** Trains the folder's job with an empty cache, skipping the test and export. Returns the calls of one trainer. */
async function train(cwd: string, { trainers, epochs = 1, settings }: Training) {
  const folder = await mkdtemp(path.join(cwd, 'run-'));
  const gpu = await nullGpu(folder, { ...threadPerElement, ...logsPeaks, NULL_GPU_COUNT: `${trainers}`, ...settings });
  const job = { ...gpu, cwd, out: path.join(folder, 'out') };
  const thaw = await startThaw(['run', 'job.yaml', '--out', job.out, '--json', '--trainers', `${trainers}`], job);
  const isTrained = () => eventsOf(thaw.stdout()).filter(({ kind }) => kind === 'epochEvaluated').length >= epochs;
  await until(thaw, isTrained).finally(() => killAll(thaw));
  const { problems } = await gpu.observed();
  if (problems.length > 0) throw new Error(problems.join('\n'));
  const [calls = []] = (await gpu.calls()).sort((a, b) => b.length - a.length);
  const peak = await peakBytes(job);
  await rm(folder, { recursive: true });
  return { calls, peak };
}

async function measureCase(cwd: string, one: GpuCase, trainers: number): Promise<GpuResult[]> {
  const units = one.units.filter(({ isStep }) => isStep || trainers === 1);
  if (units.length === 0) return [];
  // Trainers exchange only nonzero gradients. These are subnormal and would distort the host time of a single trainer.
  const settings = {
    NULL_GPU_WORD: trainers > 1 ? '1' : '0',
    ...(one.isTimed && { NULL_GPU_TIMING: '1', NULL_GPU_TFLOPS: '1' }),
  };
  const { calls, peak } = await train(cwd, { trainers, epochs: one.epochs, settings });
  return units.map(({ name, inputBytes, costs }): UnitResult => {
    const periods = costs(calls, trainers);
    const cost = medians(periods);
    return {
      kind: 'unit',
      name,
      trainers,
      periods: periods.length,
      inputBytes: inputBytes / trainers,
      ...cost,
      peakBytes: peak,
      estimatedA100Ms: estimatedA100Ms(cost),
    };
  });
}

function medians(costs: readonly Cost[]): Cost {
  const keys = Object.keys(costs[0] ?? {}) as (keyof Cost)[];
  return Object.fromEntries(keys.map((key) => [key, spreadOf(costs.map((cost) => cost[key])).median])) as Cost;
}

/** Assumes peak rates, and that only launching overlaps with kernels. */
function estimatedA100Ms(cost: Cost): number {
  const pinnedBytes = cost.uploadBytes + cost.downloadBytes - cost.pageableBytes;
  const copies = pinnedBytes / a100.pinned + cost.pageableBytes / a100.pageable;
  const kernels = cost.flops / a100.flops + cost.kernelBytes / a100.memory;
  return copies + Math.max(kernels, cost.launches / a100.launches) + cost.outsideMs;
}

async function measureKeras(folder: string): Promise<KerasResult> {
  const python = await requirePython(pythonWith(['tensorflow==2.21.0', 'keras==3.15.1']));
  const gpu = await nullGpu(folder, threadPerElement);
  const nvidia = path.join(engineDirectory({ ...gpu.env, THAW_TENSORFLOW_GPU: '1' }), 'nvidia');
  const standIns = cudaLibraryPaths.map((name) => path.dirname(path.join(nvidia, name)));
  const env = {
    ...python.env,
    ...gpu.env,
    LD_LIBRARY_PATH: [gpu.env.LD_LIBRARY_PATH, ...standIns].join(path.delimiter),
    XLA_FLAGS: `--xla_gpu_cuda_data_dir=${path.join(nvidia, 'cuda_nvcc')}`,
  };
  const { stdout } = await execute('python3', [path.join(import.meta.dirname, 'gpu_step.py')], { env });
  const step = JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Pick<Call, 'counters'> & { version: string };
  return { kind: 'keras', peer: `Keras ${step.version}`, ...countsOf([step]) };
}

function lineOf(result: GpuResult): string {
  const [mb, ms] = [(bytes: number) => `${(bytes / 1e6).toFixed(3)} MB`, (time: number) => `${time.toFixed(1)} ms`];
  const counts =
    `up ${mb(result.uploadBytes)} in ${result.uploads}, down ${mb(result.downloadBytes)} in ${result.downloads}, ` +
    `${result.launches} launches, ${(result.flops / 1e9).toFixed(1)} GFLOP`;
  if (result.kind === 'keras') return `${result.peer}, ResNet-50, batch 16: ${counts}`;
  const line = `${result.name} (trainers: ${result.trainers}): inputs ${mb(result.inputBytes)}, ${counts}`;
  if (result.trainers > 1) return line;
  return (
    `${line}\n  main thread ${ms(result.outsideMs)} outside and ${ms(result.insideMs)} inside TensorFlow, ` +
    `peak ${mb(result.peakBytes)}, estimate for an A100 ${ms(result.estimatedA100Ms)}`
  );
}
