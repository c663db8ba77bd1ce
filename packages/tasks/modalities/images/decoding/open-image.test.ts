import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import sharp from 'sharp';
import { bitmapFile } from '../../../../../test/support/fixtures/bitmap-file.ts';
import { augmentedImage } from '../augmentation/augment.ts';
import { imageWarnings } from '../image-warnings.ts';
import { decodeImage } from './decode-image.ts';
import { requireRange } from './image-range.ts';
import { openImage, tiffTag } from './open-image.ts';

const side = 16;
/** An image whose values rise from 0 on the left to 1 on the right. */
const ramp = Array.from({ length: side * side }, (_, i) => (i % side) / (side - 1));

interface Tiff {
  readonly values: Uint8Array | Uint16Array | Float32Array;
  readonly channels?: number;
  /** 1: gray, 2: rgb, 6: YCbCr. */
  readonly colours?: number;
  readonly compression?: number;
}

/** A TIFF file with its directory first and the pixels in one strip. */
function tiff({ values, channels = 1, colours = 1, compression = 1 }: Tiff): Buffer {
  const bits = values.BYTES_PER_ELEMENT * 8;
  const data = Buffer.from(values.buffer);
  const [start, bitsAt] = [256, 200];
  const sampleFormat = values instanceof Float32Array ? 3 : 1;
  const tags: readonly (readonly [tag: number, type: 3 | 4, count: number, value: number])[] = [
    [256, 3, 1, side],
    [257, 3, 1, side],
    [258, 3, channels, channels === 1 ? bits : bitsAt],
    [259, 3, 1, compression],
    [262, 3, 1, colours],
    [273, 4, 1, start],
    [277, 3, 1, channels],
    [278, 3, 1, side],
    [279, 4, 1, data.length],
    [339, 3, 1, sampleFormat],
  ];
  const file = Buffer.alloc(start + data.length);
  file.write('II*');
  file.writeUInt32LE(8, 4);
  file.writeUInt16LE(tags.length, 8);
  for (const [i, [tag, type, count, value]] of tags.entries()) {
    file.writeUInt16LE(tag, 10 + i * 12);
    file.writeUInt16LE(type, 12 + i * 12);
    file.writeUInt32LE(count, 14 + i * 12);
    file.writeUInt32LE(value, 18 + i * 12);
  }
  for (let c = 0; c < channels; c++) file.writeUInt16LE(bits, bitsAt + 2 * c);
  file.set(data, start);
  return file;
}

async function levelsOf(bytes: Uint8Array): Promise<Uint8Array> {
  const image = await openImage(bytes);
  return image.raw({ depth: 'uchar' }).toBuffer();
}

const grey = Uint8Array.from(ramp, (share) => share * 255);
const readable: readonly (readonly [what: string, bytes: Buffer])[] = [
  ['8 bits', tiff({ values: grey })],
  ['16 bits', tiff({ values: Uint16Array.from(ramp, (share) => share * 65_535) })],
  ['floating point up to 255', tiff({ values: Float32Array.from(ramp, (share) => share * 255) })],
];
for (const [what, bytes] of readable) {
  test(`the image decoder reads a TIFF with ${what}`, async () => {
    await requireRange(bytes);
    const levels = await levelsOf(bytes);
    assert.deepEqual([levels[0], levels.at(-1)], [0, 255]);
  });
}

const refused: readonly (readonly [what: string, bytes: Buffer, reason: RegExp])[] = [
  ['compression LZMA', tiff({ values: grey, compression: 34_925 }), /LZMA/],
  ['compression ZSTD', tiff({ values: grey, compression: 50_000 }), /ZSTD/],
  ['half of its pixel data missing', tiff({ values: grey }).subarray(0, 384), /Read error/],
  ['floating point up to 1', tiff({ values: Float32Array.from(ramp) }), /from 0 to 1, .*white is 255.*black/],
  [
    'floating point up to 65535',
    tiff({ values: Float32Array.from(ramp, (share) => share * 65_535) }),
    /white is 255: .*clipped/,
  ],
  [
    'YCbCr colors but no JPEG compression',
    tiff({ values: Uint8Array.from(ramp.flatMap((share) => [share * 255, 128, 128])), channels: 3, colours: 6 }),
    /YCbCr/,
  ],
];
for (const [what, bytes, reason] of refused) {
  test(`the image decoder rejects a TIFF with ${what}`, async () => {
    await assert.rejects(levelsOf(bytes), reason);
  });
}

test('a 16-bit image that uses only 12 bits is rejected as too dark, but an all-black image is accepted', async () => {
  const twelve = tiff({ values: Uint16Array.from(ramp, (share) => share * 4095) });
  await assert.rejects(requireRange(twelve), (thrown) => thrown instanceof BadSample && /to 4095/.test(thrown.message));
  await requireRange(tiff({ values: new Uint16Array(side * side) }));
  const opaque = Uint16Array.from(ramp.flatMap((share) => [...Array(3).fill(share * 4095), 65_535]));
  const rgba = sharp(opaque, { raw: { width: side, height: side, channels: 4 } }).toColourspace('rgb16');
  await assert.rejects(requireRange(await rgba.png().toBuffer()), /to 4095, .*white is 65535: .*black/);
});

test('a 16-bit image with only very dark values is reported as a bad sample, with a warning', async () => {
  const twelve = tiff({ values: Uint16Array.from(ramp, (share) => share * 4000) });
  const reason = /from 0 to 4000, .*white is 65535: .*black/;
  const geometry = { height: 4, width: 4, resize: 'squash' } as const;
  await assert.rejects(decodeImage(twelve, geometry), reason);
  const augment = [{ kind: 'crop', area: [1, 1], aspect: [1, 1] }] as const;
  await assert.rejects(augmentedImage(twelve, { geometry, augment, stream: keyedStream(1, 'probe', 'a') }), reason);
  assert.match((await imageWarnings('train', [{ id: 'a.tif', read: async () => twelve }])).join(), reason);
});

test('a floating-point grayscale TIFF is rejected if its values are far outside 0-255 or all near black', async () => {
  const between = (least: number, most: number) =>
    requireRange(tiff({ values: Float32Array.from(ramp, (share) => least + share * (most - least)) }));
  await between(-15, 270);
  await between(0, 16);
  await assert.rejects(between(-17, 255), /from -17 to 255, .*white is 255: .*clipped/);
  await assert.rejects(between(0, 272), /clipped/);
  await assert.rejects(between(0, 15), /black/);
});

test('a floating-point grayscale image scaled to 0-1 instead of 0-255 is rejected as too dark', async () => {
  const between = (least: number, most: number) =>
    openImage(tiff({ values: Float32Array.from(ramp, (share) => least + share * (most - least)) }));
  for (const [least, most] of [
    [0, 0.9],
    [0.001, 0.001],
    [-0.9, 0.5],
  ] as const) {
    await assert.rejects(between(least, most), /below 1, .*white is 255: .*black; scale/);
  }
  await assert.doesNotReject(between(0, 0));
});

test('a floating-point RGB TIFF is rejected if any channel has values far outside 0 to 1', async () => {
  const upTo = (...colour: number[]) => {
    const values = Float32Array.from(ramp.flatMap((share) => colour.map((level) => share * level)));
    return requireRange(tiff({ values, channels: 3, colours: 2 }));
  };
  await upTo(1, 0, 0);
  await assert.rejects(upTo(-2, 0, 1), /from -2 to 1, .*white is 1: /);
});

test('a very dark 8-bit TIFF or BMP is decoded instead of being rejected', async () => {
  for (const bytes of [tiff({ values: grey.map(() => 3) }), bitmapFile({ bits: 24, rows: [[3, 3, 3]] })]) {
    assert.deepEqual([...(await decodeImage(bytes, { height: 1, width: 1, resize: 'squash' }))], [3, 3, 3]);
  }
});

test('the image decoder converts a JPEG-compressed YCbCr TIFF to RGB', async () => {
  const plain = sharp({ create: { width: side, height: side, channels: 3, background: '#c86432' } });
  const bytes = await plain.tiff({ compression: 'jpeg', quality: 80 }).toBuffer();
  assert.equal(tiffTag(bytes, 262), 6, 'its colours are YCbCr');
  assertNear((await levelsOf(bytes)).subarray(0, 3), [200, 100, 50], 0.05);
});

/** Stripes of ink on a transparent background, with the hidden color that programs leave there. */
async function drawing(ink: number, hidden: number): Promise<Buffer> {
  const rgba = ramp.flatMap((share) =>
    share > 0.3 && share < 0.6 ? [ink, ink, ink, 255] : [hidden, hidden, hidden, 0],
  );
  return sharp(Uint8Array.from(rgba), { raw: { width: side, height: side, channels: 4 } })
    .png()
    .toBuffer();
}

for (const [what, ink, ground] of [
  ['black ink on white', 0, 255],
  ['white ink on black', 255, 0],
  ['very dark ink on white', 24, 255],
  ['dark grey ink on black', 40, 0],
] as const) {
  test(`a drawing with a transparent background is flattened to ${what}`, async () => {
    for (const hidden of [0, 255]) {
      const levels = await levelsOf(await drawing(ink, hidden));
      assert.deepEqual([levels[0], levels[(side / 2 - 1) * 3]], [ground, ink]);
    }
  });
}

test('a fully transparent image decodes as black', async () => {
  const nothing = sharp({ create: { width: 2, height: 1, channels: 4, background: '#00000000' } });
  assert.deepEqual([...(await levelsOf(await nothing.png().toBuffer()))], [0, 0, 0, 0, 0, 0]);
});

test('a BMP file is decoded to RGB pixels', async () => {
  const file = bitmapFile({ bits: 24, rows: [[10, 20, 30]] });
  assert.deepEqual([...(await levelsOf(file))], [30, 20, 10]);
});

test('transparent pixels around a blue drawing are decoded as black', async () => {
  const drawn = sharp(Uint8Array.of(0, 0, 0, 0, 0, 0, 200, 255), { raw: { width: 2, height: 1, channels: 4 } });
  assert.deepEqual([...(await levelsOf(await drawn.png().toBuffer()))], [0, 0, 0, 0, 0, 200]);
});

const compression = 259;
/** A header, and a directory of one entry: the compression, as one short number, is 7. */
const file = Buffer.from('49492a00 08000000 0100 0301 0300 01000000 07000000'.replaceAll(' ', ''), 'hex');

test('the TIFF metadata reader returns no value for a truncated file, instead of throwing', () => {
  assert.equal(tiffTag(file, compression), 7);
  for (let length = 0; length < file.length; length++) {
    assert.equal(tiffTag(file.subarray(0, length), compression), undefined, `${length} bytes`);
  }
});

test('the TIFF metadata reader returns no value for the unsupported BigTIFF format', () => {
  assert.equal(tiffTag(Buffer.from(file).fill(43, 2, 3), compression), undefined);
});
