// The large-video benchmark's jobs with an unfrozen stage. They have the settings that 250,000 clips would get, and ten
// times as much data as a trainer can cache.

import { readFileSync } from 'node:fs';
import { workspaceStoreBytes } from '@thaw/plan/feature-space.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { lastStageEvents, type RunOptions, type Setup } from './scenarios.ts';

export const a100Tflops = 156;
/** 25 Gbit/s for each host, which is the least that cloud machines with an A100 have. */
const linkBytesPerSecond = 25e9 / 8;
/** A clip of three segments at 112 pixels, as float16 tokens. */
const featureBytes = 1.2e6;

/** An A100 whose matmuls are `slowdown` times slower, so that a few CPU cores can keep several of them busy. */
export const simulatedGpu = (slowdown: number): NodeJS.ProcessEnv => ({
  NULL_GPU_TIMING: '1',
  NULL_GPU_TFLOPS: String(a100Tflops / slowdown),
  NULL_GPU_MULTIPROCESSORS: '65535',
  NULL_GPU_WORD: '1',
});

/** Slows the whole GPU, its bus, and the bucket's latency and bandwidth by one factor. */
export function slowed(setup: Setup, factor: number): Setup {
  const gpu = {
    ...simulatedGpu(factor),
    NULL_GPU_MEMORY_GBPS: String(1555 / factor),
    NULL_GPU_PINNED_GBPS: String(25 / factor),
    NULL_GPU_PAGEABLE_GBPS: String(10 / factor),
  };
  const bytesPerSecond = linkBytesPerSecond / factor;
  return { ...setup, gpu, latencyMilliseconds: factor * setup.latencyMilliseconds, bytesPerSecond };
}

export type UnfrozenJob = 'default job' | 'last-blocks, feature bucket' | 'last-blocks, default store';

export function unfrozenJob(name: UnfrozenJob, setup: Setup): { setup: Setup; options: RunOptions } {
  const isDefault = name === 'default job';
  // The feature jobs use 112 pixels, where a step is shortest and latency matters most.
  const model = isDefault ? { input: { size: 224 } } : { input: { size: 112 }, head: [{ attentivePooling: {} }] };
  // This GPU has no room for features.
  const gpu = isDefault ? {} : { NULL_GPU_MIB: '4800' };
  const fields = {
    data: { source: 's3://data/clips', shards: 32 },
    train: {
      microBatch: isDefault ? 2 : 4,
      localSteps: isDefault ? 4 : 64,
      schedule: { preset: isDefault ? 'lp-lora' : 'last-blocks', epochs: 2 },
    },
  };
  const disk = `${Math.ceil((setup.clips * featureBytes) / 10 / 2 ** 20)}Mi`;
  // The head search stores five depths of up to 2,000 clips, which is negligible only in a large dataset.
  const store = isDefault ? {} : { storeBytes: (workspaceStoreBytes * setup.clips) / 250_000 };
  const cache = { memory: '16Mi', disk, ...(name.endsWith('bucket') && { shared: 's3://data/features' }) };
  return {
    setup: { ...setup, model: { ...setup.model, ...model }, gpu: { ...setup.gpu, ...gpu } },
    options: { replicas: 1, fields, trainers: { cache }, ...store },
  };
}

export const fourBlocksSlowdown = 400;

/** Four hosts train the last of four blocks, so slowly that they hardly compete for the cores. */
export function fourBlocks(setup: Setup, { localSteps = 64, epochs = 5 } = {}): { job: Setup; options: RunOptions } {
  const model = { ...setup.model, cut: 'block_3_add2', input: { size: 112 }, head: [{ attentivePooling: {} }] };
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 1 },
    { name: 'block', trainable: ['head/**', 'last(1)'], epochs },
  ];
  const fields = {
    data: { source: 's3://data/clips', shards: 32 },
    train: { microBatch: 2, localSteps, schedule: { stages } },
  };
  return {
    job: { ...setup, model, gpu: { ...slowed(setup, fourBlocksSlowdown).gpu } },
    options: { replicas: 4, fields },
  };
}

/** The share of the last stage in which kernels ran. `steady` leaves out its first epoch, which compiles them. */
export function busyShare(busyLog: string, events: readonly JobEvent[]): Record<'stage' | 'steady', number> {
  const totals = readFileSync(busyLog, 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(' ').map(Number));
  const inStage = lastStageEvents(events);
  const timesOf = (kind: JobEvent['kind']) =>
    inStage.flatMap((one) => (one.kind === kind ? [Date.parse(String(one.at)) / 1000] : []));
  const busyAt = (time: number): number => totals.findLast(([at = 0]) => at <= time)?.[1] ?? 0;
  const between = (from = 0, to = 0): number => (busyAt(to) - busyAt(from)) / (to - from);
  const epochs = timesOf('epochEvaluated');
  return {
    stage: between(timesOf('stageStarted')[0], timesOf('stageEnded')[0]),
    steady: between(epochs[0], epochs.at(-1)),
  };
}
