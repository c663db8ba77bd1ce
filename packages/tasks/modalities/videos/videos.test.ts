import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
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

test('the number of windows that a long video is split into must be an integer from 2 to 1024', () => {
  const isTaken = (windows: number): boolean => videoModality.fields.input.safeParse({ windows }).success;
  assert.deepEqual([1, 2, 2.5, 1024, 1025].filter(isTaken), [2, 1024]);
});

test('saved settings for long videos are rejected if they lack the number of windows per video', () => {
  assert.deepEqual(videoModality.stored.parse(settings), settings);
  assert.equal(videoModality.stored.safeParse(ofClips).success, false);
});

test('long videos and short clips share the same human-readable description of pixel normalization', () => {
  assert.equal(videoModality.describe(pixelPresets.unit), clipModality.describe(pixelPresets.unit));
});

test('flipping a video horizontally does not change the times of the labeled actions', () => {
  const placing = videoModality.coordinateTransformer?.({ settings, augment: [{ kind: 'flip', axis: 'horizontal' }] });
  assert.deepEqual(placing?.({ width: 90, height: 1 }, null), { width: 90, height: 1, map: identityAffine });
});
