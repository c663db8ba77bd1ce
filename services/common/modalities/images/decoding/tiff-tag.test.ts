import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tiffTag } from './tiff-tag.ts';

const compression = 259;
/** A header, and a directory of one entry: the compression, as one short number, is 7. */
const file = Buffer.from('49492a00 08000000 0100 0301 0300 01000000 07000000'.replaceAll(' ', ''), 'hex');

test('a TIFF that is truncated at any byte has no tag', () => {
  assert.equal(tiffTag(file, compression), 7);
  for (let length = 0; length < file.length; length++) {
    assert.equal(tiffTag(file.subarray(0, length), compression), undefined, `${length} bytes`);
  }
});

test('a BigTIFF, whose directory has another form, has no tag', () => {
  assert.equal(tiffTag(Buffer.from(file).fill(43, 2, 3), compression), undefined);
});
