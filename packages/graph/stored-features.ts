// Compact cached features for video models: patch features averaged to a coarse grid and stored in 16 bits. The pooling
// is the head's first layer. Later layers are never part of the frozen prefix, so all heads share one cache boundary
// and one pass over the videos.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph, Partition } from './graph.ts';
import type { Layer } from './layers/layer.ts';
import { windowsOfSample } from './windows.ts';

/** Returns the config of the pooling that averages a layer's output to the grid. */
export function featurePoolingConfig(
  { grid, timeSteps, precision }: StoredFeatures,
  { outputShape }: Layer,
): Record<string, unknown> {
  const [frames = 1, height, width, channels] = outputShape;
  if (height === undefined || width === undefined || channels === undefined) {
    const found = `found features of the shape [${outputShape}]`;
    const expected = 'expected clip features, [frames, height, width, channels]; otherwise remove this field';
    throw new ThawError('JobInvalid', `spec.model.features: ${found}; ${expected}`);
  }
  const cell = [
    timeSteps ? frames / equalParts(frames, timeSteps) : 1,
    ...[height, width].map((size) => Math.ceil(size / (grid ?? size))),
  ];
  return { pool_size: cell, strides: cell, padding: 'same', stored_as: precision };
}

/** Returns the reduction that a trained model has, if any. It is the inverse of featurePoolingConfig(). */
export function storedFeaturesOf({ layers }: Graph): StoredFeatures | undefined {
  const layer = layers.findLast(storesFeatures);
  if (!layer) return undefined;
  const [[frames = 1, height = 1, width = 1], [framesPerStep = 1]] = [
    layer.outputShape,
    layer.config.pool_size as number[],
  ];
  const precision = layer.config.stored_as as FeaturePrecision;
  return { grid: Math.max(height, width), ...(framesPerStep > 1 && { timeSteps: frames }), precision };
}

/** The largest number of equal parts of `frames`, up to `partsMax`. */
export function equalParts(frames: number, partsMax: number): number {
  let parts = Math.max(1, partsMax);
  while (frames % parts !== 0) parts -= 1;
  return parts;
}

/** Returns whether the layer produces the stored features. */
export function storesFeatures({ config }: Layer): boolean {
  return config.stored_as !== undefined;
}

/** Returns the dtype in which a boundary is cached. Only a clip's features can be float16. */
export function precisionOf(
  { layers }: Graph,
  { boundary, isHalf }: Pick<Partition, 'boundary' | 'isHalf'>,
): FeaturePrecision {
  const isPooledHalf = layers.some(({ path, config }) => config.stored_as === 'float16' && boundary.includes(path));
  return isHalf || isPooledHalf ? 'float16' : 'float32';
}

/** Returns the cached bytes per sample at a boundary, or per window if samples have several. */
export function rowBytesOf(graph: Graph, partition: Partition): number {
  return partition.boundaryFloats * (precisionOf(graph, partition) === 'float16' ? 2 : 4);
}

/** Returns the cached bytes for all windows of one sample at a boundary. */
export function sampleBytesAt(graph: Graph, partition: Partition): number {
  return windowsOfSample(graph) * rowBytesOf(graph, partition);
}

export type FeaturePrecision = 'float16' | 'float32';

/** How a clip's features are reduced before they are cached and passed to the head. */
export interface StoredFeatures {
  /** Maximum height and width of a frame's patch grid; absent if it is not pooled. */
  readonly grid?: number | undefined;
  /** Maximum length of the time axis; absent if it is not pooled. */
  readonly timeSteps?: number;
  readonly precision: FeaturePrecision;
}
