import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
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

test('the synthetic person of the keypoint example stands upright and faces the viewer', () => {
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

test('the image of a synthetic person is opaque at every keypoint and along the limbs', () => {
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
  }
});

test('the synthetic person images and keypoints match pinned checksums', () => {
  const coordinates = dolls.flatMap(({ points }) => points.flat()).map((value) => value.toFixed(3));
  assert.deepEqual(
    [digestOf(Buffer.concat(dolls.map(({ pixels }) => pixels))), digestOf(coordinates.join())],
    [
      'sha256:3f697f62096f434230772cce5212fac1893a7ab2fb723d2ebf7907e4c6cd781d',
      'sha256:ad4b9e6b32a91533ca98e9e3541409598756a76e823fa24314c53fce134e67ce',
    ],
  );
});
