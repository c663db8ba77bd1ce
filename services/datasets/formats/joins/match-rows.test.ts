import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyMedia } from './dataset-files.ts';
import { matchRows, type RowsToMatch } from './match-rows.ts';
import { MediaIndex } from './media-index.ts';

/** Each row is a line of cells that starts with the value to match. A dash stands for a row without a file. */
const cases: readonly (readonly [what: string, files: string, rows: string, expected: string, table?: Partial<RowsToMatch>])[] = [
  ['a name, in any case and folder', 'v/A.MP4 v/b.mp4', 'a.mp4 B', 'v/A.MP4 v/b.mp4'],
  ['a name with a dot', 'v/a.1.mp4 v/a.2.mp4', 'a.2 a.1', 'v/a.2.mp4 v/a.1.mp4'],
  ['no file with another extension', 'v/a.avi v/b.mp4', 'a.mp4 b.mp4', '- v/b.mp4'],
  ['an id with a prefix', 'v_a-b.mp4 v_c.mp4', 'a-b c', 'v_a-b.mp4 v_c.mp4'],
  ['a number with leading zeros', '007.jpg 012.jpg', '7 12', '007.jpg 012.jpg'],
  ['no numbered photo by a number', 'img_1.jpg img_2.jpg', '1 2', '- -'],
  ['each clip of a video by its times', 'a_000000_000010.mp4 a_000010_000020.mp4', 'a,10,20 a,0.0,10.0 a,5,15', 'a_000010_000020.mp4 a_000000_000010.mp4 -', { times: [1, 2] }],
  ['an id that ends with a number', 'a_1_000030.mp4 b_000002.mp4', 'a_1,30 b,2', 'a_1_000030.mp4 b_000002.mp4', { times: [1, 2] }],
  ['no numbered video by a cell that is not a time', 'P01_01.mp4 P01_02.mp4', 'P01,30,40,2', '-', { times: [1, 2] }],
  ['the only clip of a video, without times', 'a_000005_000015.mp4 b_000000_000010.mp4', 'a b', 'a_000005_000015.mp4 b_000000_000010.mp4'],
  ['namesakes by another cell', 'cat/1.jpg dog/1.jpg', '1,dog 1,cat', 'dog/1.jpg cat/1.jpg'],
  ['namesakes by the split of the table', 'test/1.jpg test/2.jpg test/3.jpg train/1.jpg train/2.jpg', '1 2 3', 'train/1.jpg train/2.jpg -', { split: 'train' }],
  ['images, and never their masks', 'images/1.png images/2.png masks/1.png masks/2.png masks/3.png', '1 2 3', 'images/1.png images/2.png -'],
  ['neither of two equally likely files', 'a/1.jpg b/1.jpg', '1', '-'],
  ['no namesake in another class folder', 'x/cats/2.jpg x/dogs/1.jpg', 'cats/1.jpg cats/2.jpg', '- x/cats/2.jpg'],
  ['no file for two different paths', 'x/1.jpg', '/a/1.jpg /b/1.jpg', '- -'],
  ['a folder of frames by the name of its video', 'f/a/ f/b/', 'b.avi a', 'f/b/ f/a/'],
]; // biome-ignore format: a table

for (const [what, files, rows, expected, table] of cases) {
  test(`a row matches ${what}`, () => {
    const cells = rows.split(' ').map((row) => row.split(','));
    const options = { rows: cells, column: 0, times: [], split: undefined, isIgnored: () => false, ...table };
    const matched = matchRows(new MediaIndex(files.split(' '), anyMedia.extensions), options);
    assert.equal(matched.files.map((file) => file ?? '-').join(' '), expected);
  });
}
