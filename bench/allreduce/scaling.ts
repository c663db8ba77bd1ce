// Throughput of a whole job as simulated hosts join it: `thaw run` on the first and `thaw join` on the others, with
// mutual TLS. Compute is simulated by waiting, and sending the gradient once takes a fifth of a one-trainer step.

import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { repositoryRoot } from '../../services/setup/locations.mjs';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { stepLog } from '../../test/support/step-log.ts';
import { eventsOf, killAll, runThaw, startThaw, type ThawProcess } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';
import { type Host, withHosts } from './hosts.ts';

export interface ScalingResult {
  readonly hosts: number;
  readonly samplesPerSecond: number;
  /** Samples per second with perfectly divided compute, followed by a ring all-reduce at link speed. */
  readonly bound: number;
}

const [shards, microBatch, units] = [8, 2, 700];
/** The second dense layer has nearly all parameters. */
const gradientBytes = 4 * units * units;
const dense = { dense: { units, activation: 'relu' } };
const spec = {
  model: { head: [{ globalAveragePooling: {} }, dense, dense] },
  data: { shards },
  train: {
    microBatch,
    schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 50, learningRate: 1e-5 }] },
  },
  trainers: { max: shards },
  snapshot: { everySeconds: 3600 },
};
const joinMillisecondsMax = 300_000;

export async function benchScaling(options: BenchmarkOptions, print: Print): Promise<ScalingResult[]> {
  const { members = [1, 2, 4, 8], megabits = 40, steps = 7 } = options;
  const sendSeconds = (8 * gradientBytes) / (megabits * 1e6);
  const computeSeconds = 5 * sendSeconds;
  const results: ScalingResult[] = [];
  await inFolder(async (cwd) => {
    await writeTinyJob(cwd, { images: { perClass: 300 }, changes: { spec } });
    await runThaw(['certs', 'certs'], { cwd });
    // The hosts cannot download anything, so Thaw is set up first.
    await runThaw(['validate', 'job.yaml'], { cwd });
    await withHosts(Math.max(...members), megabits, async (all) => {
      for await (const [hosts, seconds] of stepTimes(all, { cwd, members, steps, computeSeconds })) {
        const samplesPerSecond = (shards * microBatch) / seconds;
        const bound = (shards * microBatch) / (computeSeconds / hosts + 2 * (1 - 1 / hosts) * sendSeconds);
        results.push({ hosts, samplesPerSecond, bound });
        print(`${hosts} hosts: ${samplesPerSecond.toFixed(2)} samples/s (bound ${bound.toFixed(2)})`);
      }
    });
  });
  return results;
}

interface Scaling {
  readonly cwd: string;
  readonly members: readonly number[];
  readonly steps: number;
  readonly computeSeconds: number;
}

/** Grows one run to each number of hosts, and yields its median step time in seconds. */
async function* stepTimes(hosts: readonly Host[], { cwd, members, steps, computeSeconds }: Scaling) {
  const env = {
    THAW_LOG_LEVEL: 'debug',
    NODE_OPTIONS: `--require ${JSON.stringify(path.join(repositoryRoot, 'bench/allreduce/wait-in-graphs.cjs'))}`,
    BENCH_SHARD_MILLISECONDS: String((1000 * computeSeconds) / shards),
  };
  const started: ThawProcess[] = [];
  const startNext = async (...args: string[]): Promise<ThawProcess> => {
    const { through } = hosts[started.length] as Host;
    started.push(await startThaw([...args, '--certs', 'certs'], { cwd, env, through }));
    return started.at(-1) as ThawProcess;
  };
  const [address, out] = [`${hosts[0]?.address}:7000`, path.join(cwd, 'out')];
  const run = await startNext('run', 'job.yaml', '--out', out, '--listen', address, '--json');
  const log = stepLog(resultFiles(out).logs);
  const timesWith = async (count: number): Promise<number[]> => {
    await log.read();
    const generation = eventsOf(run.stdout()).findLast(({ kind }) => kind === 'generationStarted');
    if ((generation?.trainers as unknown[] | undefined)?.length !== count) return [];
    // The first steps include the state transfer.
    const ends = log.first().filter(({ step }) => step > Number(generation?.firstStep));
    return ends.slice(1).map(({ at }, index) => (at - (ends[index]?.at as number)) / 1000);
  };
  try {
    for (const count of members) {
      while (started.length < count) await startNext('join', address, '--token', path.join(out, '.thaw', 'token'));
      const deadline = performance.now() + joinMillisecondsMax;
      while ((await timesWith(count)).length < steps) {
        if (performance.now() > deadline)
          throw new Error(`${count} hosts did not train: ${started.map((one) => one.stdout().slice(-500))}`);
        const ended = await Promise.race([delay(500), ...started.map((one) => one.ended)]);
        if (ended) throw new Error(`a host has exited: ${ended.said}`);
      }
      yield [count, spreadOf(await timesWith(count)).median] as const;
    }
  } finally {
    await Promise.all(started.map(killAll));
  }
}
