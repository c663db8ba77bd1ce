import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabeledBox } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import type { PredictionContext } from '../objective.ts';
import { addBoxTargets, boxIou, decodeObjects } from './fcos.ts';
import type { Box } from './match-boxes.ts';
import { objectDetection } from './object-detection.ts';

const grid = { height: 4, width: 4 };
const near = Math.log(1 / 4); // a distance of one cell

const rounded = (value: number): number => Number(value.toFixed(3));

/** A two-class output that predicts only these objects. */
function answerWith(...told: readonly (readonly [place: number, label: number, logit: number, ...far: number[]])[]) {
  const answer = new Float32Array(16 * 6).fill(-30);
  for (const [place, label, logit, ...far] of told) {
    answer[6 * place + label] = logit;
    answer.set(far.length > 0 ? far : [near, near, near, near], 6 * place + 2);
  }
  return answer;
}

test("FCOS decoding turns a grid cell's output into a normalized box, and suppresses duplicate boxes", () => {
  const beside = answerWith([5, 1, 4], [6, 0, 3]);
  assert.deepEqual(
    decodeObjects(beside, grid).map(({ label, score, box }) => [label, ...[score, ...box].map(rounded)]),
    [
      [1, 0.5, 0.125, 0.125, 0.5, 0.5],
      [0, 0.269, 0.375, 0.125, 0.5, 0.5],
    ],
  );
  // The same box from the cell below: the top edge is two cells away, and the bottom edge zero.
  const twice = (label: number) => answerWith([5, 1, 4], [9, label, 3, near, Math.log(2 / 4), near, -30]);
  const count = (...lossPositions: Parameters<typeof decodeObjects>) => decodeObjects(...lossPositions).length;
  assert.deepEqual([count(twice(1), grid), count(twice(0), grid), count(twice(0), grid, true)], [1, 2, 1]);
  const [cut] = decodeObjects(answerWith([0, 0, 9, 0, 0, near, near]), grid);
  assert.deepEqual(cut?.box.map(rounded), [0, 0, 0.375, 0.375]);
  // Scores below 0.02 are dropped.
  assert.equal(count(answerWith([0, 0, 0], [15, 0, 0.2]), grid), 1);
});

test('detection predictions list the boxes above the confidence threshold, in original image pixels', () => {
  const map = { xx: 0.5, xy: 0, yx: 0, yy: 1, left: 0, top: 0 };
  const seen = { grid, placement: { width: 4, height: 4, map }, size: { width: 8, height: 4 } } as never;
  const answer = (outputs: Float32Array, more: object = {}) =>
    objectDetection.predictions.format('a', outputs, ['cat', 'dog'], { ...(seen as object), ...more } as never);
  const outputs = answerWith([5, 1, 4], [6, 0, 3]);
  assert.deepEqual(answer(outputs).fields, { objects: [{ class: 'dog', score: 0.5, box: [1, 0.5, 4, 2] }] });
  assert.deepEqual(answer(outputs, { scoreMin: 0.2 }).shown, [
    ['dog', '0.50'],
    ['cat', '0.27'],
  ]);
});

test("grid cells near an object's center are trained to predict that object's class and box", () => {
  const target = (...told: readonly (readonly [label: number, edges: readonly number[], isIgnored?: boolean])[]) => {
    const row = new Float32Array(16 * 8);
    const all = told.map(([label, edges, isIgnored = false]) => ({ label, edges, isIgnored }));
    addBoxTargets(row, { kind: 'boxes', width: 8, height: 8, boxes: all } as never, grid);
    return (place: number) => [...row.subarray(8 * place, 8 * (place + 1))];
  };
  const one = target([1, [0, 0, 4, 4]]);
  // There are four positive cells, each with a weight of 1/4.
  assert.deepEqual(
    [one(0), one(5)],
    [
      [0, 1, 0.5, 0.5, 1.5, 1.5, 0.25, 0.25],
      [0, 1, 1.5, 1.5, 0.5, 0.5, 0.25, 0.25],
    ],
  );
  assert.deepEqual(one(2), [0, 0, 1, 1, 1, 1, 0, 0.25]);
  // The smaller of two objects wins, and an object smaller than a cell is assigned to that cell.
  const two = target([0, [6, 6, 6.5, 6.5]], [1, [0, 0, 8, 8]]);
  assert.deepEqual(
    [two(15).slice(0, 2), two(10).slice(0, 2)],
    [
      [1, 0],
      [0, 1],
    ],
  );
  const crowd = target([0, [0, 0, 8, 4], true]);
  assert.deepEqual([crowd(3).at(-1), crowd(8).at(-1)], [0, 1]);
});

/**
 * Returns the target of a 7 x 5 grid of one-pixel cells, and a text map of it: a class, . for background, - for
 * ignored.
 */
function targetOf(...all: readonly LabeledBox[]) {
  const row = new Float32Array(35 * 8);
  const told = addBoxTargets(row, { kind: 'boxes', width: 7, height: 5, boxes: all }, { width: 7, height: 5 });
  const signs = Array.from({ length: 35 }, (_, place) => told.get(place)?.label ?? (row[8 * place + 7] ? '.' : '-'));
  return { row, lines: signs.join('').match(/.{7}/g)?.join(' ') };
}
const aBox = (label: number, ...edges: [number, number, number, number]) => ({ label, edges, isIgnored: false });
const aCrowd = (...edges: [number, number, number, number]) => ({ ...aBox(0, ...edges), isIgnored: true });

// biome-ignore format: a table
const tellers: readonly (readonly [what: string, boxes: LabeledBox[], lines: string])[] = [
  ['within 1.5 cells of its center', [aBox(0, 0, 0, 6, 6)], '....... .0000.. .0000.. .0000.. .0000..'],
  ['whose centers are inside its box', [aBox(0, 1.5, 0.5, 4.5, 3.5)], '....... ..00... ..00... ....... .......'],
  ['that it covers only partly, including their centers', [aBox(0, 1.4, 0.4, 2.6, 1.6)], '.00.... .00.... ....... ....... .......'],
  ['inside the image only', [aBox(0, -2, -2, 2, 2), aBox(1, 5, 3, 9, 7)], '00..... 00..... ....... .....11 .....11'],
  ['that no smaller object claims', [aBox(1, 2, 2, 5, 5), aBox(0, 0, 0, 4, 4)], '0000... 0000... 00111.. 00111.. ..111..'],
  ['that contain it, however small it is', [aBox(0, 4.6, 2.6, 4.9, 2.9), aBox(1, 7, 5, 7, 5)], '....... ....... ....0.. ....... ......1'],
  ['inside a crowd too, whose other cells are ignored', [aCrowd(0.6, 0, 7, 2), aBox(1, 2, 1, 3, 2), aCrowd(0, 4, 0.2, 4.2)], '.------ .-1---- ....... ....... .......'],
];

for (const [what, all, lines] of tellers) {
  test(`FCOS assigns an object to the grid cells ${what}`, () => assert.equal(targetOf(...all).lines, lines));
}

test('an object smaller than a grid cell still gets box distance targets greater than zero', () => {
  const { row } = targetOf(aBox(0, 4.6, 2.6, 4.9, 2.8));
  assertNear(row.subarray(8 * 18, 8 * 19), [1, 0, 0.05, 0.05, 0.4, 0.3, 1, 1]);
});

test('box IoU is symmetric, and 0 for disjoint boxes', () => {
  const small: Box = [1, 2, 4, 6];
  const large: Box = [2, 4, 5, 7];
  assert.deepEqual([boxIou(small, large), boxIou(large, small), boxIou(small, [6, 9, 1, 1])], [12 / 47, 12 / 47, 0]);
});

test('NMS suppresses boxes above IoU 0.4, and keeps at most 100 per image', () => {
  const neighbours = (width: number) => {
    const side = Math.log(width / 2 / 4);
    return decodeObjects(answerWith([5, 0, 4, side, near, side, near], [6, 0, 3, side, near, side, near]), grid).length;
  };
  // They overlap by 1.3 of 3.3, and by 1.4 of 3.4.
  assert.deepEqual([neighbours(2.3), neighbours(2.4)], [2, 1]);
  const crowded = Float32Array.from(
    Array.from({ length: 101 }, (_, place) => [4 + place / 100, -3, -3, -3, -3]).flat(),
  );
  const found = decodeObjects(crowded, { height: 1, width: 101 });
  assert.deepEqual([found.length, found[0]?.cell, found.at(-1)?.cell], [100, 100, 1]);
});

/** A 20 x 10 image inside a square input, padded on all sides. */
const padded: PredictionContext = {
  outputs: 6,
  scale: unscaled,
  grid,
  size: { width: 20, height: 10 },
  placement: { width: 8, height: 8, map: { xx: 0.25, xy: 0, yx: 0, yy: 0.25, left: 1.5, top: 2.75 } },
};

test('a box that extends beyond the image is clipped', () => {
  assert.deepEqual(
    objectDetection.predictions.found?.(answerWith([5, 1, 4, 0, 0, 0, 0]), { ...padded, scoreMin: 0.5 }),
    {
      kind: 'boxes',
      width: 20,
      height: 10,
      boxes: [{ label: 1, score: 0.5, edges: [0, 0, 20, 10], isIgnored: false }],
    },
  );
});

test('a suggested box annotation is most uncertain when its score equals the confidence threshold', () => {
  const dog = { name: 'dog', score: 0.5, edges: [0, 0, 20, 10] };
  for (const [scoreMin, doubt, shown] of [
    [undefined, 0.5 / 0.6, [dog]],
    [0.5, 1, [dog]],
    [0.8, 0.5 / 0.8, []],
  ] as const) {
    const found = objectDetection.predictions.suggest?.(answerWith([5, 1, 4, 0, 0, 0, 0]), ['cat', 'dog'], {
      ...padded,
      scoreMin,
    });
    assertNear([found?.doubt], [doubt]);
    assert.deepEqual(found?.label, { kind: 'boxes', width: 20, height: 10, boxes: shown });
  }
});
