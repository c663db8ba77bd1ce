import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '../../labels/affine.ts';
import { clipModality } from '../clips/clips.ts';
import { pixelPresets } from '../images/settings.ts';
import { videoModality } from './videos.ts';

const ofClips = {
  height: 6,
  width: 8,
  resize: 'squash',
  ...pixelPresets.unit,
  frames: 4,
  framesPerSecond: 2.5,
} as const;
const settings = { ...ofClips, windows: 5 };

test('a job may split a long video into 2 to 1024 windows', () => {
  const isTaken = (windows: number): boolean => videoModality.fields.input.safeParse({ windows }).success;
  assert.deepEqual([1, 2, 2.5, 1024, 1025].filter(isTaken), [2, 1024]);
});

test('saved long-video settings must state how many windows a video is split into', () => {
  assert.deepEqual(videoModality.stored.parse(settings), settings);
  assert.equal(videoModality.stored.safeParse(ofClips).success, false);
});

test('pixel normalization is described with the same text for long videos and short clips', () => {
  assert.equal(videoModality.describe(pixelPresets.unit), clipModality.describe(pixelPresets.unit));
});

test('flipping a video horizontally does not change the times of the labeled actions', () => {
  const placing = videoModality.coordinateTransformer?.({ settings, augment: [{ kind: 'flip', axis: 'horizontal' }] });
  assert.deepEqual(placing?.({ width: 90, height: 1 }, null), { width: 90, height: 1, map: identityAffine });
});
