// Describes the points of objects in two ways, as CenterNet does (Zhou et al., 2019). A place that tells of an object
// guesses where each of its points is, which says whose point it is. A place near a point says that it is, and where
// exactly (Papandreou et al., CVPR 2017).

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
 * The outputs of a place for one point: x and y of the guess in usual distances, the logit of being near such a point,
 * and x and y of the way to it in places.
 */
export const pointOutputs = 5;
/** The targets for one point: x, y and weight of the guess; being near, and its weight; x, y and weight of the way. */
const pointTargets = 8;
/** The distance, in places, up to which a place is near a point. */
const nearMax = 1;
/** The distance, in places, up to which a place learns the way to a point. */
const wayMax = 1.5;

/** The points of a network. Throws ModelInvalid where it has none. */
export function skeletonOf(skeleton: Skeleton | undefined): Skeleton {
  if (skeleton) return skeleton;
  throw new ThawError(
    'ModelInvalid',
    'found a network whose last layer names no points; expected a skeleton in its config',
  );
}

export function pointNumbers(skeleton: Skeleton | undefined): More {
  const { length } = skeletonOf(skeleton).names;
  return { outputs: length * pointOutputs, targets: length * pointTargets };
}

export function hasPoints({ pose }: LabelledBox): boolean {
  return pose?.points.some(([, , sureness]) => sureness > 0) ?? false;
}

/** Adds objects with their points to a target. Nothing is learned where an object has none that is labelled. */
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
  /** The targets of the points, [places, points, 8]. */
  readonly target: Float32Array;
  readonly grid: GridSize;
  readonly points: number;
  /** Places for each pixel of the row. */
  readonly across: number;
  readonly down: number;
}

/** A guess is as wrong as it is far from its point, in shares of the object's size. */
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

/** The way from a place to the nearest point of each kind, by place * points + point, where one is near enough. */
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

/** How much the three losses of points count beside the detector's. */
const weights = {
  guess: 10,
  near: 8,
  way: 4,
} as const;

type Three = [tf.Tensor, tf.Tensor, tf.Tensor];

/** The absolute errors of guesses and ways, and the focal loss of being near a point. */
export function lossesOfPoints(ops: Ops, { outputs, targets }: SplitBatch, gamma: number): tf.Tensor {
  const [samples = 0] = outputs.shape;
  const [guess, logit, way] = ops.split(ops.reshape(outputs, [samples, -1, pointOutputs]), [2, 1, 2], 2) as Three;
  const wanted = ops.split(ops.reshape(targets, [samples, -1, pointTargets]), [2, 1, 1, 1, 2, 1], 2);
  const [trueGuess, guessCounts, isNear, nearCounts, trueWay, wayCounts] = wanted as [...Three, ...Three];
  const summed = (losses: tf.Tensor, counts: tf.Tensor, weight: number): tf.Tensor =>
    ops.mul(ops.sum(ops.mul(losses, counts), [1, 2]), weight);
  return ops.addN([
    summed(ops.abs(ops.sub(guess, trueGuess)), guessCounts, weights.guess),
    summed(focalLosses(ops, { outputs: logit, wanted: isNear, gamma }), nearCounts, weights.near),
    summed(ops.abs(ops.sub(way, trueWay)), wayCounts, weights.way),
  ]);
}
