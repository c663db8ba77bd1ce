// Computes the frozen-prefix features of a job's first stage for selected samples. It uses the trainers' feature cache
// with the same keys, so features are shared with earlier and later runs.

import { setImmediate as turn } from 'node:timers/promises';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { decodePrints } from '@thaw/common/data/print-record.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { stageGraph, stageParts } from '@thaw/graph/stages/stage-parts.ts';
import { storesFeatures } from '@thaw/graph/stored-features.ts';
import { noFeatureCounts, samplesComputed } from '@thaw/training/cache/feature-counts.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import { openFeatureStore } from '@thaw/training/cache/open-store.ts';
import { cachedPrints } from '@thaw/training/duplicates/near-duplicates.ts';
import { SampleMatcher } from '@thaw/training/duplicates/sample-matcher.ts';
import type { PrintWork } from '@thaw/training/duplicates/sample-prints.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { programOptions } from '@thaw/training/stage/job-context.ts';
import { loadJobModel } from '@thaw/training/stage/load-job-model.ts';
import { stageFeatures } from '@thaw/training/stage/stage-features.ts';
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
  const { job, refs, points, cacheDirectory, earlierPrints } = subject;
  const [stage] = job.stages;
  invariant(stage !== undefined, 'a job has a stage');
  const graph = stageGraph(subject.graph, stage);
  const context = { ...contextOfJob(subject), graph };
  const loaded = await loadJobModel(context, {
    lengths: new DurationCache(cacheDirectory),
    onBad(samples) {
      for (const { id, reason } of samples) notify({ kind: 'badSample', id, reason });
    },
  });
  const { trainable } = stageParts(graph, stage);
  const blockSeconds: number[] = [];
  const options = programOptions(context, { trainable, microBatch: stage.microBatch }, stage);
  const model = timed(loaded.model, blockTimer(blockSeconds, job.trainers.gpus > 0));
  const program = model.stageProgram(options);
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
  const prints = earlierPrints && cachedPrints({ context, store, reader: loaded.reader, engineClass });
  const observed = prints && { loadBlock: prints.observing(loaded.loadBlock), jobLevel: prints.level };
  const factory = stageFeatures({ ...loaded, ...observed, model, context, engineClass, store, counts, board, log });
  const callbacks = { checkCanceled, onFull: () => undefined };
  const position = { index: 0, stages: [stage], cuts: widestCuts(subject.graph, [stage]) };
  const source = job.model.search
    ? factory.openSearch(callbacks).all
    : factory.open(position, { program, previousTask: null }, callbacks).source;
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
  const seen =
    prints && (await seenAmong(refs, new SampleMatcher(prints, decodePrints(earlierPrints, job.model.source)), loaded));
  return { rows, computed: samplesComputed(counts), sampleSeconds, ...(seen && { seen }) };
}

async function seenAmong(
  refs: readonly SampleRef[],
  matcher: SampleMatcher,
  { loadBlock }: Pick<PrintWork, 'loadBlock'>,
) {
  const work: PrintWork = { loadBlock, wait: (pending) => pending };
  await matcher.prepare(refs, work);
  const matches = await matcher.matches(refs, work);
  return refs.filter((_, i) => matches[i]);
}

type Timer = <T>(compute: () => T) => T;

/**
 * Appends each block's duration to `seconds`. On a CPU the duration is capped at this process's CPU time, so a busy
 * machine does not make a model look slower.
 */
function blockTimer(seconds: number[], isOnGpu: boolean): Timer {
  return (compute) => {
    const [began, usedBefore] = [performance.now(), process.cpuUsage()];
    const computed = compute();
    const elapsedSeconds = (performance.now() - began) / 1000;
    const { user, system } = process.cpuUsage(usedBefore);
    seconds.push(isOnGpu ? elapsedSeconds : Math.min(elapsedSeconds, (user + system) / 1e6));
    return computed;
  };
}

/** Wraps a model so that it times every forward pass from the samples through the frozen prefix. */
function timed(model: EngineModel, time: Timer): EngineModel {
  const finished = (rows: Float32Array[]) => () => rows;
  return {
    ...model,
    onGraph: (...graph) => timed(model.onGraph(...graph), time),
    stageProgram(options) {
      const program = model.stageProgram(options);
      const features = (rows: Uint8Array): Float32Array => time(() => program.features(rows));
      return { ...program, features, startFeatures: (rows) => finished([features(rows)]) };
    },
    prefixProgram(options) {
      const program = model.prefixProgram(options);
      // Only a head search is timed here. Short length buckets would understate a text model's time.
      const isSearch = options.from === null && model.graph.layers.some(storesFeatures);
      return isSearch ? { ...program, start: (rows) => finished(time(() => program.run(rows))) } : program;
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
