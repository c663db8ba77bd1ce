// The cache level from which labels are reviewed: each sample's frozen features as one short float16 vector (ADR 62). Its
// key does not depend on the current stage, so a run that has skipped the first stage still finds it.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { keyedStream, permutation } from '@thaw/common/random/stream.ts';
import { float16Max, fromFloat16, toFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { type ClipPooling, poolClip, pooledWidth } from '@thaw/graph/head-search/clip-pooling.ts';
import { hasPretrainedPrefix, prefixComputes, type StageCut } from '@thaw/graph/stages/feature-levels.ts';
import { stageGraph } from '@thaw/graph/stages/stage-parts.ts';
import { precisionOf } from '@thaw/graph/stored-features.ts';
import { framingsOf } from '@thaw/tasks/modalities/test-views.ts';
import type { ReviewedSample } from '@thaw/tasks/probes/label-review/label-scores.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import { framedRef, type Level, type SampleRef } from '../cache/level.ts';
import { type PrefixKeyInputs, prefixKey, weightDigests } from '../cache/prefix-key.ts';
import type { JobContext } from '../stage/job-context.ts';
import { firstView } from '../stage/train-refs.ts';
import { halfPooling } from './half-pooling.ts';

export interface PooledFeatures {
  readonly level: Level;
  /** The key of the first stage's features. */
  readonly sourceKey: string;
  /** Turns a row of features into one of `level`. A row that would not be finite is null. */
  pool(row: Uint8Array): Uint8Array | null;
  /** The level with a sample's features. Absent if the current stage reads other features than the first one. */
  readonly sourceOf?: (ref: SampleRef) => Level;
}

/** The fit's time grows with the square of this number. */
const pooledWidthMax = 1024;
/** The time of scoring grows with the number of classes, and each class needs some of the fitted samples. */
export const reviewedClassesMax = 1000;

/** Null unless the job is a classifier whose first stage caches the output of the whole pretrained backbone. */
export function pooledLevel(
  { job, graph: whole, manifest, source }: Pick<JobContext, 'job' | 'graph' | 'manifest' | 'source'>,
  cuts: readonly StageCut[],
  facts: Omit<PrefixKeyInputs, 'graph'>,
): PooledFeatures | null {
  const [[stage], [cut]] = [job.stages, cuts];
  if (!stage || !cut || labelRulesOf(job.task).stored !== 'class' || manifest.classes.length > reviewedClassesMax)
    return null;
  const { partition, isFresh, trained } = cut;
  const isFrozen = [...trained].every((path) => !path.startsWith('backbone/')) && hasPretrainedPrefix(cuts, 0);
  if (!isFrozen || isFresh || !prefixComputes(partition)) return null;
  const graph = stageGraph(whole, stage);
  const [features, ...others] = graph.layers.filter(({ path }) => partition.boundary.includes(path));
  if (!features || others.length > 0) return null;
  const pooling = job.model.head.find((layer) => layer.kind === 'clipPooling')?.pooling ?? 'mean';
  const sourceKey = prefixKey({ ...facts, graph }, partition, weightDigests(source));
  const key = digestOfJson({ sourceKey, pooling, pooledWidthMax }).slice(-64);
  const isHalf = precisionOf(graph, partition) === 'float16';
  return { ...pooledRows(key, { shape: features.outputShape, pooling, isHalf }), sourceKey };
}

interface PooledSource {
  /** Only a clip's features have four axes, and another pooling than the mean. */
  readonly shape: readonly number[];
  readonly pooling: ClipPooling;
  readonly isHalf: boolean;
}

/** Returns the level for the vectors of a pooling, and the function that makes its rows. */
export function pooledRows(key: string, source: PooledSource): Omit<PooledFeatures, 'sourceKey'> {
  const { shape, pooling } = source;
  const width = shape.length === 4 ? pooledWidth(shape, pooling) : (shape.at(-1) as number);
  const [pool, shorten] = [poolingOf(source), shortening(width)];
  return {
    level: { key, name: 'pooled features', rowBytes: 2 * Math.min(width, pooledWidthMax) },
    pool(row) {
      const vector = shorten(pool(row));
      for (const value of vector) if (!(Math.abs(value) <= float16Max)) return null;
      return viewBytes(toFloat16(vector));
    },
  };
}

function poolingOf({ shape, pooling, isHalf }: PooledSource): (row: Uint8Array) => Float32Array {
  if (isHalf && shape.length === 4) return halfPooling(shape, pooling);
  return (row) => {
    // The copy is aligned.
    const features = isHalf ? fromFloat16(row) : new Float32Array(new Uint8Array(row).buffer);
    return shape.length === 4
      ? poolClip(features, shape, pooling)
      : meanOverPositions(features, shape.at(-1) as number);
  };
}

/** Returns the view of a sample that is reviewed. It is one that the extraction pass computes. */
export function reviewedView(job: JobContext['job']): (sample: ReviewedSample) => SampleRef {
  const framings = framingsOf(job.data.testViews);
  const [view, framing] = [firstView(job), framings[framings.length >> 1]];
  return ({ set, index }) =>
    framedRef({ set, index, view: set === 'train' ? view : 0 }, set === 'test' ? framing : undefined);
}

function meanOverPositions(features: Float32Array, channels: number): Float32Array {
  if (features.length === channels) return features;
  const sums = new Float32Array(channels);
  for (let start = 0; start < features.length; start += channels)
    for (let i = 0; i < channels; i++) sums[i] = (sums[i] as number) + (features[start + i] as number);
  return sums.map((sum) => (sum * channels) / features.length);
}

/**
 * Adds each feature of a longer vector to a random position, with a random sign. That preserves dot products in
 * expectation (feature hashing; Weinberger et al., 2009).
 */
function shortening(width: number): (vector: Float32Array) => Float32Array {
  if (width <= pooledWidthMax) return (vector) => vector;
  // Each position gets equally many features, and their signs are independent.
  const [order, signs] = [0, 1].map((draw) => permutation(keyedStream(0, 'hashing', draw), width)) as [
    Uint32Array,
    Uint32Array,
  ];
  return (vector) => {
    const sums = new Float32Array(pooledWidthMax);
    for (let i = 0; i < width; i++) {
      const at = (order[i] as number) % pooledWidthMax;
      sums[at] = (sums[at] as number) + (1 - 2 * ((signs[i] as number) & 1)) * (vector[i] as number);
    }
    return sums;
  };
}
