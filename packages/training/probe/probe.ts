// The determinism check (the probe) that a trainer must pass before it joins a job. It covers decoding, the frozen
// prefix up to every boundary, and each stage's gradients and evaluation. Computations run twice, on fixed samples with
// the source weights (never the current state). Trainers work together only if their digests are equal. Results cached
// by an earlier run on this machine are reused without reading the samples.

import { createHash } from 'node:crypto';
import { serialize } from 'node:v8';
import { digestOf } from '@thaw/common/data/digest.ts';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import type { LabelColumn } from '@thaw/common/labels/label.ts';
import type { EngineModel, MicroBatch, StageProgram } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { StageStatistics } from '@thaw/graph/stages/batch-statistics.ts';
import { stageCuts } from '@thaw/graph/stages/feature-levels.ts';
import { withEveryBlock } from '@thaw/graph/stages/ranked.ts';
import { stageParts } from '@thaw/graph/stages/stage-parts.ts';
import { windowsOfSample } from '@thaw/graph/windows.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { InputBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import { weightDigests } from '../cache/prefix-key.ts';
import { sampleKeys } from '../cache/sample-key.ts';
import { labelsOf } from '../data/labels.ts';
import type { IsSkipped } from '../data/skipped-samples.ts';
import { bucketModel, distinctLengths, lengthsIn } from '../data/text-lengths.ts';
import { type JobContext, programOptions } from '../stage/job-context.ts';
import { microBatchOf } from '../stage/micro-batch.ts';
import { stageModel } from '../stage/stage-model.ts';
import { computeTwice } from './determinism.ts';
import { checkBucket, type ProbedBucket, prefixFeatures } from './probe-prefix.ts';

export interface ProbeOptions {
  readonly model: EngineModel;
  readonly context: JobContext;
  readonly loadBlock: (refs: readonly SampleRef[]) => Promise<InputBlock>;
  /** Whether a sample's features may depend on its position in a block, as on a GPU. */
  readonly hasFixedPositions?: boolean;
  /** This machine's cached results for the same sample reader. If absent, everything is checked. */
  readonly cache?: Pick<DigestCache, 'keyOf' | 'find' | 'keep'> | null;
  readonly isSkipped?: IsSkipped;
  /** Called after each block, which may take a minute on a slow machine. */
  readonly tick: () => void;
}

/** The probe's result: hex sha256 digests of the decoded block and each program's outputs, in layout order. */
export interface Probe {
  /** Digest over all stages, which trainers must have in common. */
  readonly digest: string;
  /** Digest of each stage's program, which does not depend on the other stages. */
  readonly stageDigests: readonly string[];
}

/**
 * Runs the probe. Throws EngineUnavailable if two runs differ, or features depend on a sample's position or neighbors.
 */
export async function runProbe(options: ProbeOptions): Promise<Probe> {
  const { context, loadBlock, cache = null, tick } = options;
  const { graph, job } = context;
  const refs = probeSamples(context);
  let block: Promise<InputBlock> | undefined;
  const readInput = async (): Promise<Uint8Array> => {
    block ??= loadBlock(refs).finally(tick);
    return (await block).input;
  };
  // Model blocks that are not ranked yet are checked all together, the same way as ranking measures them.
  const stages = job.stages.map((stage) => withEveryBlock(stage, graph));
  const shapes = stages.map((stage) => shapeOf(context, stage));
  const keys = cache && (await cacheKeys(cache, options, { refs, readInput }));
  const digests = new Map(
    shapes.flatMap(({ name }): [string, string][] => {
      const found = keys && cache?.find(keys(name));
      return found ? [[name, found]] : [];
    }),
  );
  const unchecked = stages.filter((_, i) => !digests.has((shapes[i] as StageShape).name));
  if (unchecked.length > 0) await readInput();
  // The cache's keys name samples that this block lacks.
  if (cache && refs.some((ref) => options.isSkipped?.(ref))) return runProbe({ ...options, cache: null });
  const checkers = new Map<Graph, (shape: StageShape) => string>();
  for (const stage of unchecked) {
    const shape = shapes[stages.indexOf(stage)] as StageShape;
    if (digests.has(shape.name)) continue;
    const own = { ...options, ...stageModel(options, stage) };
    const onSameGraph = unchecked.filter(({ skipsAdapters }) => skipsAdapters === stage.skipsAdapters);
    const check =
      checkers.get(own.context.graph) ??
      stageChecker(own, {
        refs,
        input: await readInput(),
        partitions: stageCuts(graph, onSameGraph).map(({ partition }) => partition),
        bucket: await probedBucket(own),
      });
    checkers.set(own.context.graph, check);
    const digest = check(shape);
    digests.set(shape.name, digest);
    if (keys) cache?.keep(keys(shape.name), digest);
  }
  const found = new Map(shapes.map(({ name }) => [name, digests.get(name) as string]));
  const digest = createHash('sha256')
    .update(JSON.stringify([...found.values()]))
    .digest('hex');
  return { digest, stageDigests: shapes.map(({ name }) => found.get(name) as string) };
}

/** Returns the shortest length bucket, whose programs differ most from the full-length ones; null without buckets. */
async function probedBucket({ model, context, loadBlock }: ProbeOptions): Promise<ProbedBucket | null> {
  const [length] = lengthsIn(context) ? distinctLengths(context) : [];
  if (length === undefined || length === inputShapeOf(context.graph)[0]) return null;
  return bucketOfProbe({ model, context, loadBlock }, length);
}

/** Returns a length bucket with a block of the checked samples. */
export async function bucketOfProbe(
  { model, context, loadBlock }: Pick<ProbeOptions, 'model' | 'context' | 'loadBlock'>,
  length: number,
): Promise<ProbedBucket> {
  const bucket = bucketModel({ model, loadBlock }, length);
  const samples = probeSamples(context);
  const refs = Array.from({ length: bucket.blockSize }, (_, i) => samples[i % samples.length] as SampleRef);
  return { ...bucket, input: (await bucket.loadBlock(refs)).input };
}

interface Unchecked {
  readonly refs: readonly SampleRef[];
  /** The block of these samples. */
  readonly input: Uint8Array;
  /** The partitions of the stages that need checking. */
  readonly partitions: readonly Partition[];
  readonly bucket: ProbedBucket | null;
}

/** Creates a function that checks a stage's program and returns its digest. */
function stageChecker(
  { model, context, hasFixedPositions = false, tick }: ProbeOptions,
  { refs, input, partitions, bucket }: Unchecked,
): (shape: StageShape) => string {
  const featuresOf = prefixFeatures({ model, partitions, input, hasFixedPositions, tick });
  return ({ stage, trainable, microBatch, statistics }) => {
    const hash = createHash('sha256').update(input);
    if (statistics.adapted.length > 0) hash.update(measuredBlock(model, statistics.adapted, input));
    const program = model.stageProgram(
      programOptions(context, { trainable, microBatch, statistics: statistics.moved }, stage),
    );
    try {
      const blockFeatures = featuresOf(program);
      hash.update(viewBytes(blockFeatures));
      if (bucket) checkBucket(bucket, program.partition, hasFixedPositions);
      const features = withWindows(blockFeatures, { blockSize: refs.length, windows: windowsOfSample(context.graph) });
      for (const count of new Set([microBatch, Math.max(1, microBatch - 1)])) {
        hash.update(viewBytes(stableGradient(program, batchOfProbe(context, refs, features, { microBatch, count }))));
      }
      hash.update(viewBytes(stableEvaluation(program, features, labelsOf(context, refs))));
    } finally {
      program.dispose();
    }
    return hash.digest('hex');
  };
}

/**
 * Returns a function from a StageShape name to the cache key of its check. Samples contribute their feature cache keys;
 * if any has none, the samples are read and hashed.
 */
async function cacheKeys(
  cache: Pick<DigestCache, 'keyOf'>,
  { context, hasFixedPositions = false }: ProbeOptions,
  { refs, readInput }: { readonly refs: readonly SampleRef[]; readonly readInput: () => Promise<Uint8Array> },
): Promise<(name: string) => string> {
  const { job, graph, source, manifest, lossPositionsMax } = context;
  const contents = refs.map(sampleKeys({ manifest, data: job.data, seed: job.train.seed }));
  const weightOf = weightDigests(source);
  const facts = {
    hasFixedPositions,
    graph,
    task: job.task,
    seed: job.train.seed,
    loss: job.train.loss,
    // The dataset's longest reply determines how many positions a loss is summed over, which affects its last bit.
    ...(lossPositionsMax && { lossPositionsMax }),
    // The program applies preprocessing to the decoded samples.
    preprocessing: job.model.preprocessing,
    samples: refs.map(({ index }) => manifest.sets.train.ids.at(index)),
    weights: graph.layers.flatMap(({ weights }) => weights.map(({ name }) => weightOf(name))),
    input: contents.includes(null) ? digestOf(await readInput()) : contents,
    labels: digestOf(serialize(labelsOf(context, refs))),
  };
  return (name) => cache.keyOf({ ...facts, name });
}

interface StageShape {
  /** Stages with the same name open the same program. */
  readonly name: string;
  readonly stage: ResolvedStage;
  readonly trainable: readonly string[];
  readonly microBatch: number;
  readonly statistics: StageStatistics;
}

/**
 * The properties that distinguish stage programs: the trainable tensors determine the prefix, the micro-batch size the
 * batch shape, and the statistics how layers normalize.
 */
function shapeOf({ graph }: JobContext, stage: ResolvedStage): StageShape {
  const { microBatch } = stage;
  const { trainable, statistics } = stageParts(graph, stage);
  const measured = [statistics.moved, statistics.adapted].map(({ entries }) => entries.map(({ path }) => path));
  const name = JSON.stringify([
    microBatch,
    [...trainable].sort(),
    ...measured,
    ...(stage.skipsAdapters ? ['base'] : []),
    ...[stage.boundary, stage.checkpoints].filter(Boolean),
  ]);
  return { name, stage, trainable, microBatch, statistics };
}

/** Measures one block's batch statistics, for a stage that adapts them. */
function measuredBlock(model: EngineModel, statistics: StageStatistics['adapted'], input: Uint8Array): Uint8Array {
  const blockSize = blockSizeOf(model.graph);
  const program = model.momentsProgram({ statistics, blockSize });
  const present = Array.from({ length: blockSize }, () => true);
  const moments = computeTwice('batch statistics', () => program.moments(input, present));
  program.dispose();
  return viewBytes(moments);
}

/** The first samples of shard 0 in the order of epoch 0; a small shard repeats. */
export function probeSamples({ job, graph, shards }: Pick<JobContext, 'job' | 'graph' | 'shards'>): SampleRef[] {
  const rows = shards[0] as Uint32Array;
  const order = epochOrder({ seed: job.train.seed, epoch: 0, shard: 0, rows });
  return Array.from({ length: blockSizeOf(graph) }, (_, i) => ({
    set: 'train',
    index: order[i % order.length] as number,
    view: 0,
  }));
}

/** Builds features for windowed samples: sample i uses the block's rows from i onward as its windows. */
export function withWindows(
  features: Float32Array,
  { blockSize, windows }: { readonly blockSize: number; readonly windows: number },
): Float32Array {
  if (windows === 1) return features;
  const floats = features.length / blockSize;
  const all = new Float32Array(features.length * windows);
  for (let i = 0; i < blockSize * windows; i++) {
    const row = (Math.floor(i / windows) + (i % windows)) % blockSize;
    all.set(features.subarray(row * floats, (row + 1) * floats), i * floats);
  }
  return all;
}

function stableGradient(program: StageProgram, batch: MicroBatch): Float32Array {
  return computeTwice(`a gradient of ${batch.sampleIds.length} samples`, () => {
    const { gradient, moments } = program.gradients(batch);
    const values = new Float32Array(gradient.length + moments.length);
    values.set(gradient);
    values.set(moments, gradient.length);
    return values;
  });
}

function stableEvaluation(program: StageProgram, features: Float32Array, labels: LabelColumn): Float32Array {
  return computeTwice('an evaluation batch', () => {
    const { outputs, losses } = program.evaluate(features, labels);
    const both = new Float32Array(outputs.length + losses.length);
    both.set(outputs);
    both.set(losses, outputs.length);
    return both;
  });
}

export function batchOfProbe(
  context: JobContext,
  refs: readonly SampleRef[],
  features: Float32Array,
  { microBatch, count }: { microBatch: number; count: number },
): MicroBatch {
  const blockSize = blockSizeOf(context.graph);
  const floats = features.length / blockSize;
  const rows = Array.from({ length: microBatch }, (_, i) => i % blockSize);
  const batch = new Float32Array(microBatch * floats);
  for (const [i, row] of rows.entries()) batch.set(features.subarray(row * floats, (row + 1) * floats), i * floats);
  const present = rows.slice(0, count).map((row) => refs[row] as SampleRef);
  return microBatchOf(context, {
    refs: present,
    present: present.map(() => true),
    features: batch,
    microBatch,
    epoch: 0,
  });
}
