import assert from 'node:assert/strict';
import { test } from 'node:test';
import { downloadScratchBytes } from './download-budget.ts';

const mebibyte = 2 ** 20;

for (const [what, files, bytes, expected] of [
  ['a small dataset, in whole disk blocks', 10, 100, 10 * 4096],
  ['a fixed window plus four files, for a dataset of many clips', 1000, 3 * mebibyte, (512 + 4 * 3) * mebibyte],
  ['a fixed window plus four files, for a dataset of long videos', 50, 3000 * mebibyte, (512 + 4 * 3000) * mebibyte],
  ['one copy of a video for all its clips', 1, 3000 * mebibyte, 3000 * mebibyte],
] as const) {
  test(`the download scratch space is sized for ${what}`, () => {
    const paths = Array.from({ length: 1000 }, (_, row) => String(row % files));
    const train = { ids: paths, paths, labels: [], byteLengths: paths.map(() => bytes), timeRanges: [] };
    assert.equal(downloadScratchBytes({ sets: { train, validation: train, test: train } }), expected);
  });
}
