// Runs default jobs from the command to the tested model, on this machine's GPU or else on a simulated H200. Prometheus'
// metrics show each phase's time, the GPU's busy time and the reported bottleneck.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { gpuProfiles } from '@thaw/schedule/cost-constants.ts';
import { listGpus } from '../../packages/setup/gpus.mjs';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { timedGpu } from '../../test/gpu/timed-gpu.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { eventsOf, killAll, startThaw, type ThawProcess } from '../../test/support/thaw-process.ts';
import { replayedDecoding } from '../compile/compiled-hosts.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, UsageError } from '../harness/benchmark.ts';
import { saveResult } from '../harness/result-file.ts';
import { gpuJobs } from './jobs.ts';

export interface GpuPhase {
  /** The job's operation, and the stage that trains or validates. */
  readonly phase: string;
  readonly seconds: number;
  /** The share of that time in which the GPU ran a kernel. */
  readonly gpuBusy: number;
  /** The one that was reported most often. */
  readonly bottleneck: string;
}

export interface GpuStage {
  readonly name: string;
  /** From the command to the stage's start. */
  readonly startSeconds: number;
  /** The validation accuracy after each epoch, and the seconds of each epoch's steps. */
  readonly accuracies: readonly number[];
  readonly epochSeconds: readonly number[];
}

export interface GpuJobResult {
  readonly job: string;
  readonly gpu: string;
  readonly seconds: number;
  readonly phases: readonly GpuPhase[];
  readonly stages: readonly GpuStage[];
  readonly testAccuracy: number | null;
}

const unfreezing = { schedule: { preset: 'lp-ft' } };
const images = { ...gpuJobs.resnet50, train: unfreezing };
const spacejam = { task: 'videoClassification', model: 'facebook/vjepa2-vitl-fpc64-256', train: {}, write: null };
/** Few cores cannot decode fast enough for a GPU. */
const withoutDecoding = { ...replayedDecoding, REPLAYED_ROW_BYTES: String(8 * 224 * 224 * 3) };
const cases = {
  spacejam,
  'spacejam-replayed': spacejam,
  resnet50: { ...images, model: 'timm/resnet50.a1_in1k' },
  vit: { ...images, model: 'google/vit-base-patch16-224' },
  distilbert: { ...gpuJobs.distilbert, train: unfreezing, model: 'distilbert/distilbert-base-uncased' },
};

export function benchGpuJob(options: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  const { images: samples = 27_000, datasets: [dataset] = [], seconds: secondsMax = 3600 } = options;
  const [real] = listGpus(process.env);
  return inFolder(async (folder) => {
    for (const [job, { task, model, train, write }] of namedCases(cases, options.cases ?? ['spacejam'])) {
      const cwd = path.join(folder, job);
      await mkdir(cwd, { recursive: true });
      const data = dataset ? path.resolve(dataset) : await write?.(cwd, samples);
      if (!data) throw new UsageError(`${job} needs --datasets FOLDER`);
      await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify({ task, model: `hf:${model}`, data, train }));
      const device = real
        ? { THAW_CACHE: await ownCache(path.join(cwd, 'cache')) }
        : (await nullGpu(cwd, { ...timedGpu(gpuProfiles.h200), NULL_GPU_CAPABILITY: '9.0' })).env;
      const port = await freePorts(2);
      const decoding = job === 'spacejam-replayed' && withoutDecoding;
      const env = { ...device, ...decoding, THAW_METRICS_LISTEN: `127.0.0.1:${port}` };
      const started = Date.now();
      const run = await startThaw(['run', 'job.yaml', '--gpus', '1', '--out', 'out', '--json'], { cwd, env });
      const readings = await watch(run, { port, started, secondsMax, print });
      const result = { job, gpu: real?.name ?? 'simulated H200', ...summarize(run, readings, started) };
      print(JSON.stringify(result));
      await saveResult<GpuJobResult>('gpu-job', result, ['job', 'gpu']);
    }
    return [];
  }, options.folder);
}

/** The second that ends with a reading. */
interface Reading extends Pick<GpuPhase, 'phase' | 'seconds' | 'bottleneck'> {
  readonly busySeconds: number;
}

interface Watching {
  /** The coordinator's metrics port, which the trainer's follows. */
  readonly port: number;
  readonly started: number;
  readonly secondsMax: number;
  readonly print: Print;
}

async function watch(run: ThawProcess, { port, started, secondsMax, print }: Watching): Promise<Reading[]> {
  const readings: Reading[] = [];
  let last = { at: started, busy: 0, phase: 'Starting' };
  while (!(await Promise.race([run.ended, delay(1000)]))) {
    const [text, at] = [(await Promise.all([port, port + 1].map(scrape))).join(''), Date.now()];
    const value = (pattern: RegExp): string | undefined => pattern.exec(text)?.[1];
    const busy = Number(value(/^thaw_trainer_gpu_busy_seconds_total\S* (\S+)/m) ?? last.busy);
    const operation = value(/^thaw_coordinator_operation_info.*operation="(\w+)".* 1$/m);
    const stage =
      /Training|Validating/.test(operation ?? '') && value(/^thaw_coordinator_stage_info.*\bstage="(.+?)"/m);
    const phase = stage ? `${operation} ${stage}` : (operation ?? last.phase);
    const bottleneck = value(/^thaw_coordinator_bottleneck_info.*resource="(\w+)".* 1$/m) ?? 'none';
    const reading = { phase, bottleneck, seconds: (at - last.at) / 1000, busySeconds: busy - last.busy };
    if (readings.push(reading) % 20 === 0 || phase !== last.phase)
      print(`${Math.round((at - started) / 1000)} s: ${phase}, ${bottleneck}, busy for ${busy.toFixed(1)} s`);
    last = { at, busy, phase };
    if (at - started > 1000 * secondsMax) await killAll(run);
  }
  const { status, said } = await run.ended;
  if (status !== 0 && last.at - started <= 1000 * secondsMax) throw new Error(`thaw run failed:\n${said}`);
  return readings;
}

/** A process has no metrics before it has started and after it has ended. */
function scrape(port: number): Promise<string> {
  return fetch(`http://127.0.0.1:${port}/metrics`).then(
    (response) => response.text(),
    () => '',
  );
}

function summarize(run: ThawProcess, readings: readonly Reading[], started: number): Omit<GpuJobResult, 'job' | 'gpu'> {
  const events = eventsOf(run.stdout());
  const ofKind = (kind: string, stage?: unknown) =>
    events.filter((event) => event.kind === kind && (stage === undefined || event.stage === stage));
  const accuracyOf = (metrics: unknown): number => (metrics as { accuracy: number }).accuracy;
  const phases = [...groupBy(readings, ({ phase }) => phase)].map(([phase, own]) => {
    const seconds = sumOf(own.map((one) => one.seconds));
    const [[bottleneck = ''] = []] = [...groupBy(own, (one) => one.bottleneck)].sort(
      (a, b) => b[1].length - a[1].length,
    );
    return { phase, seconds, gpuBusy: sumOf(own.map((one) => one.busySeconds)) / seconds, bottleneck };
  });
  const stages = ofKind('stageStarted').map(({ name, stage, at }) => ({
    name: String(name),
    startSeconds: (Date.parse(String(at)) - started) / 1000,
    accuracies: ofKind('epochEvaluated', stage).map(({ validation }) => accuracyOf(validation)),
    epochSeconds: ofKind('epochTrained', stage).map(({ secondsByPart }) => sumOf(Object.values(Object(secondsByPart)))),
  }));
  const [tested] = ofKind('tested');
  return {
    seconds: (Date.now() - started) / 1000,
    phases,
    stages,
    testAccuracy: tested ? accuracyOf(tested.test) : null,
  };
}
