import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import type { Keypoint, LabeledBox } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { newTally } from '../../evaluation/totals.ts';
import { defaultConfidenceThreshold, type PredictedBox } from '../object-detection/predictions.ts';
import { outputOfScore, outputsOfDistances } from '../testing/cell-outputs.ts';
import { decodeKeypoints } from './decode-keypoints.ts';
import { countKeypoints, keypointTable, oksMeasure } from './oks.ts';
import { addKeypointTargets } from './targets.ts';

const skeleton = { names: ['nose'], mirrored: [0], sigmas: [0.5], links: [] };

function withNose(nose: Keypoint, more: Partial<LabeledBox> = {}): LabeledBox {
  return { label: 0, isIgnored: false, edges: [0, 0, 32, 12], pose: { area: 50, points: [nose] }, ...more };
}

/** Indices in a keypoint's targets: regression weight, heatmap weight, x offset and offset weight. */
const [guessWeight, nearWeight, wayAcross, wayWeight] = [2, 4, 5, 7];

/** Returns one target channel, for a 3 x 4 grid with cells of 8 x 4 pixels. */
function targetsAt(number: number, ...boxes: LabeledBox[]): number[] {
  const row = new Float32Array(12 * (7 + 8));
  addKeypointTargets(row, { kind: 'boxes', width: 32, height: 12, boxes }, { height: 3, width: 4 }, skeleton);
  return [...row.subarray(12 * 7)].filter((_, i) => i % 8 === number);
}

test('grid cells inside a COCO crowd region have zero weight in the keypoint heatmap loss', () => {
  const crowd = withNose([12, 6, 1], { isIgnored: true, edges: [8, 4, 24, 8] });
  assert.deepEqual(targetsAt(nearWeight, crowd), [...[1, 1, 1, 1], ...[1, 0, 0, 1], ...[1, 1, 1, 1]]);
});

test('grid cells near a labeled keypoint count in the heatmap loss even inside a COCO crowd region', () => {
  const weights = targetsAt(nearWeight, withNose([0, 0, 0], { isIgnored: true }), withNose([12, 6, 1]));
  // Five cells are near the nose.
  assertNear(weights, [...[0.2, 0.2, 0.2, 0], ...[0.2, 0.2, 0.2, 0], ...[0.2, 0.2, 0.2, 0]]);
});

test('a grid cell between two keypoints is trained to predict the offset to the nearer one', () => {
  const two = [withNose([12, 6, 1]), withNose([22, 6, 1])];
  for (const boxes of [two, two.toReversed()]) {
    assertNear(targetsAt(wayAcross, ...boxes).slice(4, 8), [1, 0, 0.25, -0.75]);
  }
  const weights = targetsAt(wayWeight, withNose([31, 6, 1]));
  assertNear(weights, [...[0, 0, 0, 0.25], ...[0, 0, 0.25, 0.25], ...[0, 0, 0, 0.25]]);
});

test("a decoded keypoint is the score-weighted mean of the nearby grid cells' predictions", () => {
  const place = (ofObject: number, vote: number, way = 0): number[] => [
    ...[outputOfScore(ofObject), ...outputsOfDistances(2, 0.5, 2, 0.5)],
    ...[0, 0, outputOfScore(vote), way, 0],
  ];
  // The votes are at 1.5, 2 and 3.5 cells, and the estimate is 1.5.
  const outputs = Float32Array.from([place(0, 0), place(0.5, 0.8), place(0, 0.4, -0.5), place(0, 0.9)].flat());
  const size = { width: 64, height: 16 };
  const network = { outputs: 10, grid: { height: 1, width: 4 }, scale, skeleton };
  const found = (scoreMin: number) =>
    decodeKeypoints(outputs, { ...network, size, placement: { ...size, map: identityAffine } }, scoreMin);
  assertNear(found(0.5)[0]?.pose?.points[0] ?? [], [(16 * (0.64 * 1.5 + 0.16 * 2)) / 0.8, 8, 0.8]);
  assert.deepEqual(found(0.51), []);
});

test('keypoint similarity (OKS) decreases with the distance from the ground truth', () => {
  const { similarityOf: overlapOf } = oksMeasure(skeleton);
  const unposed = withNose([0, 0, 0], { edges: [10, 20, 30, 30] });
  const ofFive = Math.exp(-(5 ** 2) / (2 * 50));
  assertNear([overlapOf(withNose([13, 2, 1]), withNose([10, 6, 1]))], [ofFive]);
  assertNear([overlapOf(withNose([53, 6, 1]), unposed), overlapOf(withNose([-10, 40, 1]), unposed)], [ofFive, 1]);
});

test('per-keypoint similarity (OKS) ignores COCO crowd regions and detections of another class', () => {
  const truth = withNose([10, 6, 1]);
  const rowsOf = (found: PredictedBox, ...truths: LabeledBox[]) => {
    const part = newTally();
    countKeypoints(part, { found: [found], truths }, skeleton);
    return keypointTable({ ...part.totals(), count: 1, badSamples: 0 }, skeleton).rows;
  };
  assert.deepEqual(rowsOf({ ...truth, score: defaultConfidenceThreshold }, truth, { ...truth, isIgnored: true }), [
    ['nose', 1, 1],
  ]);
  assert.deepEqual(rowsOf({ ...truth, score: 1, label: 1 }, truth), [['nose', 1, 0]]);
  assert.deepEqual(rowsOf({ ...truth, score: 1 }, truth, { ...truth, label: 1 }), [['nose', 2, 0.5]]);
});

test('keypoint decoding prefers a nearby heatmap peak to a slightly stronger distant one', () => {
  const [grid, size] = [
    { width: 10, height: 5 },
    { width: 20, height: 15 },
  ];
  const seen = { outputs: 10, grid, scale, skeleton, size, placement: { ...size, map: identityAffine } };
  const poseWith = (score: number) => {
    const outputs = new Float32Array(50 * 10).fill(-30);
    outputs.set(
      [outputOfScore(0.9), ...outputsOfDistances(1.5, 0.5, 7.5, 3.5), 0, 0, outputOfScore(score), 0, 0],
      12 * 10,
    );
    outputs.set([outputOfScore(0.9), 0, 0], 24 * 10 + 7);
    const { points = [], area = 0 } = decodeKeypoints(outputs, seen, 0.5)[0]?.pose ?? {};
    return [...points.flat(), area];
  };
  // The object covers 9 x 4 cells. A vote two across and one down has the weight 0.9 · exp(-5 / (2 · 1.5²)) = 0.296.
  assertNear(poseWith(0.29), [9, 7.5, 0.9, 18 * 12]);
  assertNear(poseWith(0.3), [5, 4.5, 0.3, 18 * 12]);
});

test("the weight of a keypoint's regression loss is spread evenly over its object's grid cells", () => {
  // A 2 x 2 object has four positive cells, and regression is in units of four cells.
  const weights = targetsAt(guessWeight, withNose([12, 6, 1], { edges: [8, 4, 24, 12] }));
  assertNear(weights, [...[0, 0, 0, 0], ...[0, 0.5, 0.5, 0], ...[0, 0.5, 0.5, 0]]);
});

test("grid cells are trained to predict a keypoint's offset only within a radius of 1.5 cells", () => {
  const weights = targetsAt(wayWeight, withNose([9.6, 6, 1]));
  assertNear(
    weights.map((weight) => 7 * weight),
    [...[1, 1, 0, 0], ...[1, 1, 1, 0], ...[1, 1, 0, 0]],
  );
});

test('OKS matching ignores crowds and objects without labeled keypoints', () => {
  const objects = [withNose([1, 1, 1]), withNose([0, 0, 0]), withNose([1, 1, 1], { isIgnored: true })];
  assert.deepEqual(objects.map(oksMeasure(skeleton).truthOf), [
    { isIgnored: false, isNotCrowd: true },
    { isIgnored: true, isNotCrowd: true },
    { isIgnored: true, isNotCrowd: false },
  ]);
});
