import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { cocoPerson } from '../formats/annotations/keypoints/coco-person.ts';
import { drawDoll } from './doll.ts';

function dollOf(number: number) {
  const { width, pixels, points = [] } = drawDoll(keyedStream(1, 'example', 'doll', number));
  const at = (name: string) => {
    const [x, y] = points[cocoPerson.names.indexOf(name)] ?? assert.fail(`found no ${name}`);
    return { x, y };
  };
  const pixelAt = (x: number, y: number): number[] => {
    const start = 4 * (Math.floor(y) * width + Math.floor(x));
    return [...pixels.subarray(start, start + 4)];
  };
  return { pixels, points, at, pixelAt };
}

const dolls = Array.from({ length: 6 }, (_, number) => dollOf(number));

test('a doll stands upright and faces the viewer, so that its left side is on the right', () => {
  for (const { at } of dolls) {
    for (const part of ['eye', 'ear', 'shoulder', 'elbow', 'hip', 'knee'])
      assert.ok(at(`left_${part}`).x > at(`right_${part}`).x, part);
    assert.ok(at('left_eye').y + at('right_eye').y < 2 * at('nose').y);
    for (const side of ['left', 'right']) {
      const heights = [at('nose'), ...['shoulder', 'hip', 'knee', 'ankle'].map((part) => at(`${side}_${part}`))].map(
        ({ y }) => y,
      );
      assert.deepEqual(
        heights,
        heights.toSorted((a, b) => a - b),
      );
    }
  }
});

test('limbs are as long as those of a body in every pose', () => {
  const lengths = [
    ['left_shoulder', 'right_shoulder', 45.5, 45.6],
    ['left_hip', 'right_hip', 25.9, 26.1],
    ['left_ear', 'right_ear', 37.9, 38.1],
    ['left_shoulder', 'left_elbow', 34, 40],
    ['right_elbow', 'right_wrist', 30, 36],
    ['right_hip', 'right_knee', 46, 52],
    ['left_knee', 'left_ankle', 42, 48],
  ] as const;
  for (const { at } of dolls) {
    for (const [from, to, least, most] of lengths) {
      const length = Math.hypot(at(from).x - at(to).x, at(from).y - at(to).y);
      assert.ok(length >= least && length <= most, `${length} from ${from} to ${to}`);
    }
  }
});

test('a doll is painted at its keypoints and along its limbs, and its hand has the color of skin', () => {
  for (const { points, at, pixelAt } of dolls) {
    assert.deepEqual(
      points.map(([x, y, confidence]) => [pixelAt(x, y)[3], confidence]),
      Array(17).fill([255, 1]),
    );
    for (const [from, to] of [
      [at('left_hip'), at('left_knee')],
      [at('left_elbow'), at('left_wrist')],
    ] as const)
      assert.equal(pixelAt((from.x + to.x) / 2, (from.y + to.y) / 2)[3], 255);
    const { x, y } = at('right_wrist');
    const hand = pixelAt(x, y);
    const [red = 0, green = 0, blue = 0] = hand;
    assert.ok(Math.abs(green - (red * 205) / 255) <= 1 && Math.abs(blue - (red * 165) / 255) <= 1, `${hand}`);
    assert.deepEqual([pixelAt(x - 5, y), pixelAt(x + 5, y), pixelAt(x, y - 5), pixelAt(x, y + 5)], Array(4).fill(hand));
  }
});

test('a soft dark line is around a doll, and most of its image is transparent', () => {
  for (const { pixels } of dolls) {
    const soft = new Set<string>();
    let painted = 0;
    for (let at = 0; at < pixels.length; at += 4) {
      if (pixels[at + 3] === 0) continue;
      painted += 1;
      if (pixels[at + 3] !== 255) soft.add(pixels.subarray(at, at + 3).join());
    }
    assert.deepEqual([...soft], ['30,25,25']);
    assert.ok(painted > 0.1 * 256 ** 2 && painted < 0.2 * 256 ** 2, `${painted} pixels`);
  }
});

test('the same stream draws the same doll', () => {
  assert.deepEqual(dollOf(0).pixels, dolls[0]?.pixels);
  assert.notDeepEqual(dolls[1]?.points, dolls[0]?.points);
});
