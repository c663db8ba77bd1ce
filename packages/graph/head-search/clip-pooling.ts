// The ways in which a linear probe reads a clip's stored features, [time, height, width, channels] (ADR 39). Each exists as
// layers for the model, and as a function for the head search and the standardization.

import type { Graph } from '../graph.ts';
import { addingTo } from '../infer.ts';
import { attentivePoolingConfig } from '../layers/attentive-pooling.ts';
import type { Layer } from '../layers/layer.ts';
import { standardizedFeaturesMax } from '../standardization.ts';
import { equalParts, storesFeatures } from '../stored-features.ts';

/**
 * `mean` averages over space and time. `ordered` averages each of a few time steps, and concatenates them. `motion` takes
 * the differences between successive steps in each quadrant of the frame, which cancels the static appearance.
 */
export const clipPoolings = ['mean', 'ordered', 'motion'] as const;
export type ClipPooling = (typeof clipPoolings)[number];

export interface ClipPoolingLayer {
  readonly pooling: ClipPooling;
  /** Attentive pooling, whose output is appended. `probeScale` is the standard deviation of the other features. */
  readonly attention?: { readonly heads: number; readonly probeScale: number };
}

export const orderedStepsMax = 4;
/** The statistics of this many features still fit in one all-reduce message. */
const motionFeaturesMax = 16_000;

/** The poolings that suit features of this shape. */
export function poolingsFor(shape: readonly number[]): ClipPooling[] {
  if (shape.length !== 4 || (shape[3] as number) > standardizedFeaturesMax) return [];
  return clipPoolings.filter((pooling) => pooling === 'mean' || cellsOf(shape, pooling).steps > 1);
}

/** The number of equal parts into which a pooling divides each axis. */
export function cellsOf([frames = 1, height = 1, width = 1, channels = 1]: readonly number[], pooling: ClipPooling) {
  const stepsMax = pooling === 'mean' ? 1 : Math.min(orderedStepsMax, Math.floor(standardizedFeaturesMax / channels));
  const steps = equalParts(frames, stepsMax);
  const side = pooling === 'motion' && 4 * (steps - 1) * channels <= motionFeaturesMax ? 2 : 1;
  return { steps, rows: equalParts(height, side), columns: equalParts(width, side) };
}

/** The number of features after a pooling. */
export function pooledWidth(shape: readonly number[], pooling: ClipPooling): number {
  const { steps, rows, columns } = cellsOf(shape, pooling);
  return (pooling === 'motion' ? steps - 1 : steps) * rows * columns * (shape[3] as number);
}

/** Adds the layers after `features`. Returns the path of the last one, whose output is a vector. */
export function addClipPooling(
  layers: Map<string, Layer>,
  features: Layer,
  { path, pooling, attention }: ClipPoolingLayer & { readonly path: string },
): string {
  const add = addingTo(layers, `${path}_`);
  const [frames = 1, height = 1, width = 1, channels] = features.outputShape;
  const { steps, rows, columns } = cellsOf(features.outputShape, pooling);
  const cell = [frames / steps, height / rows, width / columns];
  let cells = add('cells', 'AveragePooling3D', [features.path], { pool_size: cell, strides: cell });
  if (pooling === 'motion') {
    // Every export format has these layers.
    const byStep = add('steps', 'Reshape', [cells], { target_shape: [steps, rows * columns, channels] });
    const cropped = (name: string, ends: number[]): string =>
      add(name, 'Cropping2D', [byStep], { cropping: [ends, [0, 0]] });
    const negated = add('negated', 'Rescaling', [cropped('earlier', [0, 1])], { scale: -1 });
    cells = add('differences', 'Add', [cropped('later', [1, 0]), negated]);
  }
  const pooled = add('vector', 'Flatten', [cells]);
  if (!attention) return pooled;
  const attended = add('attention', 'AttentivePooling', [features.path], attentivePoolingConfig(attention.heads));
  return add('joined', 'Concatenate', [pooled, attended]);
}

/** Computes those layers, without the attention, for one clip. */
export function poolClip(features: Float32Array, shape: readonly number[], pooling: ClipPooling): Float32Array {
  const cells = cellsOf(shape, pooling);
  const means = cellMeans(features, shape, cells);
  if (pooling !== 'motion') return means === features ? means.slice() : means;
  const differences = means.slice(means.length / cells.steps);
  for (let i = 0; i < differences.length; i++) differences[i] = (differences[i] as number) - (means[i] as number);
  return differences;
}

type Cells = ReturnType<typeof cellsOf>;

/** Returns the number of the cell that a position of the features belongs to. */
export function cellAt(
  position: number,
  [frames = 1, height = 1, width = 1]: readonly number[],
  { steps, rows, columns }: Cells,
): number {
  const partOf = (index: number, size: number, parts: number): number =>
    Math.floor(((Math.floor(index) % size) * parts) / size);
  const step = partOf(position / (height * width), frames, steps);
  return (step * rows + partOf(position / width, height, rows)) * columns + partOf(position, width, columns);
}

/** Returns `features` itself if each cell has one position. */
function cellMeans(features: Float32Array, shape: readonly number[], cells: Cells): Float32Array {
  const [frames = 1, height = 1, width = 1, channels = 1] = shape;
  const length = cells.steps * cells.rows * cells.columns * channels;
  if (length === features.length) return features;
  const sums = new Float64Array(length);
  for (let position = 0; position < frames * height * width; position++) {
    const cell = cellAt(position, shape, cells);
    const end = (cell + 1) * channels;
    for (let at = cell * channels, from = position * channels; at < end; at++, from++)
      sums[at] = (sums[at] as number) + (features[from] as number);
  }
  const means = new Float32Array(length);
  for (let i = 0; i < length; i++) means[i] = ((sums[i] as number) * length) / features.length;
  return means;
}

export function storedShapeOf({ layers }: Graph): readonly number[] {
  return layers.find(storesFeatures)?.outputShape ?? [];
}

export interface ClipProbe {
  /** The number of pooled features. */
  readonly width: number;
  /**
   * The standard deviation after the standardization. The learning rate is fitted before the search, to one vector of
   * channels, so more features are scaled down to change the logits equally fast.
   */
  readonly scale: number;
  pool(features: Float32Array): Float32Array;
}

/** Null for a head without clip pooling. */
export function clipProbeOf(head: readonly { readonly kind: string }[], graph: Graph): ClipProbe | null {
  const layer = head.find((one): one is ClipPoolingLayer & typeof one => one.kind === 'clipPooling');
  if (!layer) return null;
  const shape = storedShapeOf(graph);
  const width = pooledWidth(shape, layer.pooling);
  return {
    width,
    scale: (layer.attention?.probeScale ?? 1) / (width / (shape[3] as number)),
    pool: (features) => poolClip(features, shape, layer.pooling),
  };
}
