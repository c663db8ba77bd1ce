// Keypoint targets and losses, with two representations as in CenterNet (Zhou et al., 2019). An object's positive cells
// regress all of its keypoints, which groups keypoints by object. Cells near a keypoint predict a heatmap score and a
// precise offset (Papandreou et al., CVPR 2017).

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import { type ExtraChannels, type SplitBatch, splitTarget } from '../object-detection/extra-channels.ts';
import { addBoxTargets, baseDistance } from '../object-detection/fcos.ts';
import { focalLosses } from '../object-detection/losses.ts';

/**
 * Outputs per cell and keypoint: the regressed x and y in units of the base distance, the heatmap logit, and the x and
 * y offset in cells.
 */
export const keypointOutputs = 5;
/** Targets per keypoint: regression x, y and weight; heatmap value and weight; offset x, y and weight. */
const keypointTargets = 8;
/** The radius of positive heatmap cells, in grid cells. */
const heatmapRadius = 1;
/** The radius within which cells learn the offset to a keypoint, in grid cells. */
const offsetRadius = 1.5;

/** Returns a model's skeleton. Throws ModelInvalid if it has none. */
export function skeletonOf(skeleton: Skeleton | undefined): Skeleton {
  if (skeleton) return skeleton;
  throw new ThawError(
    'ModelInvalid',
    'found a model whose last layer defines no keypoints; expected a skeleton in its config',
  );
}

export function keypointChannels(skeleton: Skeleton | undefined): ExtraChannels {
  const { length } = skeletonOf(skeleton).names;
  return { outputs: length * keypointOutputs, targets: length * keypointTargets };
}

export function hasKeypoints({ pose }: LabeledBox): boolean {
  return pose?.points.some(([, , visibility]) => visibility > 0) ?? false;
}

/** Writes objects and their keypoints into a target. Objects without labeled keypoints are ignored. */
export function addKeypointTargets(row: Float32Array, label: Boxes, grid: GridSize, skeleton: Skeleton): void {
  const [boxTargets, target] = splitTarget(row, grid, keypointChannels(skeleton));
  const boxes = label.boxes.map((box) => (hasKeypoints(box) ? box : { ...box, isIgnored: true }));
  const positives = addBoxTargets(boxTargets, { ...label, boxes }, grid);
  const scale = { across: grid.width / label.width, down: grid.height / label.height };
  const targets = { target, grid, points: skeleton.names.length, ...scale };
  addRegressionTargets(targets, positives);
  addHeatmapTargets(targets, boxes);
}

interface Targets {
  /** The keypoint targets, [cells, keypoints, 8]. */
  readonly target: Float32Array;
  readonly grid: GridSize;
  /** The number of keypoints per object. */
  readonly points: number;
  /** Grid cells per input pixel along x; `down` is the same along y. */
  readonly across: number;
  readonly down: number;
}

/** Adds the regression targets, weighted so that the error is relative to the object's size. */
function addRegressionTargets(
  { target, grid, points, across, down }: Targets,
  positives: ReadonlyMap<number, LabeledBox>,
): void {
  for (const [cell, { edges, pose }] of positives) {
    const size = Math.max(1, Math.sqrt((edges[2] - edges[0]) * across * (edges[3] - edges[1]) * down));
    const [column, row] = [(cell % grid.width) + 0.5, Math.floor(cell / grid.width) + 0.5];
    for (const [point, [x, y, visibility]] of (pose?.points ?? []).entries()) {
      if (visibility === 0) continue;
      const regression = [(x * across - column) / baseDistance, (y * down - row) / baseDistance];
      target.set(
        [...regression, baseDistance / (size * positives.size * points)],
        (cell * points + point) * keypointTargets,
      );
    }
  }
}

function addHeatmapTargets(targets: Targets, boxes: readonly LabeledBox[]): void {
  const { target, grid, points, across, down } = targets;
  const offsets = nearestOffsets(targets, boxes);
  const heatmapWeight =
    1 / Math.max(points, [...offsets.values()].filter(({ distance }) => distance <= heatmapRadius).length);
  const ignored = boxes.filter(({ isIgnored }) => isIgnored);
  for (let cell = 0; cell < grid.height * grid.width; cell++) {
    const [x, y] = [((cell % grid.width) + 0.5) / across, (Math.floor(cell / grid.width) + 0.5) / down];
    const isInIgnored = ignored.some(({ edges }) => x > edges[0] && y > edges[1] && x < edges[2] && y < edges[3]);
    for (let at = cell * points; at < (cell + 1) * points; at++) {
      const offset = offsets.get(at);
      target[at * keypointTargets + 4] = isInIgnored && !offset ? 0 : heatmapWeight;
      if (!offset) continue;
      target[at * keypointTargets + 3] = Number(offset.distance <= heatmapRadius);
      target.set([offset.x, offset.y, 1 / offsets.size], at * keypointTargets + 5);
    }
  }
}

interface Offset {
  readonly x: number;
  readonly y: number;
  readonly distance: number;
}

/**
 * Returns each cell's offset to the nearest keypoint of each type within range, keyed by cell * keypoints + keypoint.
 */
function nearestOffsets(
  { grid, points, across, down }: Targets,
  boxes: readonly LabeledBox[],
): ReadonlyMap<number, Offset> {
  const offsets = new Map<number, Offset>();
  const around = (middle: number, gridSize: number): number[] => {
    const first = Math.max(0, Math.floor(middle - offsetRadius));
    return Array.from({ length: Math.min(gridSize, Math.ceil(middle + offsetRadius)) - first }, (_, i) => first + i);
  };
  for (const { pose, isIgnored } of boxes) {
    for (const [point, [left, top, visibility]] of (pose?.points ?? []).entries()) {
      if (visibility === 0 || isIgnored) continue;
      for (const row of around(top * down, grid.height)) {
        for (const column of around(left * across, grid.width)) {
          const [x, y] = [left * across - column - 0.5, top * down - row - 0.5];
          const [at, distance] = [(row * grid.width + column) * points + point, Math.hypot(x, y)];
          if (distance <= (offsets.get(at)?.distance ?? offsetRadius)) offsets.set(at, { x, y, distance });
        }
      }
    }
  }
  return offsets;
}

/** The weights of the three keypoint losses relative to the detector's loss. */
const weights = {
  regression: 10,
  heatmap: 8,
  offset: 4,
} as const;

type Three = [tf.Tensor, tf.Tensor, tf.Tensor];

/** L1 losses for the regression and the offsets, plus focal loss for the heatmap. */
export function keypointLosses(ops: Ops, { outputs, targets }: SplitBatch, gamma: number): tf.Tensor {
  const [samples = 0] = outputs.shape;
  const [regression, logit, offset] = ops.split(
    ops.reshape(outputs, [samples, -1, keypointOutputs]),
    [2, 1, 2],
    2,
  ) as Three;
  const targetParts = ops.split(ops.reshape(targets, [samples, -1, keypointTargets]), [2, 1, 1, 1, 2, 1], 2);
  const [trueRegression, regressionWeights, isNear, heatmapWeights, trueOffset, offsetWeights] = targetParts as [
    ...Three,
    ...Three,
  ];
  const summed = (losses: tf.Tensor, cellWeights: tf.Tensor, weight: number): tf.Tensor =>
    ops.mul(ops.sum(ops.mul(losses, cellWeights), [1, 2]), weight);
  return ops.addN([
    summed(ops.abs(ops.sub(regression, trueRegression)), regressionWeights, weights.regression),
    summed(focalLosses(ops, { outputs: logit, wanted: isNear, gamma }), heatmapWeights, weights.heatmap),
    summed(ops.abs(ops.sub(offset, trueOffset)), offsetWeights, weights.offset),
  ]);
}
