import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clips } from '../clips/clips.ts';
import { pixelPresets } from '../images/settings.ts';
import { unmovedPlaces } from '../placement.ts';
import { videos } from './videos.ts';

const ofClips = {
  height: 6,
  width: 8,
  resize: 'squash',
  ...pixelPresets.unit,
  frames: 4,
  framesPerSecond: 2.5,
} as const;
const settings = { ...ofClips, windows: 5 };

test('a job may ask for 2 to 1024 windows', () => {
  const isTaken = (windows: number): boolean => videos.fields.input.safeParse({ windows }).success;
  assert.deepEqual([1, 2, 2.5, 1024, 1025].filter(isTaken), [2, 1024]);
});

test('stored settings for long videos require the window count, unlike those for clips', () => {
  assert.deepEqual(videos.stored.parse(settings), settings);
  assert.equal(videos.stored.safeParse(ofClips).success, false);
});

test("a source's declared preprocessing is described without windows", () => {
  assert.equal(videos.describe(pixelPresets.unit), clips.describe(pixelPresets.unit));
});

test('flipping a video does not move its action segments', () => {
  const placing = videos.placing?.({ settings, augment: [{ kind: 'flip', axis: 'horizontal' }] });
  assert.deepEqual(placing?.({ width: 90, height: 1 }, null), { width: 90, height: 1, map: unmovedPlaces });
});
