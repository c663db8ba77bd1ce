// Keypoint targets and losses, with two representations as in CenterNet (Zhou et al., 2019). An object's positive cells
// regress all of its keypoints, which groups keypoints by object. Cells near a keypoint predict a heatmap score and a
// precise offset (Papandreou et al., CVPR 2017).

import type * as tf from '@tensorflow/tfjs-core';
import type { Skeleton } from '../../data/skeleton.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import type { Ops } from '../../layers/layer-kind.ts';
import type { Boxes, LabelledBox } from '../label.ts';
import { type More, type SplitBatch, splitTarget } from '../object-detection/beside-boxes.ts';
import { focalLosses } from '../object-detection/losses.ts';
import { addPlaces, usualDistance } from '../object-detection/places.ts';
import type { GridSize } from '../objective.ts';

/**
 * Outputs per cell and keypoint: the regressed x and y in units of the base distance, the heatmap logit, and the x and
 * y offset in cells.
 */
export const pointOutputs = 5;
/** Targets per keypoint: regression x, y and weight; heatmap value and weight; offset x, y and weight. */
const pointTargets = 8;
/** The radius of positive heatmap cells, in grid cells. */
const nearMax = 1;
/** The radius within which cells learn the offset to a keypoint, in grid cells. */
const wayMax = 1.5;

/** Returns a model's skeleton. Throws ModelInvalid if it has none. */
export function skeletonOf(skeleton: Skeleton | undefined): Skeleton {
  if (skeleton) return skeleton;
  throw new ThawError(
    'ModelInvalid',
    'found a model whose last layer defines no keypoints; expected a skeleton in its config',
  );
}

export function pointNumbers(skeleton: Skeleton | undefined): More {
  const { length } = skeletonOf(skeleton).names;
  return { outputs: length * pointOutputs, targets: length * pointTargets };
}

export function hasPoints({ pose }: LabelledBox): boolean {
  return pose?.points.some(([, , sureness]) => sureness > 0) ?? false;
}

/** Writes objects and their keypoints into a target. Objects without labeled keypoints are ignored. */
export function addPoints(row: Float32Array, label: Boxes, grid: GridSize, skeleton: Skeleton): void {
  const [ofBoxes, target] = splitTarget(row, grid, pointNumbers(skeleton));
  const boxes = label.boxes.map((box) => (hasPoints(box) ? box : { ...box, isIgnored: true }));
  const told = addPlaces(ofBoxes, { ...label, boxes }, grid);
  const scale = { across: grid.width / label.width, down: grid.height / label.height };
  const targets = { target, grid, points: skeleton.names.length, ...scale };
  addGuesses(targets, told);
  addWays(targets, boxes);
}

interface Targets {
  /** The keypoint targets, [cells, keypoints, 8]. */
  readonly target: Float32Array;
  readonly grid: GridSize;
  readonly points: number;
  /** Grid cells per input pixel. */
  readonly across: number;
  readonly down: number;
}

/** Adds the regression targets, weighted so that the error is relative to the object's size. */
function addGuesses({ target, grid, points, across, down }: Targets, told: ReadonlyMap<number, LabelledBox>): void {
  for (const [place, { edges, pose }] of told) {
    const size = Math.max(1, Math.sqrt((edges[2] - edges[0]) * across * (edges[3] - edges[1]) * down));
    const [column, row] = [(place % grid.width) + 0.5, Math.floor(place / grid.width) + 0.5];
    for (const [point, [x, y, sureness]] of (pose?.points ?? []).entries()) {
      if (sureness === 0) continue;
      const guess = [(x * across - column) / usualDistance, (y * down - row) / usualDistance];
      target.set([...guess, usualDistance / (size * told.size * points)], (place * points + point) * pointTargets);
    }
  }
}

function addWays(targets: Targets, boxes: readonly LabelledBox[]): void {
  const { target, grid, points, across, down } = targets;
  const ways = waysTo(targets, boxes);
  const part = 1 / Math.max(points, [...ways.values()].filter(({ distance }) => distance <= nearMax).length);
  const passed = boxes.filter(({ isIgnored }) => isIgnored);
  for (let place = 0; place < grid.height * grid.width; place++) {
    const [x, y] = [((place % grid.width) + 0.5) / across, (Math.floor(place / grid.width) + 0.5) / down];
    const isPassed = passed.some(({ edges }) => x > edges[0] && y > edges[1] && x < edges[2] && y < edges[3]);
    for (let at = place * points; at < (place + 1) * points; at++) {
      const way = ways.get(at);
      target[at * pointTargets + 4] = isPassed && !way ? 0 : part;
      if (!way) continue;
      target[at * pointTargets + 3] = Number(way.distance <= nearMax);
      target.set([way.x, way.y, 1 / ways.size], at * pointTargets + 5);
    }
  }
}

interface Way {
  readonly x: number;
  readonly y: number;
  readonly distance: number;
}

/**
 * Returns each cell's offset to the nearest keypoint of each type within range, keyed by cell * keypoints + keypoint.
 */
function waysTo({ grid, points, across, down }: Targets, boxes: readonly LabelledBox[]): ReadonlyMap<number, Way> {
  const ways = new Map<number, Way>();
  const around = (middle: number, places: number): number[] => {
    const first = Math.max(0, Math.floor(middle - wayMax));
    return Array.from({ length: Math.min(places, Math.ceil(middle + wayMax)) - first }, (_, i) => first + i);
  };
  for (const { pose, isIgnored } of boxes) {
    for (const [point, [left, top, sureness]] of (pose?.points ?? []).entries()) {
      if (sureness === 0 || isIgnored) continue;
      for (const row of around(top * down, grid.height)) {
        for (const column of around(left * across, grid.width)) {
          const [x, y] = [left * across - column - 0.5, top * down - row - 0.5];
          const [at, distance] = [(row * grid.width + column) * points + point, Math.hypot(x, y)];
          if (distance <= (ways.get(at)?.distance ?? wayMax)) ways.set(at, { x, y, distance });
        }
      }
    }
  }
  return ways;
}

/** The weights of the three keypoint losses relative to the detector's loss. */
const weights = {
  regression: 10,
  heatmap: 8,
  offset: 4,
} as const;

type Three = [tf.Tensor, tf.Tensor, tf.Tensor];

/** L1 losses for the regression and the offsets, plus focal loss for the heatmap. */
export function lossesOfPoints(ops: Ops, { outputs, targets }: SplitBatch, gamma: number): tf.Tensor {
  const [samples = 0] = outputs.shape;
  const [guess, logit, way] = ops.split(ops.reshape(outputs, [samples, -1, pointOutputs]), [2, 1, 2], 2) as Three;
  const wanted = ops.split(ops.reshape(targets, [samples, -1, pointTargets]), [2, 1, 1, 1, 2, 1], 2);
  const [trueGuess, guessCounts, isNear, nearCounts, trueWay, wayCounts] = wanted as [...Three, ...Three];
  const summed = (losses: tf.Tensor, counts: tf.Tensor, weight: number): tf.Tensor =>
    ops.mul(ops.sum(ops.mul(losses, counts), [1, 2]), weight);
  return ops.addN([
    summed(ops.abs(ops.sub(guess, trueGuess)), guessCounts, weights.regression),
    summed(focalLosses(ops, { outputs: logit, wanted: isNear, gamma }), nearCounts, weights.heatmap),
    summed(ops.abs(ops.sub(way, trueWay)), wayCounts, weights.offset),
  ]);
}
