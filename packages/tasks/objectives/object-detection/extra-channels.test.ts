// An output that equals its targets must decode to the labeled keypoints and masks, even for a squashed image.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { decodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { type InstanceMask, maskArea, maskFromRleCounts, maskWithinBox } from '@thaw/common/labels/instance-mask.ts';
import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import { transformBoxes } from '@thaw/common/labels/transform-annotations.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { instanceIdMap } from '../instance-segmentation/instance-id-map.ts';
import { instanceSegmentation, maskIouMeasure } from '../instance-segmentation/instance-segmentation.ts';
import { maskChannels } from '../instance-segmentation/mask-targets.ts';
import { keypoints } from '../keypoints/keypoints.ts';
import { keypointChannels } from '../keypoints/targets.ts';
import type { Objective, PredictionContext } from '../objective.ts';
import { type ExtraChannels, matchObjects } from './extra-channels.ts';
import { baseDistance, priorBias } from './fcos.ts';

const grid = { width: 12, height: 8 };
const places = grid.width * grid.height;
const size = { width: 384, height: 128 };
const placement = { width: 192, height: 128, map: { ...identityAffine, xx: 0.5 } };
const names = ['cat', 'dog'];
const skeleton = { names: ['nose', 'tail'], mirrored: [0, 1], sigmas: [0.05, 0.05], links: [] };

function targetOf({ learning }: Objective<Boxes>, more: ExtraChannels, boxes: readonly LabeledBox[]) {
  const network = { outputs: names.length + 4 + more.outputs, grid, skeleton, scale: unscaled };
  const row = new Float32Array(learning.targetSize?.(network as never) ?? 0);
  learning.addTarget?.(row, transformBoxes(boxes, placement), network as never);
  const ofPlace = (place: number): [own: number[], rest: number[]] => [
    [...row.subarray(8 * place, 8 * place + 8)],
    [...row.subarray(8 * places + place * more.targets).subarray(0, more.targets)],
  ];
  return { network, parts: Array.from({ length: places }, (_, place) => ofPlace(place)) };
}

const logit = (is: number): number => priorBias + 20 * (is - 0.5);
const logs = (distances: readonly number[]): number[] => distances.map((one) => Math.log(one / baseDistance));
const inGroups = (numbers: readonly number[], length: number): number[][] =>
  Array.from({ length: numbers.length / length }, (_, i) => numbers.slice(i * length, (i + 1) * length));

interface Told {
  readonly class: string;
  readonly box: readonly [number];
  readonly points: readonly object[];
  readonly area: number;
  readonly segmentation: { readonly size: readonly number[]; readonly counts: string };
}

/** Returns the predictions of a perfect model. `answerOf` gives its outputs for the extra targets. */
function told(
  objective: Objective<Boxes>,
  more: ExtraChannels,
  boxes: readonly LabeledBox[],
  answerOf: (rest: number[]) => number[],
) {
  const { network, parts } = targetOf(objective, more, boxes);
  const outputs = Float32Array.from(
    parts.flatMap(([own, rest]) => [...own.slice(0, 2).map(logit), ...logs(own.slice(2, 6)), ...answerOf(rest)]),
  );
  const seen = { ...network, size, placement } as PredictionContext;
  const { objects } = objective.predictions.format('a', outputs, names, seen).fields as { objects: Told[] };
  return {
    objects: objects.toSorted((a, b) => a.box[0] - b.box[0]),
    found: objective.predictions.found?.(outputs, seen),
  };
}

const posed = (left: number, nose: readonly [number, number, number]): LabeledBox => ({
  label: 1,
  isIgnored: false,
  edges: [left, 10, left + 150, 120],
  pose: { area: 9000, points: [nose, [left + 141, 113, nose[2]]] },
});

test('keypoint decoding recovers the exact keypoints of two nearby objects despite noisy regression outputs', () => {
  const boxes = [posed(20, [31, 17.5, 1]), posed(140, [150, 25, 1])];
  const { objects } = told(keypoints, keypointChannels(skeleton), boxes, (rest) =>
    inGroups(rest, 8).flatMap(([x = 0, y = 0, , isNear = 0, , wayX = 0, wayY = 0]) => [
      x + 0.2,
      y - 0.1,
      logit(isNear),
      wayX,
      wayY,
    ]),
  );
  assert.deepEqual(
    objects.map((one) => [one.class, ...one.points.map(Object.values)]),
    [
      ['dog', ['nose', 31, 17.5, 1], ['tail', 161, 113, 1]],
      ['dog', ['nose', 150, 25, 1], ['tail', 281, 113, 1]],
    ],
  );
});

test('a keypoint that is absent from the heatmap falls back to the directly predicted position, with score 0', () => {
  const { objects } = told(keypoints, keypointChannels(skeleton), [posed(20, [31, 17.5, 1])], (rest) =>
    inGroups(rest, 8).flatMap(([x = 0, y = 0]) => [x, y, logit(0), 0, 0]),
  );
  assert.deepEqual(objects[0]?.points[0], { name: 'nose', x: 31, y: 17.5, score: 0 });
});

test('an object without labeled keypoints does not contribute to the loss', () => {
  const { parts } = targetOf(keypoints, keypointChannels(skeleton), [posed(20, [0, 0, 0])]);
  const [inside, ofPoints] = parts[4 * grid.width + 2] ?? [];
  const [outside, ofOthers] = parts[4 * grid.width + 9] ?? [];
  assert.deepEqual([inside?.[7], ofPoints?.[4]], [0, 0]);
  assert.deepEqual([outside?.[7], ofOthers?.[4]], [1, 0.5]);
});

function ellipse(label: number, edges: LabeledBox['edges'], behind?: LabeledBox): LabeledBox {
  const [left, top, right, bottom] = edges;
  const [across, down] = [(right - left) / 2, (bottom - top) / 2];
  const covers = (x: number, y: number): boolean =>
    Math.hypot((x + 0.5 - left - across) / across, (y + 0.5 - top - down) / down) < 1 &&
    x < (behind?.edges[0] ?? right);
  return { label, isIgnored: false, edges, instanceMask: maskWithinBox(edges, size.height, covers) };
}

test('instance segmentation gives touching objects separate masks', () => {
  const front = { label: 1, isIgnored: false, edges: [160, 8, 300, 120] } as const;
  const block = { ...front, instanceMask: maskWithinBox(front.edges, size.height, () => true) };
  const boxes = [ellipse(0, [20, 12, 200, 110], block), block];
  const { objects, found } = told(instanceSegmentation, maskChannels, boxes, (rest) =>
    inGroups(rest, 7).flatMap(([share = 0, , ...distances]) => [8 * (share - 0.5), ...logs(distances.slice(0, 4))]),
  );
  assert.deepEqual(
    objects.map((one) => one.class),
    ['cat', 'dog'],
  );
  for (const [i, { segmentation, area }] of objects.entries()) {
    const instanceMask: InstanceMask = maskFromRleCounts(decodeCocoRle(segmentation.counts), size.height);
    const overlap = maskIouMeasure.similarityOf({ ...front, instanceMask }, boxes[i] as LabeledBox);
    assert.ok(overlap > 0.95, `object ${i}: overlap ${overlap}`);
    assert.deepEqual([segmentation.size, area], [[size.height, size.width], maskArea(instanceMask)]);
  }
  const { classes } = instanceIdMap(found as Boxes);
  assert.deepEqual([5, 100, 250].map((x) => classes[60 * size.width + x]).sort(), [0, 1, 2]);
});

test('grid cells inside a COCO crowd region have zero weight in the instance mask loss', () => {
  const { parts } = targetOf(instanceSegmentation, maskChannels, [
    { ...ellipse(0, [20, 12, 200, 110]), isIgnored: true },
  ]);
  const weightsAt = (place: number) => new Set(inGroups(parts[place]?.[1] ?? [], 7).map(([, counts]) => counts));
  assert.deepEqual(weightsAt(4 * grid.width + 3), new Set([0]));
  assert.deepEqual(weightsAt(4 * grid.width + 10), new Set([Math.fround(1 / (16 * places))]));
});

test('detections are matched to ground-truth objects separately for each class', () => {
  const at = (label: number, isIgnored = false): LabeledBox => ({ label, isIgnored, edges: [0, 0, 1, 1] });
  const measure = {
    detectionsMax: 9,
    truthOf: ({ isIgnored }: LabeledBox) => ({ isIgnored }),
    similarityOf: () => 0.5,
  };
  const found = [{ ...at(3), score: 0.9 }, { ...at(0), score: 0.8 }]; // biome-ignore format: a table
  assert.deepEqual(matchObjects(found, [at(0), at(1), at(1), at(1, true)], measure), [
    { found: [{ score: 0.8, right: 1, ignored: 0 }], objects: 1 },
    { found: [], objects: 2 },
    { found: [], objects: 0 },
    { found: [{ score: 0.9, right: 0, ignored: 0 }], objects: 0 },
  ]);
});
