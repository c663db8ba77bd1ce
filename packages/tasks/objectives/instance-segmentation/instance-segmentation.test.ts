import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { type InstanceMask, isInMask, maskWithinBox } from '@thaw/common/labels/instance-mask.ts';
import type { LabeledBox } from '@thaw/common/labels/label.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { splitOutput } from '../object-detection/extra-channels.ts';
import { boxIou, distanceOf } from '../object-detection/fcos.ts';
import type { Box } from '../object-detection/match-boxes.ts';
import { outputOfScore, outputsOfDistances } from '../testing/cell-outputs.ts';
import { decodeInstanceMasks } from './decode-masks.ts';
import { instanceId, instanceIdMap } from './instance-id-map.ts';
import { instanceSegmentation, maskIouMeasure } from './instance-segmentation.ts';
import { addMaskTargets, cellAt, maskChannels } from './mask-targets.ts';

/** An object that fills its box, in an image of 8 x 8. */
function block(edges: LabeledBox['edges'], isIgnored = false): LabeledBox {
  return { label: 0, isIgnored, edges, instanceMask: maskWithinBox(edges, 8, () => true) };
}

test('mask IoU with a COCO crowd region is the fraction of the detected mask that lies inside the region', () => {
  const overlap = (found: LabeledBox['edges'], isCrowd: boolean) =>
    maskIouMeasure.similarityOf(block(found), block([0, 0, 4, 4], isCrowd));
  assert.deepEqual([overlap([3, 0, 5, 2], false), overlap([3, 0, 5, 2], true)], [2 / 18, 2 / 4]);
  assert.equal(overlap([1, 1, 1, 1], true), 0, 'an object without pixels lies in nothing');
});

test('a mask grid cell is assigned to the object that covers most of it, or to the smaller on a tie', () => {
  const boxes = [block([2, 2, 4, 4]), block([0, 0, 4, 4]), block([3, 0, 6, 2])];
  const target = new Float32Array(16 * 7);
  addMaskTargets(target, { kind: 'boxes', width: 8, height: 8, boxes }, { height: 1, width: 1 });
  const at = (cell: number) => target.subarray(7 * cell, 7 * cell + 7);
  assertNear(at(1), [1, 1 / 16, 3 / 8, 1 / 8, 1 / 8, 3 / 8, 1 / 4 / 3]);
  assertNear(at(5), [1, 1 / 16, 1 / 8, 1 / 8, 1 / 8, 1 / 8, 1 / 3]);
});

test('where masks overlap, the instance ID map shows the object that is listed first', () => {
  const boxes = [
    block([1, 0, 3, 1]),
    { label: 0, isIgnored: false, edges: [0, 0, 4, 8] } as const,
    block([2, 0, 4, 2]),
  ];
  const { classes } = instanceIdMap({ width: 4, height: 8, boxes });
  assert.deepEqual([...classes.subarray(0, 12)], [0, 1, 1, 3, 0, 0, 3, 3, 0, 0, 0, 0]);
  assert.deepEqual([253, 254].map(instanceId), [254, 1]);
});

/** A full-height object in a 1 x 2 grid, with its left and right edges in grid units. */
type Upright = readonly [score: number, left: number, right: number];

/** The output of a 1 x 2 grid. `ownerAt` maps a mask cell's center, in grid units, to its object. */
function answerOf(objects: readonly Upright[], ownerAt: (x: number, y: number) => Upright | undefined): Float32Array {
  const edgesFrom = (x: number, y: number, [, left, right]: Upright) =>
    outputsOfDistances(x - left, y, right - x, 1 - y);
  const places = objects.map((object, place) => {
    const cells = Array.from({ length: 16 }, (_, cell) => {
      const [x, y] = [place + ((cell % 4) + 0.5) / 4, (Math.floor(cell / 4) + 0.5) / 4];
      const owner = ownerAt(x, y);
      return owner ? [8, ...edgesFrom(x, y, owner)] : [-8, 0, 0, 0, 0];
    });
    return [outputOfScore(object[0]), ...edgesFrom(place + 0.5, 0.5, object), ...cells.flat()];
  });
  return Float32Array.from(places.flat());
}

const row = { width: 32, height: 16 };
const network = { outputs: 85, grid: { height: 1, width: 2 }, scale };

test('a predicted mask is mapped back to original image coordinates after stretching and cropping', () => {
  const object: Upright = [0.5, 1, 2];
  const outputs = answerOf([[0, 0, 1], object], (x, y) => (x > 1 && y < 0.5 ? object : undefined));
  const placement = { ...row, map: { ...identityAffine, xx: 0.5, yy: 2, left: -4, top: -2 } };
  const found = (scoreMin: number) =>
    decodeInstanceMasks(outputs, { ...network, placement, size: { width: 80, height: 12 } }, scoreMin).map(
      ({ edges }) => edges,
    );
  assert.deepEqual(found(0.5), [[(16 + 4) * 2, 2 / 2, (32 + 4) * 2, (8 + 2) / 2]]);
  assert.deepEqual(found(0.51), []);
});

test('a low-confidence detection does not take pixels away from the mask of a confident one', () => {
  const edgesAt = (score: number) => {
    const [wide, narrow]: [Upright, Upright] = [[0.9, 0, 2], [score, 1.25, 2]]; // biome-ignore format: a table
    const outputs = answerOf([wide, narrow], (x) => (x > 1.25 ? narrow : wide));
    const seen = { ...network, size: row, placement: { ...row, map: identityAffine } };
    return decodeInstanceMasks(outputs, seen, 0).map(({ edges }) => edges);
  };
  assert.deepEqual(edgesAt(0.5), [[0, 0, 20, 16], [20, 0, 32, 16]]); // biome-ignore format: a table
  assert.deepEqual(edgesAt(0.3)[0], [0, 0, 32, 16]);
});

test('the mask loss ignores a COCO crowd region, except where it overlaps a labeled object', () => {
  const target = new Float32Array(7 + 16 * 7);
  const boxes = [block([0, 0, 8, 2], true), block([2, 0, 4, 2])];
  instanceSegmentation.learning.addTarget?.(
    target,
    { kind: 'boxes', width: 8, height: 8, boxes },
    { share: 1, scale, grid: { height: 1, width: 1 } },
  );
  assertNear(target.subarray(0, 7), [1, 0.25, 0.5, 0.05, 0.05, 1, 1]);
  assertNear(
    [0, 1, 2, 3, 4].map((cell) => target[7 + 7 * cell + 1]),
    [0, 1 / 16, 0, 0, 1 / 16],
  );
});

const fourByThree = { width: 4, height: 3 };

/** The model card's rule: whether a normalized point belongs to the object with this box. */
function belongs(cells: Float32Array, box: Box, others: readonly Box[]): (x: number, y: number) => boolean {
  const within = (value: number, most: number): number => Math.min(most, Math.max(0, value));
  const field = Array.from({ length: 16 * 12 }, (_, cell) => {
    const [column, line] = [cell % 16, Math.floor(cell / 16)];
    const [logit = 0, ...far] = cells.subarray(5 * cellAt(column, line, fourByThree)).subarray(0, 5);
    const [toLeft = 0, toTop = 0, toRight = 0, toBottom = 0] = far.map((one) => 4 * distanceOf(one));
    const [left, top] = [within(column + 0.5 - toLeft, 16) / 16, within(line + 0.5 - toTop, 12) / 12];
    const told: Box = [
      left,
      top,
      within(column + 0.5 + toRight, 16) / 16 - left,
      within(line + 0.5 + toBottom, 12) / 12 - top,
    ];
    const lead = boxIou(told, box) - Math.max(0.2, ...others.map((other) => boxIou(told, other)));
    return logit > 0 ? Math.min(logit, 16 * lead) : logit;
  });
  const near = (share: number, count: number, at: number) =>
    Math.max(0, 1 - Math.abs(within(share * count - 0.5, count - 1) - at));
  const [left, top, width, height] = box;
  return (x, y) =>
    Math.abs((x - left) / width - 0.5) < 0.65 &&
    Math.abs((y - top) / height - 0.5) < 0.65 &&
    field.reduce((sum, value, cell) => sum + value * near(x, 16, cell % 16) * near(y, 12, Math.floor(cell / 16)), 0) >
      0;
}

test("masks decoded from random outputs match the model card's decoding rule pixel by pixel", () => {
  const stream = keyedStream(1, 'probe', 'outlines');
  const outputs = Float32Array.from({ length: 12 * 85 }, (_, i) => {
    if (i % 85 === 0) return outputOfScore([1, 7, 9].includes(i / 85) ? 0.9 : 0);
    return i % 5 === 0 ? 3 * stream.uniform() - 0.7 : stream.uniform() - 2;
  });
  const size = { width: 28, height: 39 };
  const found = decodeInstanceMasks(
    outputs,
    { ...network, grid: fourByThree, size, placement: { ...size, map: identityAffine } },
    0,
  );
  const { objects, rest } = splitOutput(outputs, fourByThree, maskChannels);
  const drawn = (has: (x: number, y: number) => boolean): string[] =>
    Array.from({ length: size.height }, (_, y) =>
      Array.from({ length: size.width }, (_, x) => (has(x, y) ? '#' : '.')).join(''),
    );
  const boxes = objects.map(({ box }) => box);
  const expected = boxes.map((box, i) => {
    const has = belongs(rest, box, boxes.toSpliced(i, 1));
    return drawn((x, y) => has((x + 0.5) / size.width, (y + 0.5) / size.height));
  });
  assert.deepEqual(
    found.map(({ instanceMask }) => drawn((x, y) => isInMask(instanceMask as InstanceMask, x, y))),
    expected,
  );
  assert.equal(expected.filter((lines) => lines.join().includes('####')).length, 3);
});
