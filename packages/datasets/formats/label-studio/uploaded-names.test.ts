import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchRows } from '../joins/match-rows.ts';
import { MediaIndex } from '../joins/media-index.ts';
import { FileFinder } from '../shared/find-file.ts';

const files = ['Camera 3.mp4', "Tom's café (1) #2.mp4", 'a b.mp4', 'a (b).mp4', 'x y.mp4', 'x_y.mp4'];

for (const [listed, expected] of [
  ['/data/upload/3/0a1b2c3d-Camera_3.mp4', files[0]],
  ['0a1b2c3d-Toms_caf%C3%A9_1_2.mp4', files[1]],
  ['/data/upload/Camera_3_x7GhQ2a.mp4', files[0]],
  ['/data/local-files/?d=Camera%203.mp4', files[0]],
  ['/data/upload/3/0a1b2c3d-x_y.mp4', 'x_y.mp4'],
  ['/data/upload/3/0a1b2c3d-a_b.mp4', undefined],
  ['/data/upload/3/0a1b2c3d-Camera_3_trimmed.mp4', undefined],
  ['Camera_3.mp4', undefined],
] as const) {
  test(`the Label Studio path ${listed} matches ${expected ?? 'no file'}`, () => {
    const table = { rows: [[listed]], column: 0, times: [], split: undefined, isIgnored: () => false };
    assert.deepEqual(matchRows(new MediaIndex(files, new Set(['.mp4'])), table).files, [expected]);
    const finder = new FileFinder({ folders: [], others: files.map((file) => `/set/${file}`) });
    assert.equal(finder.find(listed), expected ? `/set/${expected}` : null);
  });
}
