import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { type BitmapKind, bitmapFile } from '../../../../../test/support/fixtures/bitmap-file.ts';
import { isBitmap, readBitmap } from './bitmap.ts';

const [red, blue] = [
  [0, 0, 255],
  [255, 0, 0],
] as const;
const palette = [...blue, 0, ...red, 0];
const redOverBlue: readonly (readonly [what: string, kind: BitmapKind])[] = [
  ['24 bits', { bits: 24, rows: [blue, red] }],
  ['24 bits and negative height', { bits: 24, height: -2, rows: [red, blue] }],
  ['32 bits and an unused fourth byte', { bits: 32, rows: [blue, red] }],
  ['1 bit', { bits: 1, between: palette, rows: [[0], [0x80]] }],
  ['4 bits', { bits: 4, between: palette, rows: [[0], [0x10]] }],
  ['8 bits', { bits: 8, between: palette, rows: [[0], [1]] }],
  ['RLE8 compression', { bits: 8, compression: 1, between: palette, rows: [[1, 0, 0, 0], [1, 1, 0, 1]] }], // biome-ignore format: one case
  ['16 bits', { bits: 16, rows: [[0x1f], [0, 0x7c]] }],
  [
    '16 bits and channel masks',
    { bits: 16, compression: 3, between: [0, 0xf8, 0, 0, 0xe0, 7, 0, 0, 0x1f, 0, 0, 0], rows: [[0x1f], [0, 0xf8]] },
  ],
];
for (const [what, kind] of redOverBlue) {
  test(`a BMP with ${what} decodes to top-down RGB`, () => {
    const { width, height, pixels } = readBitmap(bitmapFile(kind));
    assert.deepEqual([width, height, ...pixels], [1, 2, 255, 0, 0, 0, 0, 255]);
  });
}

const plain: BitmapKind = { bits: 24, rows: [blue, red] };
const refused: readonly [what: string, file: Buffer, reason: RegExp][] = [
  ['a truncated file', bitmapFile(plain).subarray(0, -2), /too short.* 1x2/],
  ['a truncated header', bitmapFile(plain).subarray(0, 20), /truncated/],
  ['a truncated info header', bitmapFile(plain).subarray(0, 53), /truncated/],
  ['an OS/2 header', bitmapFile(plain).fill(12, 14, 15), /header of 12 bytes/],
  ['a width of zero', bitmapFile({ ...plain, width: 0 }), /0x2/],
  ['channel masks in a 24-bit image', bitmapFile({ ...plain, compression: 3 }), /compression 3 at 24 bits/],
  ['an embedded JPEG', bitmapFile({ ...plain, bits: 32, compression: 4 }), /compression 4/],
  ['an invalid bit depth', bitmapFile({ ...plain, bits: 7 }), /7 bits/],
  ['a pixel count above the limit', bitmapFile({ ...plain, height: 2 ** 31 - 1 }), /2147483647.* 100 megapixels/],
];
for (const [what, file, message] of refused) {
  test(`the BMP decoder rejects ${what}`, () => {
    assert.throws(
      () => readBitmap(file),
      (thrown) => thrown instanceof BadSample && message.test(thrown.message),
    );
  });
}

test('the BMP decoder ignores the empty bit masks in the long header of an uncompressed file', () => {
  const file = bitmapFile({ bits: 32, between: Array(84).fill(0), rows: [blue, red] }).fill(124, 14, 15);
  assert.deepEqual([...readBitmap(file).pixels], [255, 0, 0, 0, 0, 255]);
  assert.equal(file[14], 124);
});

test('the BMP decoder reads 4-bit, 24-bit and 32-bit images', () => {
  const masks = [0, 0, 0, 0xff, 0, 0, 0xff, 0, 0, 0xff, 0, 0];
  for (const kind of [
    { bits: 4, between: [3, 2, 1, 0, 6, 5, 4, 0], rows: [[0x01]] },
    { bits: 24, rows: [[3, 2, 1, 6, 5, 4]] },
    { bits: 32, compression: 3, between: masks, rows: [[9, 3, 2, 1, 9, 6, 5, 4]] },
  ]) {
    assert.deepEqual([...readBitmap(bitmapFile({ ...kind, width: 2 })).pixels], [1, 2, 3, 4, 5, 6], `${kind.bits}`);
  }
});

test('the BMP decoder reads pixel rows that span several 32-bit words', () => {
  const redsOf = (kind: BitmapKind) =>
    readBitmap(bitmapFile(kind))
      .pixels.filter((_, i) => i % 3 === 0)
      .join(' ');
  const between = [0, 1, 2].flatMap((level) => [0, 0, level, 0]);
  const bytes = [[0, 0, 0, 1, 2], [2, 1, 0, 0, 1]]; // biome-ignore format: two rows
  assert.equal(redsOf({ bits: 8, width: 5, between, rows: bytes }), '2 1 0 0 1 0 0 0 1 2');
  assert.equal(redsOf({ bits: 4, width: 9, between, rows: [[0x01, 0x20, 0x11, 0x02, 0x10]] }), '0 1 2 0 1 1 0 2 1');
  // The five bits of red are 31, 0 and 16 above, and 0, 1 and 31 below.
  const words = [[0, 0, 0, 0x04, 0, 0x7c], [0, 0x7c, 0, 0, 0, 0x40]]; // biome-ignore format: two rows
  assert.equal(redsOf({ bits: 16, width: 3, rows: words }), '255 0 132 0 8 255');
});

test('the BMP decoder extracts color channels using the bit masks in the header', () => {
  const [redMask, greenMask, blueMask] = [[0, 0x0f, 0, 0], [0, 0, 0, 0], [0x03, 0, 0, 0]]; // biome-ignore format: a table
  const file = bitmapFile({
    bits: 16,
    compression: 6,
    between: [...redMask, ...greenMask, ...blueMask, 0, 0, 0, 0],
    rows: [[0xfe, 0x05]],
  });
  assert.deepEqual([...readBitmap(file).pixels], [85, 0, 170]);
});

test('a file is detected as a BMP only if it starts with "BM"', () => {
  assert.deepEqual(
    ['BM', 'BA', 'MM', ''].map((text) => isBitmap(Buffer.from(text))),
    [true, false, false, false],
  );
});
