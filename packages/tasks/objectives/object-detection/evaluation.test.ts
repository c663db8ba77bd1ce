// Evaluates boxes, action segments, keypoints and instance masks against directly derived metrics.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { maskWithinBox } from '@thaw/common/labels/instance-mask.ts';
import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { actionDetection } from '../action-detection/action-detection.ts';
import { instanceSegmentation } from '../instance-segmentation/instance-segmentation.ts';
import { keypoints } from '../keypoints/keypoints.ts';
import { decodeRetainedAnnotations } from '../retained-annotations.ts';
import { outputOfScore, outputsOfDistances } from '../testing/cell-outputs.ts';
import { evaluated } from '../testing/evaluated.ts';
import { objectDetection } from './object-detection.ts';

const ownPlace = outputsOfDistances(0.5, 0.5, 0.5, 0.5);

function shownOf({ sums }: ReturnType<typeof evaluated>): readonly LabeledBox[] {
  const shown = decodeRetainedAnnotations(sums.kept.mistakes?.samples[0]?.about ?? {});
  return shown?.kind === 'boxes' ? shown.boxes : [];
}

/** An image with a 2 x 4 grid. Two cats, a dog and a crowd of dogs each fill one cell. */
function pets(isTest = true) {
  const at = (place: number, label: number, isIgnored = false): LabeledBox => {
    const [left, top] = [20 * (place % 4), 10 * Math.floor(place / 4)];
    return { label, isIgnored, edges: [left, top, left + 20, top + 10] };
  };
  const label: Boxes = { kind: 'boxes', width: 80, height: 20, boxes: [at(0, 0), at(2, 0), at(5, 1), at(7, 1, true)] };
  const cats = [0.85, 0.75, 0.65, 0, 0, 0, 0, 0];
  const dogs = [0, 0, 0, 0, 0, 0.25, 0, 0.95];
  const outputs = cats.flatMap((cat, place) => [outputOfScore(cat), outputOfScore(dogs[place] as number), ...ownPlace]);
  const empty = { label: { ...label, boxes: [] }, outputs: Array<number>(48).fill(-30), loss: 1 };
  const network = { outputs: 6, grid: { height: 2, width: 4 }, scale, isTest };
  return evaluated(objectDetection, network, [empty, { label, outputs, loss: 2 }]);
}

test('average precision uses 101-point interpolation and ignores detections in crowd regions', () => {
  const { metrics, problem, details } = pets();
  // A wrong cat comes between the two right ones.
  const ofCats = (51 + (50 * 2) / 3) / 101;
  assertNear([metrics.map, metrics.map50, metrics.loss, metrics.count], [(ofCats + 1) / 2, (ofCats + 1) / 2, 1.5, 2]);
  assert.equal(problem, null);
  assert.deepEqual(details(['cat', 'dog']).tables?.[0]?.rows, [
    ['cat', 2, 0.835, 0.835, 0.667, 1],
    ['dog', 1, 1, 1, '–', 0],
  ]);
});

test('the report lists precision and recall per confidence threshold', () => {
  const { rows = [] } = pets().details(['cat', 'dog']).tables?.[1] ?? {};
  assert.deepEqual(
    [1, 2, 6, 7, 8].map((row) => rows[row]),
    [
      ['from 0.2', 0.75, 1],
      ['from 0.3', 0.667, 0.667],
      ['from 0.7', 0.5, 0.333],
      ['from 0.8', 1, 0.333],
      ['from 0.9', '–', 0],
    ],
  );
});

test('the report shows a test image with missed objects among the worst mistakes, with its boxes', () => {
  const found = pets();
  assert.match(
    found
      .details(['cat', 'dog'])
      .worstMistakes.map(({ id, prediction }) => `${id}: ${prediction}`)
      .join('\n'),
    /^b: 2 objects missed.*$/,
  );
  assertNear(
    shownOf(found).flatMap(({ label, edges }) => [label, ...edges]),
    [...[1, 60, 10, 80, 20], ...[0, 0, 0, 20, 10], ...[0, 20, 0, 40, 10], ...[0, 40, 0, 60, 10]],
  );
  assert.deepEqual(pets(false).sums.kept, {});
  assert.ok(shownOf(found).every(({ isIgnored }) => !isIgnored));
});

test('temporal mAP averages over the IoU thresholds 0.3 to 0.7', () => {
  // The fourth of eight time steps predicts seconds 20 to 60.
  const outputs = [0, 0, 0, 0.9, 0, 0, 0, 0].flatMap((score) => [
    outputOfScore(score),
    ...outputsOfDistances(1.5, 2.5),
  ]);
  for (const [overlap, momentMap, map50, mistakes] of [
    [0.275, 0, 0, 1],
    [0.475, 0.4, 0, 1],
    [0.525, 0.6, 1, 0],
    [0.725, 1, 1, 0],
  ] as const) {
    const action = { label: 0, isIgnored: false, edges: [20, 0, 20 + 40 * overlap, 1] } as const;
    const label: Boxes = { kind: 'boxes', width: 80, height: 1, boxes: [action] };
    const network = { outputs: 3, grid: { height: 1, width: 8 }, scale };
    const { metrics, details } = evaluated(actionDetection, network, [{ label, outputs }]);
    assertNear(
      [metrics.momentMap, metrics.map50, details(['run']).worstMistakes?.length],
      [momentMap, map50, mistakes],
    );
  }
});

/** A 64 x 16 image, squashed into a 1 x 2 grid. */
const twoPlaces = { grid: { height: 1, width: 2 }, scale };
function squashed(...truths: LabeledBox[]): Boxes {
  const row = { width: 32, height: 16 };
  const placement = { ...row, map: { ...identityAffine, xx: 0.5 } };
  return { kind: 'boxes', ...row, boxes: [], original: { width: 64, height: 16, placement, boxes: truths } };
}

const names = ['nose', 'tail', 'ear'];
const skeleton = { names, mirrored: [0, 1, 2], sigmas: [0.01, 0.05, 0.01], links: [] };
const posed = (left: number, sureness = 1): LabeledBox => ({
  label: 0,
  isIgnored: false,
  edges: [left, 0, left + 32, 16],
  pose: { area: 200, points: [[left + 16, 8, sureness], [left + 18, 8, sureness], [0, 0, 0]] }, // biome-ignore format: a table
});

/** Each cell regresses all keypoints of its object to its own center. */
function judgedPoints(scores: readonly number[], ...truths: LabeledBox[]) {
  const outputs = scores.flatMap((score) => [
    outputOfScore(score),
    ...ownPlace,
    ...names.flatMap(() => [0, 0, -30, 0, 0]),
  ]);
  return evaluated(keypoints, { ...twoPlaces, outputs: 20, skeleton }, [{ label: squashed(...truths), outputs }]);
}

test('keypoints are evaluated by OKS in original image coordinates', () => {
  // The tail is two pixels off: exp(-2² / (2 · 200 · 0.1²)) = 0.368. With the nose that is 0.684, four of ten levels.
  const { metrics, details } = judgedPoints([0.8, 0], posed(0));
  assertNear([metrics.keypointMap50, metrics.keypointMap], [1, 0.4]);
  assert.deepEqual(details(['cat']).tables?.at(-1)?.rows, [
    ['nose', 1, 1],
    ['tail', 1, 0.368],
    ['ear', 0, '–'],
  ]);
});

test('per-keypoint OKS uses the best detection above the confidence threshold, and is 0 if there is none', () => {
  const noseOf = (...scores: number[]) => judgedPoints(scores, posed(0)).details(['cat']).tables?.at(-1)?.rows[0];
  assert.deepEqual(noseOf(0.5, 0.9), ['nose', 1, 1]);
  assert.deepEqual(noseOf(0.3, 0), ['nose', 1, 0]);
});

test('keypoint mAP does not penalize detecting an object that has no labeled keypoints', () => {
  assertNear([judgedPoints([0.5, 0.9], posed(0), posed(32, 0)).metrics.keypointMap50], [1]);
  assertNear([judgedPoints([0.5, 0.9], posed(0)).metrics.keypointMap50], [0.5]);
  const shown = shownOf(judgedPoints([0.3, 0.9], posed(0)));
  assertNear(
    shown.flatMap(({ edges }) => edges),
    [16, 0, 32, 16],
  );
});

test('instance masks are evaluated by mask IoU', () => {
  // All mask cells of the first grid cell belong to an object that fills it.
  const cells = (inside: number): number[] =>
    Array.from({ length: 16 }, (_, cell) => {
      const [x, y] = [((cell % 4) + 0.5) / 4, (Math.floor(cell / 4) + 0.5) / 4];
      return [inside, ...outputsOfDistances(x, y, 1 - x, 1 - y)];
    }).flat();
  const outputs = [outputOfScore(0.9), ...ownPlace, ...cells(8), outputOfScore(0), ...ownPlace, ...cells(-8)];
  const edges = [0, 0, 32, 16] as const;
  const truth = { label: 0, isIgnored: false, edges, instanceMask: maskWithinBox(edges, 16, (_x, y) => y < 10) };
  const { metrics, problem } = evaluated(instanceSegmentation, { ...twoPlaces, outputs: 85 }, [
    { label: squashed(truth), outputs },
  ]);
  // Ten rows of sixteen are enough at 0.5, 0.55 and 0.6.
  assertNear([metrics.maskMap50, metrics.maskMap], [1, 0.3]);
  assert.equal(problem, null);
});

test('a class without ground-truth objects is excluded from mAP', () => {
  const label: Boxes = {
    kind: 'boxes',
    width: 20,
    height: 10,
    boxes: [{ label: 1, isIgnored: false, edges: [0, 0, 20, 10] }],
  };
  const network = { outputs: 6, grid: { height: 1, width: 1 }, scale };
  const { metrics, details, sums } = evaluated(objectDetection, network, [
    { label, outputs: [outputOfScore(0), outputOfScore(0.401), ...ownPlace] },
  ]);
  const { worstMistakes, tables: [table] = [] } = details(['cat', 'dog']);
  assertNear([metrics.map, metrics.map50, worstMistakes?.length], [1, 1, 0]);
  const example = decodeRetainedAnnotations(sums.kept.correct?.samples[0]?.about ?? {}) as Boxes;
  assertNear([example.boxes[0]?.score], [0.401]);
  const { title, ...content } = table ?? assert.fail('no table');
  assert.match(title, / 0\.4$/);
  assert.deepEqual(content, {
    columns: ['class', 'objects', 'AP50', 'AP', 'precision', 'recall'],
    rows: [
      ['cat', 0, '–', '–', '–', '–'],
      ['dog', 1, 1, 1, 1, 1],
    ],
  });
});
