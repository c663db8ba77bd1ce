import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyMedia } from './dataset-files.ts';
import { matchRows, type RowsToMatch } from './match-rows.ts';
import { MediaIndex } from './media-index.ts';

/** Each row is a line of cells that starts with the value to match. A dash stands for a row without a file. */
const cases: readonly (readonly [what: string, files: string, rows: string, expected: string, table?: Partial<RowsToMatch>])[] = [
  ['a name matches in any letter case and folder', 'v/A.MP4 v/b.mp4', 'a.mp4 B', 'v/A.MP4 v/b.mp4'],
  ['a name may contain a dot', 'v/a.1.mp4 v/a.2.mp4', 'a.2 a.1', 'v/a.2.mp4 v/a.1.mp4'],
  ['a file with another extension does not match', 'v/a.avi v/b.mp4', 'a.mp4 b.mp4', '- v/b.mp4'],
  ['an id matches a file name with a prefix', 'v_a-b.mp4 v_c.mp4', 'a-b c', 'v_a-b.mp4 v_c.mp4'],
  ['a number matches a zero-padded name', '007.jpg 012.jpg', '7 12', '007.jpg 012.jpg'],
  ['a bare number does not match img_1.jpg', 'img_1.jpg img_2.jpg', '1 2', '- -'],
  ['clips of one video match by their times', 'a_000000_000010.mp4 a_000010_000020.mp4', 'a,10,20 a,0.0,10.0 a,5,15', 'a_000010_000020.mp4 a_000000_000010.mp4 -', { times: [1, 2] }],
  ['an id may end with a number', 'a_1_000030.mp4 b_000002.mp4', 'a_1,30 b,2', 'a_1_000030.mp4 b_000002.mp4', { times: [1, 2] }],
  ['a video number does not match a non-time cell', 'P01_01.mp4 P01_02.mp4', 'P01,30,40,2', '-', { times: [1, 2] }],
  ['the only clip of a video matches without times', 'a_000005_000015.mp4 b_000000_000010.mp4', 'a b', 'a_000005_000015.mp4 b_000000_000010.mp4'],
  ['another cell resolves duplicate file names', 'cat/1.jpg dog/1.jpg', '1,dog 1,cat', 'dog/1.jpg cat/1.jpg'],
  ['the split of the table resolves duplicate file names', 'test/1.jpg test/2.jpg test/3.jpg train/1.jpg train/2.jpg', '1 2 3', 'train/1.jpg train/2.jpg -', { split: 'train' }],
  ['images match, and their masks do not', 'images/1.png images/2.png masks/1.png masks/2.png masks/3.png', '1 2 3', 'images/1.png images/2.png -'],
  ['an ambiguous name matches no file', 'a/1.jpg b/1.jpg', '1', '-'],
  ['a file in another class folder does not match', 'x/cats/2.jpg x/dogs/1.jpg', 'cats/1.jpg cats/2.jpg', '- x/cats/2.jpg'],
  ['a file claimed by two paths matches neither', 'x/1.jpg', '/a/1.jpg /b/1.jpg', '- -'],
  ['a video name matches its folder of frames', 'f/a/ f/b/', 'b.avi a', 'f/b/ f/a/'],
]; // biome-ignore format: a table

for (const [what, files, rows, expected, table] of cases) {
  test(`table rows are matched to files: ${what}`, () => {
    const cells = rows.split(' ').map((row) => row.split(','));
    const options = { rows: cells, column: 0, times: [], split: undefined, isIgnored: () => false, ...table };
    const matched = matchRows(new MediaIndex(files.split(' '), anyMedia.extensions), options);
    assert.equal(matched.files.map((file) => file ?? '-').join(' '), expected);
  });
}
