import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newTally } from '../../evaluation/totals.ts';
import { unmovedPlaces } from '../../modalities/placement.ts';
import { assertNear } from '../../testing/assert-near.ts';
import { type FoundBox, shownMin } from '../boxes/found-boxes.ts';
import type { LabelledBox, Point } from '../label.ts';
import { unscaled as scale } from '../objective.ts';
import { outputOfScore, outputsOfDistances } from '../testing/place-outputs.ts';
import { foundPoints } from './found-points.ts';
import { addPoints } from './point-places.ts';
import { bySimilarity, countPoints, pointTable } from './similarity.ts';

const skeleton = { names: ['nose'], mirrored: [0], sigmas: [0.5], links: [] };

function withNose(nose: Point, more: Partial<LabelledBox> = {}): LabelledBox {
  return { label: 0, isIgnored: false, edges: [0, 0, 32, 12], pose: { area: 50, points: [nose] }, ...more };
}

/** Where the targets of a point have how much being near counts, the way across, and how much the way counts. */
const [nearWeight, wayAcross, wayWeight] = [4, 5, 7];

/** One of the targets, for three rows of four places of 8 x 4 pixels. */
function targetsAt(number: number, ...boxes: LabelledBox[]): number[] {
  const row = new Float32Array(12 * (7 + 8));
  addPoints(row, { kind: 'boxes', width: 32, height: 12, boxes }, { height: 3, width: 4 }, skeleton);
  return [...row.subarray(12 * 7)].filter((_, i) => i % 8 === number);
}

test('places within a crowd learn nothing of points, not even of its own', () => {
  const crowd = withNose([12, 6, 1], { isIgnored: true, edges: [8, 4, 24, 8] });
  assert.deepEqual(targetsAt(nearWeight, crowd), [...[1, 1, 1, 1], ...[1, 0, 0, 1], ...[1, 1, 1, 1]]);
});

test('places around a labelled point learn of it within a crowd too', () => {
  const weights = targetsAt(nearWeight, withNose([0, 0, 0], { isIgnored: true }), withNose([12, 6, 1]));
  // Five places are near the nose.
  assertNear(weights, [...[0.2, 0.2, 0.2, 0], ...[0.2, 0.2, 0.2, 0], ...[0.2, 0.2, 0.2, 0]]);
});

test('a place learns the way to the nearest point, and none from beyond the edge of the grid', () => {
  const two = [withNose([12, 6, 1]), withNose([22, 6, 1])];
  for (const boxes of [two, two.toReversed()]) {
    assertNear(targetsAt(wayAcross, ...boxes).slice(4, 8), [1, 0, 0.25, -0.75]);
  }
  const weights = targetsAt(wayWeight, withNose([31, 6, 1]));
  assertNear(weights, [...[0, 0, 0, 0.25], ...[0, 0, 0.25, 0.25], ...[0, 0, 0, 0.25]]);
});

test('a point is the mean of the votes that agree with the surest near its guess, by their squared scores', () => {
  const place = (ofObject: number, vote: number, way = 0): number[] => [
    ...[outputOfScore(ofObject), ...outputsOfDistances(2, 0.5, 2, 0.5)],
    ...[0, 0, outputOfScore(vote), way, 0],
  ];
  // The votes are for 1.5, 2 and 3.5 places, and the guess is 1.5.
  const outputs = Float32Array.from([place(0, 0), place(0.5, 0.8), place(0, 0.4, -0.5), place(0, 0.9)].flat());
  const size = { width: 64, height: 16 };
  const network = { outputs: 10, grid: { height: 1, width: 4 }, scale, skeleton };
  const found = (scoreMin: number) =>
    foundPoints(outputs, { ...network, size, placement: { ...size, map: unmovedPlaces } }, scoreMin);
  assertNear(found(0.5)[0]?.pose?.points[0] ?? [], [(16 * (0.64 * 1.5 + 0.16 * 2)) / 0.8, 8, 0.8]);
  assert.deepEqual(found(0.51), []);
});

test('similarity falls with the distance to the point, or to thrice the box where nobody labelled one', () => {
  const { overlapOf } = bySimilarity(skeleton);
  const unposed = withNose([0, 0, 0], { edges: [10, 20, 30, 30] });
  const ofFive = Math.exp(-(5 ** 2) / (2 * 50));
  assertNear([overlapOf(withNose([13, 2, 1]), withNose([10, 6, 1]))], [ofFive]);
  assertNear([overlapOf(withNose([53, 6, 1]), unposed), overlapOf(withNose([-10, 40, 1]), unposed)], [ofFive, 1]);
});

test('points count by objects of their own class that people are shown, and those of a crowd not at all', () => {
  const truth = withNose([10, 6, 1]);
  const rowsOf = (found: FoundBox, ...truths: LabelledBox[]) => {
    const part = newTally();
    countPoints(part, { found: [found], truths }, skeleton);
    return pointTable({ ...part.totals(), count: 1, badSamples: 0 }, skeleton).rows;
  };
  assert.deepEqual(rowsOf({ ...truth, score: shownMin }, truth, { ...truth, isIgnored: true }), [['nose', 1, 1]]);
  assert.deepEqual(rowsOf({ ...truth, score: 1, label: 1 }, truth), [['nose', 1, 0]]);
});
