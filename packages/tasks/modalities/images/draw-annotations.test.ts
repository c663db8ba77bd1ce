import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Annotations } from '@thaw/common/labels/annotations.ts';
import { maskWithinBox } from '@thaw/common/labels/instance-mask.ts';
import { ignoreIndex, type LabeledBox } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import sharp from 'sharp';
import type { Overlay } from '../modality.ts';
import { colorOf, drawAnnotations } from './draw-annotations.ts';

const [black, white] = ['#000000', '#ffffff'];
/** In an image of this size lines are four pixels wide. */
const size = { width: 1000, height: 60 };

/** Draws on a black image and returns its pixel colors. */
async function drawn(marked: Overlay, { width, height } = size) {
  const image = await sharp({ create: { width, height, channels: 3, background: black } })
    .png()
    .toBuffer();
  const pixels = await sharp(await drawAnnotations(image, [marked], []))
    .removeAlpha()
    .raw()
    .toBuffer();
  assert.equal(pixels.length, width * height * 3);
  return (x: number, y: number): string => `#${pixels.toString('hex', 3 * (y * width + x), 3 * (y * width + x + 1))}`;
}

const levelsOf = (colour: string): number[] => [...Buffer.from(colour.slice(1), 'hex')];
/** A mask lets 45 % of the image through. */
const assertTinted = (found: string, label: number): void =>
  assertNear(
    levelsOf(found),
    levelsOf(colorOf(label)).map((level) => 0.55 * level),
    0.1,
  );

const box: LabeledBox = { label: 3, edges: [20, 10, 100, 50], isIgnored: false };
const ofBoxes = (...boxes: LabeledBox[]): Annotations => ({ kind: 'boxes', ...size, boxes });

test('the colors of consecutive classes are 137.5 degrees apart in hue', () => {
  // These are hsl(0, 100 %, 55 %), hsl(137.5, …) and hsl(275, …), but for the rounding of 25.5.
  assertNear(
    [0, 1, 2].flatMap((label) => levelsOf(colorOf(label))),
    [255, 26, 26, 26, 255, 92, 159, 26, 255],
    0.04,
  );
});

test('a box is drawn as an unfilled outline in the color of its class', async () => {
  const at = await drawn({ regions: ofBoxes(box) });
  assert.deepEqual([at(20, 30), at(99, 30), at(60, 10), at(60, 49)], Array(4).fill(colorOf(3)));
  assert.deepEqual([at(17, 30), at(22, 30), at(102, 30), at(60, 52)], Array(4).fill(black));
});

test('a ground-truth box is white and dashed', async () => {
  const at = await drawn({ regions: ofBoxes(box), isTruth: true });
  assert.deepEqual([at(31, 10), at(32, 10), at(43, 10), at(44, 10)], [white, black, black, white]);
  assert.deepEqual([at(26, 7), at(26, 8), at(26, 11), at(26, 12)], [black, white, white, black]);
});

test('the class name drawn on a box is truncated to 40 characters', async () => {
  const blank = sharp({ create: { width: 500, height: 24, channels: 3, background: black } });
  const image = await blank.png().toBuffer();
  const named = (name: string) => drawAnnotations(image, [{ regions: ofBoxes(box) }], ['', '', '', name]);
  await assert.doesNotReject(named('<b> & "c\u0000'));
  const forty = 'i'.repeat(40);
  assert.equal(Buffer.compare(await named(forty), await named(`${forty}WW`)), 0);
});

test('high-confidence keypoints are drawn in different colors for the left and right side', async () => {
  const points = [[200, 30, 1], [300, 30, 0.2], [400, 30, 1], [500, 30, 0.19]] as const; // biome-ignore format: a table
  const skeleton = { names: [], sigmas: [], mirrored: [0, 2, 1, 3], links: [[0, 1], [2, 3], [3, 2]] as const }; // biome-ignore format: a table
  const regions = ofBoxes({ ...box, pose: { area: 1, points } });
  const at = await drawn({ regions, skeleton });
  assert.deepEqual(
    points.map(([x, y]) => at(x, y)),
    [white, '#ff8c00', '#00bfff', black],
  );
  assert.deepEqual([at(250, 30), at(350, 30), at(450, 30)], ['#7cfc00', black, black]);
  // A dot is colored up to five pixels from its point, and a line is four pixels wide.
  assert.deepEqual([at(396, 30), at(403, 30), at(400, 26), at(400, 33)], Array(4).fill('#00bfff'));
  assert.deepEqual(
    [at(394, 30), at(405, 30), at(400, 24), at(400, 35), at(250, 27), at(250, 32)],
    Array(6).fill(black),
  );
  const truth = await drawn({ regions, skeleton, isTruth: true });
  assert.deepEqual([truth(250, 30), truth(400, 30)], [white, black]);
});

test('instance masks of one class have different colors', async () => {
  const outlined = (edges: LabeledBox['edges']) => ({
    ...box,
    edges,
    instanceMask: maskWithinBox(edges, 60, () => true),
  });
  const at = await drawn({ regions: ofBoxes(outlined([20, 10, 100, 50]), outlined([200, 10, 300, 50])) });
  assertTinted(at(60, 30), 1);
  assertTinted(at(250, 30), 2);
  assert.deepEqual([at(200, 30), at(150, 30)], [colorOf(2), black]);
});

test('a predicted mask is drawn as a tint, and a ground-truth mask as contours', async () => {
  const small = { width: 12, height: 4 };
  const classes = Uint8Array.of(0, 2, 2, ignoreIndex, 0, 2);
  const regions = { kind: 'mask', ...small, mask: { kind: 'mask', width: 3, height: 2, classes } } as const;
  const at = await drawn({ regions }, small);
  for (const found of [at(4, 0), at(11, 1), at(8, 3)]) assertTinted(found, 2);
  assert.deepEqual([at(3, 0), at(0, 3), at(7, 2)], [black, black, black]);
  const truth = await drawn({ regions, isTruth: true }, small);
  const places = [1, 3].flatMap((y) => [2, 6, 10].map((x) => truth(x, y)));
  assert.deepEqual(places, [white, white, black, white, white, black]);
});
