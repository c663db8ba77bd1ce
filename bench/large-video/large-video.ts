// Times a video job in a bucket with default settings, from the start of its processes to the exported model. The GPUs,
// the hosts and the bucket are simulated, so this measures Thaw's scheduling and data path, and no GPU or network.

import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { copyBytes, replayedDecoding } from '../compile/compiled-hosts.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { saveResult } from '../harness/result-file.ts';
import { readVideos } from '../video/copies.ts';
import { measureJoin } from './join.ts';
import {
  everyFault,
  plannedSeconds,
  plannedTimes,
  type Run,
  type RunOptions,
  runJob,
  type Setup,
  scaleAndKill,
  streamedFeatures,
} from './scenarios.ts';
import {
  a100Tflops,
  busyShare,
  fourBlocks,
  fourBlocksSlowdown,
  simulatedGpu,
  slowed,
  type UnfrozenJob,
  unfrozenJob,
} from './unfrozen.ts';

export type LargeVideoResult = Run['measured'] & {
  readonly name: string;
  /** Absent on CPUs. */
  readonly gpuSlowdown: number | undefined;
  readonly plannedSeconds: number | undefined;
  /** Set if `plannedSeconds` is that of the last stage instead of the whole job. */
  readonly plansLastStage?: true;
  /** The GPU's busy share in the last stage, and in its epochs after the first. Only one host is measured. */
  readonly busy?: ReturnType<typeof busyShare>;
};

/** Runs a job, and records it under a name. */
type Measure = (
  name: string,
  setup: Setup,
  options: RunOptions,
  planned?: number,
  more?: Partial<LargeVideoResult>,
) => Promise<Run>;
type Case = (measure: Measure, setup: Setup, options: BenchmarkOptions, print: Print) => Promise<void>;

/** One host, which is slowed just enough for two cores to stand in for a GPU node's. */
const busyCase =
  (name: UnfrozenJob, slowdown: number): Case =>
  async (measure, setup, { images: clips = 1000 }) => {
    const job = unfrozenJob(name, slowed({ ...setup, clips }, slowdown));
    const busyLog = path.join(await mkdtemp(path.join(setup.folder, 'gpu-')), 'busy.log');
    await measure(name, { ...job.setup, gpu: { ...job.setup.gpu, NULL_GPU_BUSY_LOG: busyLog } }, job.options);
  };

const cases: Readonly<Record<string, Case>> = {
  async compiled(measure, setup, { images: clips = 5120 }) {
    const { setup: job, options } = unfrozenJob('default job', slowed({ ...setup, clips }, 1));
    const busyLog = path.join(await mkdtemp(path.join(setup.folder, 'gpu-')), 'busy.log');
    const gpu = { ...job.gpu, ...replayedDecoding, NULL_GPU_BUSY_LOG: busyLog };
    const fields = {
      ...options.fields,
      train: { schedule: { preset: 'lp-lora', epochs: 2, headSamples: 256 } },
    };
    // The guide's job holds out 4% of its clips for each of the other splits.
    const data = { source: 's3://data/clips', shards: 128, split: { train: 0.92, validation: 0.04, test: 0.04 } };
    const model = { ...job.model, cut: 'patch_grid', pooling: 'ordered' };
    const given = { ...options, fields: { ...fields, data }, trainers: { ...options.trainers, compile: true } };
    await measure('compiled, decoding replayed', { ...job, model, gpu }, given);
  },
  async copies(measure, setup, { images: clips = 1280, datasets, cases: named }, print) {
    if (!datasets && !named) return print('the case copies is skipped, because it needs --datasets');
    const videos = await readVideos(datasets);
    const clipBytes = 1024 + Math.max(...videos.map(({ length }) => length));
    const { setup: job, options } = unfrozenJob('default job', slowed({ ...setup, videos, clips, clipBytes }, 4));
    const cache = { memory: '0', disk: `${Math.floor((0.9 * clips * copyBytes) / 10 / 2 ** 20)}Mi` };
    const given = { ...options, trainers: { cache, compile: true } };
    const [plan] = await plannedTimes(job, given, ['--cores-per-trainer', '2']);
    const busyLog = path.join(await mkdtemp(path.join(setup.folder, 'gpu-')), 'busy.log');
    const logged = { ...job, gpu: { ...job.gpu, NULL_GPU_BUSY_LOG: busyLog } };
    const planned = plan?.configured.stages.at(-1)?.seconds;
    await measure('compiled, copies of real videos', logged, given, planned, { plansLastStage: true });
  },
  'blocks-bucket': busyCase('last-blocks, feature bucket', 24),
  'blocks-store': busyCase('last-blocks, default store', 24),
  async 'slow-node'(measure, setup, { images: clips = 320 }) {
    const { job, options } = fourBlocks({ ...setup, clips });
    await measure('four equal GPUs', job, options);
    await measure('one slow GPU', { ...job, firstGpu: slowed(setup, 3 * fourBlocksSlowdown).gpu }, options);
  },
  async join(_, setup, { images: most = 1280 }, print) {
    for (const clips of [Math.ceil(most / 4), most]) print(JSON.stringify(await measureJoin({ ...setup, clips })));
  },
  async speedup(measure, setup, { members = [1, 4, 8] }) {
    const slow = { ...setup, gpu: simulatedGpu(750) };
    const planned = await plannedSeconds(slow);
    for (const replicas of members) await measure('speedup', slow, { replicas }, planned.get(replicas));
  },
  async 'full-speed'(measure, setup, { images: clips = 10_000, members = [1, 4] }) {
    for (const replicas of members) await measure('full speed', { ...setup, clips }, { replicas });
  },
  async elastic(measure, setup) {
    const { workspace } = await measure(
      'scaled',
      { ...setup, gpu: simulatedGpu(120) },
      { replicas: 1, disturb: scaleAndKill },
    );
    // Another learning rate keeps the job from reusing the first one's trained stage.
    await measure('second job', setup, {
      replicas: 2,
      workspace,
      fields: { train: { optimizer: { adamw: { learningRate: 0.002 } } } },
    });
  },
  async faults(measure, { gpu: _, ...setup }, { images: clips = 1200, seconds = 300 }) {
    const model = { source: 'hf:timm/resnet18.a1_in1k', input: { frames: 4, size: 64, framesPerSecond: 4 } };
    const onCpus = { ...setup, clips, model };
    const calm = await measure('CPUs', onCpus, { replicas: 1 });
    const disturb = everyFault(seconds, { stalls: true });
    const disturbed = await measure('CPUs with faults', onCpus, { replicas: 2, trainers: streamedFeatures, disturb });
    if (disturbed.measured.weightsDigest !== calm.measured.weightsDigest)
      reportFailure('the faults changed the weights');
  },
  async size(measure, setup, { images: most = 100_000 }) {
    const model = { ...setup.model, input: { frames: 2, size: 64, framesPerSecond: 4 } };
    for (const clips of [Math.ceil(most / 10), most])
      await measure('size', { ...setup, model, clips, clipBytes: 2e5 }, { replicas: 1 });
  },
};

export function benchLargeVideo(options: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  const measure: Measure = async (name, setup, given, planned, more) => {
    const run = await runJob(setup, given);
    const gpuSlowdown = setup.gpu && Math.round(a100Tflops / Number(setup.gpu.NULL_GPU_TFLOPS));
    const busyLog = setup.gpu?.NULL_GPU_BUSY_LOG;
    const busy = busyLog ? { busy: busyShare(busyLog, run.events) } : {};
    const result: LargeVideoResult = { name, gpuSlowdown, ...run.measured, ...busy, plannedSeconds: planned, ...more };
    print(JSON.stringify(result));
    await saveResult('large-video', result, ['name', 'clips', 'hosts']);
    return run;
  };
  return inFolder(async (folder) => {
    const setup: Setup = {
      folder,
      model: { source: 'hf:facebook/vjepa2-vitl-fpc64-256' },
      gpu: simulatedGpu(1),
      clips: options.images ?? 4000,
      classes: 40,
      // Kinetics clips have this duration. V-JEPA 2 samples three segments of such a clip.
      clipSeconds: 10,
      clipBytes: 1e6,
      latencyMilliseconds: 60,
    };
    for (const [, run] of namedCases(cases, options.cases)) await run(measure, setup, options, print);
    return [];
  }, options.folder);
}
