// Thaw's main job at its real size: the default video job on 250,000 distinct videos in a loopback bucket, followed by
// `thaw predict` on new ones. To fit two cores, V-JEPA 2 has one block and 32 pixels, and LoRA one epoch. The micro-batch
// is pinned to that of the whole model, which also keeps the shards of the real job.

import { existsSync, readFileSync } from 'node:fs';
import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { partTimes } from '@thaw/coordinator/core/progress/remaining-time.ts';
import { copySizes } from '@thaw/plan/copy-stages.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { parse } from 'csv-parse/sync';
import { reportIn } from '../../../test/support/determinism.ts';
import { ownCache } from '../../../test/support/own-cache.ts';
import { watchResourceUsage } from '../../../test/support/resource-usage.ts';
import { startSimulatedBucket } from '../../../test/support/s3/simulated-bucket.ts';
import { startThaw, type ThawOptions } from '../../../test/support/thaw-process.ts';
import { writeMovingDigits, writeTwins } from '../../data/moving-digits.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../../harness/benchmark.ts';
import { readResults, saveResult } from '../../harness/result-file.ts';
import { runCommand, testMetric } from '../../harness/thaw-run.ts';
import { disturbedRun, type RunRecord } from './disturbed-run.ts';
import { type MeasuredPhase, measuredPhases } from './progress-log.ts';

export interface FullSizeResult extends Omit<RunRecord, 'readings'> {
  readonly videos: number;
  readonly phases: readonly MeasuredPhase[];
  readonly datasetBytes: number;
  /** The features and compact copies on the disk. */
  readonly cacheBytes: number;
  readonly planned: Awaited<ReturnType<typeof plannedFigures>>;
  /** The epochs that each stage has trained. */
  readonly epochs: Readonly<Record<string, number>>;
  readonly accuracy: number;
  /** Re-encoded training clips are planted in the test set. The validation set has none. */
  readonly twins: Readonly<Record<'planted' | 'test' | 'validation', number>>;
  readonly prediction: Awaited<ReturnType<typeof predictNew>>;
}

const job = {
  task: 'videoClassification',
  model: { source: 'hf:facebook/vjepa2-vitl-fpc64-256', cut: 'block_0_add2', input: { size: 32 } },
  data: 's3://data/clips',
  train: { microBatch: 2, schedule: { epochs: 1 } },
};

/** The shares that Thaw gives the splits of 250,000 videos. */
export const shares = { train: 0.92, val: 0.04, test: 0.04 } as const;
export const twinShare = 0.002;
const newShare = 0.04;

export async function benchFullSize({ sizes = [25_000, 250_000], folder }: BenchmarkOptions, print: Print) {
  await inFolder(async (root) => {
    for (const videos of sizes) {
      const result = await measure(path.join(root, `${videos}`), videos, print);
      print(JSON.stringify(result));
      await saveResult('full-size', result, ['videos']);
    }
  }, folder);
  return readResults<FullSizeResult>('full-size');
}

async function measure(cwd: string, videos: number, print: Print): Promise<FullSizeResult> {
  const [data, cache] = [path.join(cwd, 'data'), path.join(cwd, 'cache')];
  print(`generating ${videos} videos in ${data}`);
  for (const split of ['train', 'val', 'test'] as const)
    await writeMovingDigits(path.join(data, 'clips', split), split, shares[split] * videos);
  const planted = Math.round(twinShare * videos);
  await writeTwins(path.join(data, 'clips', 'train'), path.join(data, 'clips', 'test'), planted);
  await writeMovingDigits(path.join(data, 'new'), 'new', newShare * videos);
  const keys = (await readdir(data, { recursive: true })).filter((name) => name.endsWith('.mp4'));
  const objects = new Map(keys.map((key) => [key, readFileSync(path.join(data, key))]));
  const bucket = await startSimulatedBucket({
    objects,
    clips: 0,
    classes: 0,
    videos: [],
    clipBytes: 0,
    latencyMilliseconds: 20,
  });
  try {
    await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
    if (!existsSync(cache)) await ownCache(cache);
    // Unlike a test, the job decides for itself how many trainers a stage uses.
    const options = { cwd, env: { ...bucket.env, THAW_CACHE: cache, THAW_USE_ALL_TRAINERS: '' } };
    const planned = await plannedFigures(options);
    bucket.counts.featureBytes = 0;
    print(`training; the log is ${path.join(cwd, 'run.log')}`);
    const { readings, ...record } = await disturbedRun(options, bucket, print);
    const report = await reportIn(cwd, 'out');
    return {
      videos,
      ...record,
      phases: measuredPhases(readings),
      datasetBytes: [...objects].reduce((sum, [key, { length }]) => sum + (key.startsWith('clips') ? length : 0), 0),
      cacheBytes: await bytesBelow(path.join(cache, 'features')),
      planned,
      epochs: Object.fromEntries(report.stages.map(({ name, epochs }) => [name, epochs])),
      accuracy: testMetric(report, 'accuracy'),
      twins: { planted, test: 0, validation: 0, ...report.nearDuplicates?.found },
      prediction: await predictNew(options),
    };
  } finally {
    bucket.close();
  }
}

/** The plan's times are those of two typical CPU trainers, and exclude decoding. */
async function plannedFigures({ cwd, env = {} }: ThawOptions) {
  const { stdout } = await runCommand(['plan', 'job.yaml', '--trainers', '2', '--json'], { cwd, env });
  const { trainer } = JSON.parse(stdout) as { trainer: Record<'memoryBytes' | 'featureBytes', number> };
  const prepared = await prepareJob({
    jobText: JSON.stringify(job),
    fileName: 'job.yaml',
    baseDir: cwd,
    cacheDirectory: String(env.THAW_CACHE),
    s3: s3Environment(env),
    overrides: { trainers: 2 },
  });
  const times = partTimes(
    { plan: prepared.plan, stages: [] },
    { stepShare: 0, stepSeconds: 0, computeSecondsPerRow: 0 },
  );
  const seconds: Readonly<Record<string, number>> = {
    startup: times.probe,
    'first pass': times.features,
    ...Object.fromEntries(times.stages.map(({ seconds }, index) => [prepared.job.stages[index]?.name, seconds])),
    test: times.test,
    export: times.export,
  };
  return {
    seconds,
    trainerBytes: trainer.memoryBytes,
    cacheBytes: trainer.featureBytes + copySizes(prepared).cacheBytes,
  };
}

async function predictNew(options: ThawOptions) {
  const table = path.join(options.cwd, 'new.csv');
  await rm(table, { force: true });
  const thaw = await startThaw(['predict', 'out', 's3://data/new', '--csv', table], options);
  const usage = watchResourceUsage(thaw);
  const { status, said, seconds } = await thaw.ended;
  if (status !== 0) throw new Error(`thaw predict exited with ${status}:\n${said}`);
  const rows = parse<{ file: string; label: string }>(await readFile(table), { columns: true });
  const correct = rows.filter(({ file, label }) => path.basename(path.dirname(file)) === label);
  return {
    videos: rows.length,
    seconds,
    accuracy: correct.length / rows.length,
    peakBytes: usage.peakBytes().other ?? 0,
  };
}

async function bytesBelow(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  const found = await Promise.all(names.map((name) => stat(path.join(folder, name))));
  return found.reduce((sum, one) => sum + (one.isFile() ? one.size : 0), 0);
}
