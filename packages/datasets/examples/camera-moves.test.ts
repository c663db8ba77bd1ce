import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cameraMove } from './camera-move.ts';
import { clipOptions } from './camera-moves.ts';

const scene = { name: 'cat', file: 'cat.mkv', width: 480, height: 360, length: 18, isStill: false };

function optionOf(name: string, changes: Partial<typeof scene>, number = 0): string {
  const options = clipOptions({ ...scene, ...changes }, 'pan-left', { number, file: 'clip.mp4' });
  return options[options.indexOf(name) + 1] ?? '';
}

test('an example clip starts at a random frame, early enough to fit in its source video', () => {
  const firstFrames = (length: number) =>
    new Set(Array.from({ length: 30 }, (_, number) => Math.round(15 * Number(optionOf('-ss', { length }, number)))));
  assert.deepEqual(
    [firstFrames(18), firstFrames(16), firstFrames(9)],
    [new Set([0, 1, 2]), new Set([0]), new Set([0])],
  );
  assert.deepEqual([optionOf('-frames:v', {}), optionOf('-i', {})], ['16', 'cat.mkv']);
});

test('the simulated camera move is applied before the frames are resized', () => {
  const moved = `${cameraMove(scene, 'pan-left', { frames: 16, number: 2 })},scale=112:112:`;
  assert.ok(optionOf('-vf', {}, 2).startsWith(moved));
  assert.ok(optionOf('-vf', { isStill: true }, 2).startsWith(`loop=loop=15:size=1,${moved}`));
});
