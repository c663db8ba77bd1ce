// Times a video job in a bucket with default settings, from the start of its processes to the exported model. The GPUs,
// the hosts and the bucket are simulated, so this measures Thaw's scheduling and data path, and no GPU or network.

import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { saveResult } from '../harness/result-file.ts';
import {
  everyFault,
  plannedSeconds,
  type Run,
  type RunOptions,
  runJob,
  type Setup,
  scaleAndKill,
  streamedFeatures,
} from './scenarios.ts';

export type LargeVideoResult = Run['measured'] & {
  readonly name: string;
  /** Absent on CPUs. */
  readonly gpuSlowdown: number | undefined;
  readonly plannedSeconds: number | undefined;
};

/** Runs a job, and records it under a name. */
type Measure = (name: string, setup: Setup, options: RunOptions, planned?: number) => Promise<Run>;
type Case = (measure: Measure, setup: Setup, options: BenchmarkOptions) => Promise<void>;

const a100Tflops = 156;

/** An A100 whose matmuls are `slowdown` times slower, so that a few CPU cores can keep several of them busy. */
const simulatedGpu = (slowdown: number): NodeJS.ProcessEnv => ({
  NULL_GPU_TIMING: '1',
  NULL_GPU_TFLOPS: String(a100Tflops / slowdown),
  NULL_GPU_MULTIPROCESSORS: '65535',
  NULL_GPU_WORD: '1',
});

const cases: Readonly<Record<string, Case>> = {
  async speedup(measure, setup, { members = [1, 4, 8] }) {
    const slowed = { ...setup, gpu: simulatedGpu(750) };
    const planned = await plannedSeconds(slowed);
    for (const replicas of members) await measure('speedup', slowed, { replicas }, planned.get(replicas));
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
  const measure: Measure = async (name, setup, given, planned) => {
    const run = await runJob(setup, given);
    const gpuSlowdown = setup.gpu && Math.round(a100Tflops / Number(setup.gpu.NULL_GPU_TFLOPS));
    const result: LargeVideoResult = { name, gpuSlowdown, ...run.measured, plannedSeconds: planned };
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
    for (const [, run] of namedCases(cases, options.cases)) await run(measure, setup, options);
    return [];
  }, options.folder);
}
