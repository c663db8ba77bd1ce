// Computes the frozen-prefix features of a job's first stage for selected samples. It uses the trainers' feature cache
// with the same keys, so features are shared with earlier and later runs.

import { setImmediate as turn } from 'node:timers/promises';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Layer } from '@thaw/common/layers/layer.ts';
import { blockSizeOf } from '@thaw/common/model/block-size.ts';
import type { Graph, Partition } from '@thaw/common/model/graph.ts';
import { floatsOf } from '@thaw/common/model/stages/partition.ts';
import { selectTrainable } from '@thaw/common/model/stages/select.ts';
import { noFeatureCounts, samplesComputed } from '../cache/feature-counts.ts';
import { openFeatureStore } from '../cache/open-store.ts';
import { newBoardBuffer, progressBoard } from '../comms/progress-board.ts';
import type { StageProgram } from '../engine/engine.ts';
import { programOptions } from '../train/stage/job-context.ts';
import { loadJobModel } from '../train/stage/load-job-model.ts';
import { stageFeatures } from '../train/stage/stage-features.ts';
import { contextOfJob } from './measure-times.ts';
import type { FeatureSubject, FrozenFeatures, ImagePoint, Notice } from './messages.ts';

/** Memory budget for features, unless the job sets one. */
const featureBytesDefault = 2 ** 28;
/** Minimum number of timed blocks, because the first one includes compilation. */
const timedBlocksMin = 2;

/** Computes or reads the features, once in a process. Throws what a trainer throws. */
export async function frozenFeatures(
  subject: FeatureSubject,
  notify: (notice: Notice) => void,
): Promise<FrozenFeatures> {
  const { refs, points, cacheDirectory } = subject;
  const context = contextOfJob(subject);
  const { graph, job } = context;
  const [stage] = job.stages;
  invariant(stage !== undefined, 'a job has a stage');
  const loaded = await loadJobModel(context, {
    lengths: new DurationCache(cacheDirectory),
    onBad(samples) {
      for (const { id, reason } of samples) notify({ kind: 'badSample', id, reason });
    },
  });
  const trainable = selectTrainable(graph, stage.select).tensors.map(({ name }) => name);
  const blockSeconds: number[] = [];
  const options = programOptions(context, { trainable, microBatch: stage.microBatch });
  const program = timed(loaded.model.stageProgram(options), blockSeconds, job.trainers.gpus > 0);
  const counts = noFeatureCounts();
  const board = progressBoard(newBoardBuffer());
  const log = { info: () => undefined, warn: () => undefined };
  const store = openFeatureStore({ context, memoryBytes: featureBytesDefault, cacheDirectory, counts, log });
  const { engineClass } = loaded.engine;
  const checkCanceled = async (): Promise<void> => {
    const done = refs.length - Math.max(0, board.get('total') - board.get('done'));
    notify({ kind: 'progress', phase: 'features', done, total: refs.length });
    await turn();
  };
  const { source } = stageFeatures({ ...loaded, context, engineClass, store, counts, board, log }).open(
    { index: 0, stages: [stage] },
    { program, previousTask: null },
    { checkCanceled, onFull: () => undefined },
  );
  await source.fill(refs);
  const blockSize = blockSizeOf(graph);
  const rows: (Float32Array | null)[] = [];
  for (let start = 0; start < refs.length; start += blockSize) {
    const block = refs.slice(start, start + blockSize);
    await source.prepare(block);
    for (const ref of block) {
      const { features, present } = source.rows([ref], 1);
      const maps = featureMaps(features, graph, program.partition);
      rows.push(present[0] ? Float32Array.from(points ? cellsAt(maps, points) : maps.flatMap(averagePooled)) : null);
    }
  }
  if (blockSeconds.length < timedBlocksMin) {
    const { input } = await loaded.loadBlock(refs.slice(0, blockSize));
    while (blockSeconds.length < timedBlocksMin) program.features(input);
  }
  // The minimum is least affected by other load on the machine.
  const sampleSeconds = blockSeconds.reduce((a, b) => Math.min(a, b)) / blockSize;
  return { rows, computed: samplesComputed(counts), sampleSeconds };
}

/**
 * Wraps a program to append each block's duration in the frozen prefix to `seconds`. On a CPU the duration is capped at
 * this process's CPU time, so a busy machine does not make a model look slower.
 */
function timed(program: StageProgram, seconds: number[], isOnGpu: boolean): StageProgram {
  const features = (rows: Uint8Array): Float32Array => {
    const [began, usedBefore] = [performance.now(), process.cpuUsage()];
    const computed = program.features(rows);
    const elapsedSeconds = (performance.now() - began) / 1000;
    const { user, system } = process.cpuUsage(usedBefore);
    seconds.push(isOnGpu ? elapsedSeconds : Math.min(elapsedSeconds, (user + system) / 1e6));
    return computed;
  };
  return {
    ...program,
    features,
    startFeatures(rows) {
      const computed = features(rows);
      return () => [computed];
    },
  };
}

interface FeatureMap {
  readonly values: Float32Array;
  readonly shape: readonly number[];
}

/** Splits one sample's row into the outputs of the boundary's layers. */
function featureMaps(row: Float32Array, { layers }: Graph, { boundary }: Partition): FeatureMap[] {
  let end = 0;
  return boundary.map((path) => {
    const layer = layers.find((one) => one.path === path) as Layer;
    end += floatsOf(layer);
    return { values: row.subarray(end - floatsOf(layer), end), shape: layer.outputShape };
  });
}

/** Averages each channel over space and time. */
function averagePooled({ values, shape }: FeatureMap): number[] {
  const channels = shape.at(-1) ?? 1;
  const sums = new Array<number>(channels).fill(0);
  for (let i = 0; i < values.length; i++) sums[i % channels] = (sums[i % channels] as number) + (values[i] as number);
  return sums.map((sum) => (sum * channels) / values.length);
}

/** Concatenates, for each point, the cell that contains it in every map of [height, width, channels]. */
function cellsAt(maps: readonly FeatureMap[], points: readonly ImagePoint[]): number[] {
  return points.flatMap(([x, y]) =>
    maps.flatMap(({ values, shape: [height = 1, width = 1, channels = 1] }) => {
      const start = (Math.floor(y * height) * width + Math.floor(x * width)) * channels;
      return [...values.subarray(start, start + channels)];
    }),
  );
}
