// The CPU time per clip of a GPU trainer's data path with compact copies, versus the originals: in the
// extraction pass, and in a LoRA epoch from the store to the batch that is uploaded. The videos are local files.

import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { plainView } from '@thaw/common/data/epoch-order.ts';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { packBlocks } from '@thaw/training/cache/block-positions.ts';
import { noFeatureCounts } from '@thaw/training/cache/feature-counts.ts';
import { copyRefs, type SampleRef } from '@thaw/training/cache/level.ts';
import { openFeatureStore } from '@thaw/training/cache/open-store.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { openJobLoader } from '@thaw/training/stage/load-job-model.ts';
import { stageInput } from '@thaw/training/stage/stage-input.ts';
import pMap from 'p-map';
import { cacheDirectory } from '../../packages/setup/locations.mjs';
import { type BenchmarkOptions, inFolder, type Print, UsageError } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';
import { cpuSeconds } from './cpu-seconds.ts';

export interface CopiesResult extends Record<'passSeconds' | 'epochSeconds' | 'storedBytes', number> {
  readonly readsCopies: boolean;
}

export async function readVideos(datasets: BenchmarkOptions['datasets']): Promise<Buffer[]> {
  const [folder] = datasets ?? [];
  if (!folder) throw new UsageError('--datasets must name a folder of MP4 videos');
  return Promise.all((await readdir(folder)).sort().map((name) => readFile(path.join(folder, name))));
}

export function benchCopies({ datasets, passes = 5 }: BenchmarkOptions, print: Print): Promise<CopiesResult[]> {
  return inFolder(async (folder) => {
    for (const [i, video] of (await readVideos(datasets)).entries()) {
      for (const split of ['train', 'valid', 'test']) {
        await mkdir(path.join(folder, 'clips', split, `class${i % 2}`), { recursive: true });
        // The suffix keeps the splits free of duplicates.
        await writeFile(path.join(folder, 'clips', split, `class${i % 2}`, `${i}.mp4`), [video, split]);
      }
    }
    const paths = [await openDataPath(folder, false), await openDataPath(folder, true)];
    const runs: CopiesResult[] = [];
    for (let pass = 0; pass < passes; pass++) for (const measure of paths) runs.push(await measure(pass));
    return runs.slice(0, paths.length).map((first) => {
      const median = (field: 'passSeconds' | 'epochSeconds'): number =>
        spreadOf(runs.filter(({ readsCopies }) => readsCopies === first.readsCopies).map((run) => run[field])).median;
      const result = { ...first, passSeconds: median('passSeconds'), epochSeconds: median('epochSeconds') };
      print(JSON.stringify(result));
      return result;
    });
  });
}

const unsupervised = {
  engineClass: { cpuFeatures: '' },
  board: progressBoard(newBoardBuffer()),
  wait: <T>(work: Promise<T>) => work,
  checkCanceled: async () => undefined,
};

interface LoraJob {
  readonly size: number;
  readonly gpus: number;
  readonly readsCopies: boolean;
}

/** Opens a trainer's loader for a LoRA job on the dataset in `folder/clips`. */
export async function openLoraLoader(folder: string, { size, gpus, readsCopies }: LoraJob) {
  const spec = {
    task: 'videoClassification',
    model: { source: 'hf:facebook/vjepa2-vitl-fpc64-256', input: { size } },
    data: { source: 'file:clips', shards: 1 },
    train: { schedule: { preset: 'lp-lora' } },
    trainers: { gpus },
  };
  const prepared = await prepareJob({
    jobText: JSON.stringify(spec),
    fileName: 'job.yaml',
    baseDir: folder,
    cacheDirectory: cacheDirectory(process.env),
  });
  const stages = prepared.job.stages.map(({ readsCopies: _, ...stage }): ResolvedStage => stage);
  const job = readsCopies ? prepared.job : { ...prepared.job, stages };
  const context = { ...prepared, job, source: prepared.weights, shards: shardTrainSet(prepared.manifest, 1) };
  return { prepared, context, loader: await openJobLoader(context, { onBad: console.error }) };
}

/** Returns a function that measures one pass and one epoch, on an empty store. */
async function openDataPath(folder: string, readsCopies: boolean): Promise<(epoch: number) => Promise<CopiesResult>> {
  const { prepared, context, loader } = await openLoraLoader(folder, { size: 224, gpus: 1, readsCopies });
  const blockSize = blockSizeOf(prepared.graph);
  const refsOf = (view: number) =>
    Array.from({ length: prepared.plan.samples.train }, (_, index): SampleRef => ({ set: 'train', index, view }));
  const batch = new Uint8Array(loader.reader.rowBytes);
  return async (epoch) => {
    const [counts, cache] = [noFeatureCounts(), path.join(folder, `cache-${readsCopies}-${epoch}`)];
    const store = openFeatureStore({ context, memoryBytes: 0, cacheDirectory: cache, counts, log: console });
    const timed = async (stage: number, refs: readonly SampleRef[]): Promise<number> => {
      const options = { ...loader, ...unsupervised, store, counts, blockSize, hasPrefix: stage === 0 };
      const { level, views } = stageInput(options, context.job.stages.slice(stage));
      const { loadRows, releaseRow } = views;
      if (level.isCopy) await store.reserve([{ level, refs: copyRefs(refs) }], [], 'sharing');
      const load = async (block: readonly SampleRef[]): Promise<void> => {
        for (const row of await loadRows(block, [])) {
          batch.set(row as Uint8Array);
          releaseRow(row);
        }
      };
      const before = cpuSeconds();
      await pMap(packBlocks(refs, { blockSize }), load, { concurrency: 2 });
      await store.flush();
      return (cpuSeconds() - before) / refs.length;
    };
    const [passSeconds, epochSeconds] = [await timed(0, refsOf(plainView)), await timed(1, refsOf(epoch))];
    const storedBytes = (store.tiers[0]?.bytesWritten ?? 0) / prepared.plan.samples.train;
    return { readsCopies, passSeconds, epochSeconds, storedBytes };
  };
}
