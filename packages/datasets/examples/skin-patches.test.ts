import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import sharp from 'sharp';
import { bitmapFile } from '../../../test/support/fixtures/bitmap-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { pairsIn, sideBySide, writePairs } from './skin-patches.ts';

test('the skin-patches example dataset takes at most four image patches from each photograph', () => {
  const similar = [0, 1, 2, 3, 4, 10, 11, 12, 13, 14];
  const files = similar.flatMap((pair) => [`patch${pair}a.bmp`, `patch${pair}b.bmp`]);
  assert.deepEqual(pairsIn(files), [0, 1, 10, 11]);
  assert.deepEqual(pairsIn(files.filter((name) => name !== 'patch10b.bmp')), [0, 1, 11]);
  const different = similar.map((pair) => pair + 5).flatMap((pair) => [`patch${pair}b.bmp`, `patch${pair}a.bmp`]);
  assert.deepEqual(pairsIn(different), [5, 6, 15, 16]);
});

test('the skin-patches example joins the two patches of a pair side by side into one image', () => {
  const column = (upper: number, lower: number) => {
    return { width: 1, height: 2, pixels: Uint8Array.from([upper, upper, upper, lower, lower, lower]) };
  };
  const { width, height, pixels } = sideBySide(column(1, 2), column(3, 4));
  assert.deepEqual([width, height], [2, 2]);
  assert.deepEqual([...pixels], [1, 1, 1, 3, 3, 3, 2, 2, 2, 4, 4, 4]);
  const row = { width: 2, height: 1, pixels: Uint8Array.of(1, 1, 1, 2, 2, 2) };
  assert.deepEqual(sideBySide(row, row), { width: 4, height: 1, pixels: Uint8Array.of(...row.pixels, ...row.pixels) });
});

test('the skin-patches example writes a CSV with the path, label and lesion ID of each image pair', async (context) => {
  const folder = await temporaryFolder(context);
  const gray = (level: number) => bitmapFile({ bits: 24, rows: [[level, level, level]] });
  for (const pair of ['Similar/patch1', 'Similar/patch10', 'nonSimilar/patch16'])
    await writeFiles(folder, { [`${pair}a.bmp`]: gray(10), [`${pair}b.bmp`]: gray(200) });
  await writePairs(folder, folder);
  assert.deepEqual((await readFile(path.join(folder, 'pairs.csv'), 'utf8')).split('\n'), [
    'path,label,lesion',
    'pairs/0001.png,similar,lesion-0',
    'pairs/0010.png,similar,lesion-1',
    'pairs/0016.png,different,lesion-1',
    '',
  ]);
  assert.deepEqual(
    [...(await sharp(path.join(folder, 'pairs/0016.png')).raw().toBuffer())],
    [10, 10, 10, 200, 200, 200],
  );
});
