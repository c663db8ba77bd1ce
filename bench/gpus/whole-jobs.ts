// Runs whole jobs on one simulated A100 with an empty cache, and measures how much of the wall time the GPU is busy, from
// the command to the exported model.

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { cpus } from 'node:os';
import path from 'node:path';
import type { ActivitySeconds } from '@thaw/results/activities.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { hostEstimateFor, withHostPeak } from '../../test/gpu/host-memory.ts';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { reportIn } from '../../test/support/determinism.ts';
import { eventsOf } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { runCommand } from '../harness/thaw-run.ts';
import { timedA100 } from './jobs.ts';
import { type WholeJob, wholeJobs } from './whole-job-cases.ts';

export interface WholeJobResult {
  readonly name: string;
  readonly title: string;
  /** From the command to its exit, and the machine's CPU time meanwhile. */
  readonly whole: Interval & { readonly cpuSeconds: number };
  /** From the first step to the end of the test. */
  readonly training: Interval;
  readonly secondsByActivity: ActivitySeconds;
  /** The trainer's peak, and what its pod would request on a node of this size. */
  readonly hostBytes: { readonly peak: number; readonly requested: number };
}

interface Interval {
  readonly seconds: number;
  /** The time in which a kernel ran. */
  readonly busySeconds: number;
}

/** A pod's default memory, and enough disk for these jobs. A laptop's defaults depend on what it has free. */
const cache = { memory: '2Gi', disk: '16Gi' };

export async function benchWholeJobs(options: BenchmarkOptions, print: Print): Promise<WholeJobResult[]> {
  const results: WholeJobResult[] = [];
  for (const [name, job] of namedCases(wholeJobs, options.cases)) {
    const result = await inFolder((folder) => measureWholeJob(path.join(folder, name), name, job), options.folder);
    print(lineOf(result));
    results.push(result);
  }
  return results;
}

async function measureWholeJob(cwd: string, name: string, job: WholeJob): Promise<WholeJobResult> {
  const [out, busyLog] = [path.join(cwd, 'out'), path.join(cwd, 'busy.log')];
  await rm(cwd, { recursive: true, force: true });
  await mkdir(cwd, { recursive: true });
  const data = {
    source: await job.write(cwd, job.samples),
    shards: 2,
    split: { train: 0.8, validation: 0.1, test: 0.1 },
  };
  const train = { microBatch: job.batch / data.shards, schedule: { stages: job.stages } };
  const spec = {
    task: job.task,
    model: job.model,
    data,
    train,
    trainers: { gpus: 1, replicas: 1, max: 1, cache },
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(spec));
  const { env } = await nullGpu(cwd, { ...timedA100(), NULL_GPU_BUSY_LOG: busyLog });
  const cpuBefore = machineCpuSeconds();
  const [{ seconds }, peak] = await withHostPeak(out, runCommand(['run', 'job.yaml', '--out', out], { cwd, env }));
  const cpuSeconds = machineCpuSeconds() - cpuBefore;
  const busyUntil = busyTimeline(await readFile(busyLog, 'utf8'));
  const [first, last] = trainingSpan(await readFile(resultFiles(out).events, 'utf8'));
  return {
    name,
    title: job.title,
    whole: { seconds, busySeconds: busyUntil(Number.POSITIVE_INFINITY), cpuSeconds },
    training: { seconds: last - first, busySeconds: busyUntil(last) - busyUntil(first) },
    secondsByActivity: (await reportIn(out)).secondsByActivity as ActivitySeconds,
    hostBytes: { peak, requested: await hostEstimateFor(cwd, env) },
  };
}

/** Unlike the times of a process's children, this includes decoders that nobody waits for. */
function machineCpuSeconds(): number {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0) / 1000;
}

/** Returns the GPU's busy seconds up to a Unix time. */
function busyTimeline(log: string): (at: number) => number {
  const samples = log
    .trim()
    .split('\n')
    .map((line) => line.split(' ').map(Number));
  return (at) => samples.findLast(([time = 0]) => time <= at)?.[1] ?? 0;
}

/** The Unix times of the first step and of the end of the test. The first epoch extracts features before its steps. */
function trainingSpan(log: string): [first: number, last: number] {
  const events = eventsOf(log);
  const [trained, tested] = ['epochTrained', 'tested'].map((kind) => events.find((event) => event.kind === kind));
  const { features: _, ...parts } = (trained?.secondsByPart ?? {}) as Record<string, number>;
  const timeOf = (event: typeof trained): number => Date.parse(String(event?.at)) / 1000;
  return [timeOf(trained) - Object.values(parts).reduce((sum, part) => sum + part, 0), timeOf(tested)];
}

function lineOf({ title, whole, training, secondsByActivity, hostBytes }: WholeJobResult): string {
  const share = ({ seconds, busySeconds }: Interval): string =>
    `${((100 * busySeconds) / seconds).toFixed(1)} % of ${seconds.toFixed(1)} s`;
  const parts = Object.entries(secondsByActivity).map(([activity, seconds]) => `${activity} ${seconds.toFixed(1)} s`);
  return (
    `${title}: GPU busy ${share(whole)}; from the first step to the end of the test ${share(training)}; ` +
    `CPU time ${whole.cpuSeconds.toFixed(0)} s\n  ${parts.join(', ')}\n  ` +
    `host memory: peak ${(hostBytes.peak / 1e9).toFixed(2)} GB, requested ${(hostBytes.requested / 1e9).toFixed(2)} GB`
  );
}
