// Checks the job dashboard's answers and the alerts against what then happens: the bottleneck, the gain from twice the
// replicas, and the time left. The GPUs, the hosts and the bucket are simulated, and Prometheus is real.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { sumOf } from '@thaw/common/data/sum.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { saveResult } from '../harness/result-file.ts';
import { hasExtracted, isTraining, type RunOptions, type Setup, scaleAndKill } from './scenarios.ts';
import { type Screen, screenFaults, statesOf, watchJob } from './watched-run.ts';

type Measured = { readonly passed: boolean } & (
  | { readonly kind: 'screen'; readonly states: readonly string[]; readonly faults: readonly string[] }
  | {
      readonly kind: 'doubling';
      readonly bottleneck: string;
      readonly advisedSeconds: number;
      readonly measuredSeconds: number;
    }
  | {
      readonly kind: 'timeLeft';
      readonly secondsChecked: number;
      readonly secondsMissed: number;
      /** The estimate that used the largest share of its tolerance. */
      readonly worst: { readonly shown: number; readonly truth: number };
    }
  | {
      readonly kind: 'alerts';
      readonly healthySeconds: number;
      readonly whileHealthy: readonly string[];
      readonly fromOutage: readonly string[];
      readonly firedAfterSeconds: number;
    }
);

export type MonitoringResult = Measured & { readonly name: string; readonly seconds: number };

type Watch = (setup: Setup, options: RunOptions) => Promise<readonly Screen[]>;
type Case = (watch: Watch, setup: Setup, options: BenchmarkOptions) => Promise<Measured>;

/** The operations of the tiny model's convolutions for a clip of four frames. */
const flopsPerClip = 1.24e6;

/** A GPU that is so slow that it needs almost no CPU time. */
const gpuTaking = (secondsPerClip: number): NodeJS.ProcessEnv => ({
  NULL_GPU_TIMING: '1',
  NULL_GPU_TFLOPS: String(flopsPerClip / secondsPerClip / 1e12),
  NULL_GPU_MULTIPROCESSORS: '65535',
  NULL_GPU_WORD: '1',
});

const head = (epochs: number) => ({ name: 'head', trainable: ['head/**'], epochs, learningRate: 0.01 });
const stages = (...list: readonly object[]) => ({ train: { schedule: { stages: list } } });
/** A job that is almost only its extraction pass. */
const onlyPass = stages(head(1));

const now = (): number => Date.now() / 1000;
const at = (screens: readonly Screen[], time: number): Screen => screens.findLast((one) => one.time <= time) as Screen;

const cases: Readonly<Record<string, Case>> = {
  async elastic(watch, setup) {
    const screens = await watch(
      { ...setup, gpu: gpuTaking(0.3), clips: 1000 },
      {
        replicas: 1,
        fields: stages(head(20)),
        async disturb(job, bucket) {
          await scaleAndKill(job, bucket);
          await job.until(isTraining);
          await job.restartCoordinator();
        },
      },
    );
    const faults = screenFaults(screens);
    return { kind: 'screen', passed: faults.length === 0, states: statesOf(screens), faults };
  },
  bucket: (watch, setup) => doubling(watch, { ...setup, gpu: gpuTaking(0.005), clips: 2400 }, 'Bucket', 3000),
  decoding: (watch, setup) =>
    doubling(watch, { ...setup, gpu: gpuTaking(0.005), decodeSeconds: 0.2, clips: 2000 }, 'Decoding'),
  gpu: (watch, setup) => doubling(watch, { ...setup, gpu: gpuTaking(0.08), clips: 2400 }, 'GPU'),
  async 'time-left-gpu'(watch, setup) {
    const fields = stages(head(10), { ...head(1), name: 'top', trainable: ['head/**', 'backbone/block3_conv'] });
    return timeLeft(await watch({ ...setup, gpu: gpuTaking(0.035), clips: 1800 }, { replicas: 1, fields }));
  },
  async 'time-left-cpu'(watch, { gpu: _, ...setup }) {
    const model = { source: 'hf:timm/resnet18.a1_in1k', input: { frames: 4, size: 64, framesPerSecond: 4 } };
    return timeLeft(await watch({ ...setup, model, clips: 2400 }, { replicas: 1, fields: stages(head(30)) }));
  },
  alerts: (watch, setup, { seconds = 1200 }) => healthyThenOutage(watch, setup, seconds),
};

/** Doubles the replicas during the pass, and compares the gain that the dashboard advised just before with the real one. */
async function doubling(watch: Watch, setup: Setup, expected: string, latencyMilliseconds?: number): Promise<Measured> {
  let scaled = 0;
  const screens = await watch(setup, {
    replicas: 1,
    fields: onlyPass,
    async disturb(job, bucket) {
      // Indexing would take long with this latency, and more trainers would not shorten it.
      await job.until(hasExtracted(0));
      bucket.latencyMilliseconds = latencyMilliseconds ?? bucket.latencyMilliseconds;
      await job.until(hasExtracted(0.3));
      scaled = now();
      await job.scale(2);
      await job.until(isTraining);
      bucket.latencyMilliseconds = setup.latencyMilliseconds;
    },
  });
  const { shows } = at(screens, scaled);
  const [bottleneck, advisedSeconds] = [String(shows.Bottleneck), Number(shows['Saved with 2× replicas']) || 0];
  const alone = screens.filter(({ time, prepared }) => time <= scaled && prepared > 0);
  const ended = screens.find(({ prepared }) => prepared >= setup.clips)?.time ?? Number.NaN;
  const measuredSeconds = timeOfReaching(setup.clips, alone) - ended;
  const passed = bottleneck === expected && Math.abs(advisedSeconds / measuredSeconds - 1) <= 0.3;
  return { kind: 'doubling', passed, bottleneck, advisedSeconds, measuredSeconds };
}

/** Extrapolates the extracted samples by least squares, because they grow in bursts of whole blocks. */
function timeOfReaching(samples: number, screens: readonly Screen[]): number {
  const mean = (read: (screen: Screen) => number): number => sumOf(screens.map(read)) / screens.length;
  const [time, prepared] = [mean((one) => one.time), mean((one) => one.prepared)];
  const rate = mean((one) => (one.time - time) * (one.prepared - prepared)) / mean((one) => (one.time - time) ** 2);
  return time + (samples - prepared) / rate;
}

/** From a fifth of the job on, the time left must be within 25% or 30 seconds of the truth. */
function timeLeft(screens: readonly Screen[]): Measured {
  const [start, end] = [screens[0]?.time ?? 0, screens.at(-1)?.time ?? 0];
  const errors = screens
    // A scrape that timed out says nothing about the estimate.
    .filter(({ time, shows }) => time >= start + (end - start) / 5 && shows.State !== 'Not reporting')
    .map(({ time, shows }) => {
      const [shown, truth] = [Number(shows['Estimated time left']), end - time];
      return { shown, truth, used: Math.abs(shown - truth) / Math.max(30, truth / 4) };
    });
  const missed = errors.filter(({ used }) => !(used <= 1)).length;
  const [worst] = errors.filter(({ used }) => Number.isFinite(used)).toSorted((a, b) => b.used - a.used);
  return {
    kind: 'timeLeft',
    passed: errors.length > 0 && missed === 0,
    secondsChecked: errors.length,
    secondsMissed: missed,
    worst: { shown: worst?.shown ?? 0, truth: worst?.truth ?? 0 },
  };
}

/** ThawBucketFailing fires three minutes after the trainer has run out of prefetched clips. */
const outageSeconds = 250;

async function healthyThenOutage(watch: Watch, setup: Setup, healthySeconds: number): Promise<Measured> {
  const secondsPerClip = 0.5;
  // The margin leaves clips that the trainer has not downloaded when the outage begins.
  const clips = Math.ceil(healthySeconds / secondsPerClip) + 300;
  let outage = 0;
  const screens = await watch(
    { ...setup, gpu: gpuTaking(secondsPerClip), clips },
    {
      replicas: 1,
      fields: onlyPass,
      async disturb(job, bucket) {
        await job.until(hasExtracted(0));
        const start = now();
        await job.until((status) => now() >= start + healthySeconds || isTraining(status));
        outage = now();
        bucket.faults = { refused: 1 };
        await job.until(() => now() >= outage + outageSeconds);
        bucket.faults = {};
      },
    },
  );
  const firingIn = (some: readonly Screen[]): string[] => [...new Set(some.flatMap(({ firing }) => firing))];
  const healthy = screens.filter(({ time }) => time <= outage);
  const [whileHealthy, fromOutage] = [firingIn(healthy), firingIn(screens.slice(healthy.length))];
  const firedAfterSeconds = (screens.find(({ firing }) => firing.length > 0)?.time ?? Number.NaN) - outage;
  return {
    kind: 'alerts',
    passed:
      whileHealthy.length === 0 && String(fromOutage) === 'ThawBucketFailing' && firedAfterSeconds < outageSeconds,
    healthySeconds: outage - (screens.find(({ shows }) => shows.State === 'Extracting')?.time ?? outage),
    whileHealthy,
    fromOutage,
    firedAfterSeconds,
  };
}

export function benchMonitoring(options: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  return inFolder(async (folder) => {
    const source = `file:${await writeTinyModel(path.join(folder, 'model'))}`;
    const model = { source, input: { preset: 'unit', frames: 4, framesPerSecond: 4 } };
    const setup: Setup = { folder, model, clips: 800, classes: 4, clipBytes: 1e6, latencyMilliseconds: 20 };
    for (const [name, measure] of namedCases(cases, options.cases)) {
      let seconds = 0;
      const watch: Watch = async (ownSetup, runOptions) => {
        const { screens } = await watchJob(ownSetup, runOptions);
        await writeFile(path.join(folder, `${name}.jsonl`), screens.map((one) => `${JSON.stringify(one)}\n`).join(''));
        seconds = screens.length;
        return screens;
      };
      const result: MonitoringResult = { name, ...(await measure(watch, setup, options)), seconds };
      print(JSON.stringify(result));
      await saveResult('monitoring', result, ['name']);
      if (!result.passed) reportFailure(`${name} missed its tolerance`);
    }
    return [];
  }, options.folder);
}
