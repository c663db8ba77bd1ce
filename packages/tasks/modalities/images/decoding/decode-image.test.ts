import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { test } from 'node:test';
import { deflateSync } from 'node:zlib';
import { digestOf } from '@thaw/common/data/digest.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import sharp, { type Sharp } from 'sharp';
import { compiledScript } from '../../../../../test/support/compiled-script.ts';
import { tinyImage } from '../../../../../test/support/fixtures/tiny-images.ts';
import type { ImageGeometry } from '../settings.ts';
import { decodeImage, rawPixels, throwBadSample } from './decode-image.ts';

const square: ImageGeometry = { height: 4, width: 4, resize: 'squash' };

type Colour = readonly [red: number, green: number, blue: number];
const red: Colour = [255, 0, 0];
const green: Colour = [0, 255, 0];
const blue: Colour = [0, 0, 255];
const black: Colour = [0, 0, 0];

/** An image whose color is a function of the position. */
function image(width: number, height: number, colourAt: (x: number, y: number) => readonly number[]): Sharp {
  const rows = Array.from({ length: height }, (_, y) => Array.from({ length: width }, (_unused, x) => colourAt(x, y)));
  const channels = rows[0]?.[0]?.length as 1 | 2 | 3 | 4;
  return sharp(Uint8Array.from(rows.flat(2)), { raw: { width, height, channels } });
}

function colourAt(pixels: Uint8Array, { width }: ImageGeometry, x: number, y: number): number[] {
  return [...pixels.subarray((y * width + x) * 3, (y * width + x) * 3 + 3)];
}

function assertNear(found: readonly number[], expected: readonly number[], tolerance: number): void {
  const far = expected.some((value, i) => Math.abs(value - (found[i] as number)) > tolerance);
  assert.ok(!far, `found ${found}; expected ${expected}`);
}

/** Left half red, right half blue. */
const halves = (width: number, height: number): Sharp => image(width, height, (x) => (x < width / 2 ? red : blue));

const orange = { r: 200, g: 100, b: 50 };
const plain = (channels: 3 | 4 = 3): Sharp =>
  sharp({ create: { width: 8, height: 8, channels, background: { ...orange, alpha: 0.5 } } });

const kinds: readonly (readonly [what: string, bytes: () => Promise<Uint8Array>, colour: Colour, tolerance: number])[] =
  [
    ['rgb PNG', () => plain().png().toBuffer(), [200, 100, 50], 0],
    ['palette PNG', () => plain().png({ palette: true }).toBuffer(), [200, 100, 50], 1],
    ['16 bit PNG', () => plain().toColourspace('rgb16').png().toBuffer(), [200, 100, 50], 1],
    [
      'grey PNG',
      () =>
        image(8, 8, () => [90])
          .png()
          .toBuffer(),
      [90, 90, 90],
      0,
    ],
    [
      'grey 16 bit PNG',
      () =>
        image(8, 8, () => [90])
          .toColourspace('grey16')
          .png()
          .toBuffer(),
      [90, 90, 90],
      1,
    ],
    [
      'grey PNG with alpha',
      () =>
        image(8, 8, () => [200, 128])
          .toColourspace('b-w')
          .png()
          .toBuffer(),
      [100, 100, 100],
      1,
    ],
    ['PNG with alpha, on black', () => plain(4).png().toBuffer(), [100, 50, 25], 1],
    ['JPEG', () => plain().jpeg({ quality: 100 }).toBuffer(), [200, 100, 50], 2],
    [
      'grey JPEG',
      () =>
        image(8, 8, () => [90])
          .toColourspace('b-w')
          .jpeg({ quality: 100 })
          .toBuffer(),
      [90, 90, 90],
      2,
    ],
    ['CMYK JPEG', () => plain().toColourspace('cmyk').jpeg({ quality: 100 }).toBuffer(), [200, 100, 50], 35],
    ['WebP', () => plain().webp({ lossless: true }).toBuffer(), [200, 100, 50], 0],
    ['GIF', () => plain().gif().toBuffer(), [200, 100, 50], 2],
    ['TIFF', () => plain().tiff({ compression: 'lzw' }).toBuffer(), [200, 100, 50], 0],
  ];

for (const [what, bytes, colour, tolerance] of kinds) {
  test(`${what} decodes to 8-bit RGB`, async () => {
    const pixels = await decodeImage(await bytes(), square);
    assert.equal(pixels.length, 4 * 4 * 3);
    for (let x = 0; x < 4; x++) assertNear(colourAt(pixels, square, x, x), colour, tolerance);
  });
}

test('the CMYK and 16-bit image fixtures are encoded in their intended color spaces', async () => {
  const metadata = async (image: Sharp): Promise<string> =>
    (await sharp(await image.toBuffer()).metadata()).space ?? '';
  assert.equal(await metadata(plain().toColourspace('cmyk').jpeg()), 'cmyk');
  assert.equal(
    await metadata(
      image(8, 8, () => [90])
        .toColourspace('grey16')
        .png(),
    ),
    'grey16',
  );
  assert.equal(await metadata(plain().toColourspace('rgb16').png()), 'rgb16');
});

test('image decoding applies the EXIF orientation', async () => {
  const wide: ImageGeometry = { height: 4, width: 8, resize: 'squash' };
  // Stored 4 wide and 8 high with red on top. Orientation 6 rotates it 90 degrees clockwise.
  const stored = image(4, 8, (_, y) => (y < 4 ? red : blue)).jpeg({ quality: 100 });
  const turned = await decodeImage(await stored.withMetadata({ orientation: 6 }).toBuffer(), wide);
  assertNear(colourAt(turned, wide, 1, 2), blue, 40);
  assertNear(colourAt(turned, wide, 6, 2), red, 40);
});

test('resize mode squash uses the whole image, whatever its aspect ratio', async () => {
  const pixels = await decodeImage(await halves(16, 4).png().toBuffer(), square);
  assertNear(colourAt(pixels, square, 0, 2), red, 2);
  assertNear(colourAt(pixels, square, 3, 2), blue, 2);
});

test('resize mode crop keeps the center', async () => {
  const bands = image(24, 8, (x) => (x < 8 ? red : x < 16 ? green : blue));
  const pixels = await decodeImage(await bands.png().toBuffer(), { ...square, resize: 'crop' });
  for (const [x, y] of [
    [0, 0],
    [3, 3],
    [2, 1],
  ] as const)
    assertNear(colourAt(pixels, square, x, y), green, 25);
});

test("a crop fraction of 0.5 keeps the central half of an image's width and height", async () => {
  // 16 wide, of which the 8 in the middle are green.
  const framed = image(16, 16, (x, y) => (x > 3 && x < 12 && y > 3 && y < 12 ? green : red));
  const bytes = await framed.png().toBuffer();
  const big = { height: 8, width: 8, resize: 'crop' } as const;
  assertNear(colourAt(await decodeImage(bytes, big), big, 0, 0), red, 25);
  const pixels = await decodeImage(bytes, { ...big, cropFraction: 0.5 });
  for (const [x, y] of [
    [0, 0],
    [7, 7],
  ] as const)
    assertNear(colourAt(pixels, big, x, y), green, 25);
});

test('center and edge crops of an image contain exactly the expected pixels', async () => {
  // 8 x 4 pixels are 0.7 of 11 x 5, rounded down, so that none of these images is scaled.
  const geometry: ImageGeometry = { width: 8, height: 4, resize: 'crop', cropFraction: 0.7 };
  for (const [width, height, end, left, top] of [
    [15, 5, undefined, 4, 1],
    [15, 5, 0, 0, 1],
    [15, 5, 1, 7, 1],
    [11, 9, 0, 2, 0],
    [11, 9, 1, 2, 5],
  ] as const) {
    const placed = image(width, height, (x, y) => [10 * x, 10 * y, 0]);
    const expected = image(8, 4, (x, y) => [10 * (left + x), 10 * (top + y), 0]);
    const found = await decodeImage(await placed.png().toBuffer(), geometry, end);
    assert.deepEqual(found, await expected.raw().toBuffer(), `${width} x ${height} at ${end}`);
  }
});

test('a single-channel image is expanded to RGB', async () => {
  const geometry: ImageGeometry = { height: 1, width: 2, resize: 'squash' };
  const grey = (width: number) => image(width, 1, (x) => [10 + x]).toColourspace('b-w');
  assert.deepEqual([...(await rawPixels(grey(2), geometry))], [10, 10, 10, 11, 11, 11]);
  await assert.rejects(rawPixels(grey(6), geometry), { message: 'decoded to 6 x 1 x 1' });
  await assert.rejects(rawPixels(halves(4, 2), geometry), { message: 'decoded to 4 x 2 x 3' });
});

test('resize mode pad letterboxes the whole image with black bars', async () => {
  const geometry: ImageGeometry = { height: 8, width: 8, resize: 'pad' };
  const pixels = await decodeImage(await halves(16, 8).png().toBuffer(), geometry);
  for (const y of [0, 1, 6, 7]) assert.deepEqual(colourAt(pixels, geometry, 4, y), black);
  assertNear(colourAt(pixels, geometry, 0, 4), red, 2);
  assertNear(colourAt(pixels, geometry, 7, 4), blue, 2);
});

test('decoding to a non-square size does not swap height and width', async () => {
  const geometry: ImageGeometry = { height: 2, width: 6, resize: 'squash' };
  const pixels = await decodeImage(await halves(6, 2).png().toBuffer(), geometry);
  assert.deepEqual(
    [0, 1, 2, 3, 4, 5].map((x) => colourAt(pixels, geometry, x, 1)),
    [red, red, red, blue, blue, blue],
  );
});

test('an image that already has the target size keeps its exact pixels', async () => {
  const stream = keyedStream(1, 'probe', 'noise');
  const bytes = Uint8Array.from({ length: 48 }, () => stream.below(256));
  const png = await sharp(bytes, { raw: { width: 4, height: 4, channels: 3 } })
    .png()
    .toBuffer();
  assert.deepEqual([...(await decodeImage(png, square))], [...bytes]);
});

/** A PNG that declares this size and contains almost no data. */
function hugePng(width: number, height: number): Uint8Array {
  const chunk = (type: string, data: Uint8Array): Buffer => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(data.length);
    const body = Buffer.concat([Buffer.from(type), data]);
    const sum = Buffer.alloc(4);
    sum.writeUInt32BE(crc32(body));
    return Buffer.concat([length, body, sum]);
  };
  const header = Buffer.alloc(13);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(height, 4);
  header.set([8, 2, 0, 0, 0], 8);
  const signature = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a);
  return Buffer.concat([
    signature,
    chunk('IHDR', header),
    chunk('IDAT', deflateSync(Buffer.alloc(64))),
    chunk('IEND', Buffer.alloc(0)),
  ]);
}

/** ISO 3309, bit by bit. */
function crc32(bytes: Uint8Array): number {
  let crc = 0xffffffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1;
  }
  return (crc ^ 0xffffffff) >>> 0;
}

const noise = async (format: 'png' | 'jpeg'): Promise<Buffer> =>
  Buffer.from(
    await sharp(await tinyImage({ label: 0, size: 64, stream: keyedStream(1, 'probe', 'noise') }))
      .toFormat(format)
      .toBuffer(),
  );

const bad: readonly (readonly [what: string, bytes: () => Promise<Uint8Array> | Uint8Array, reason: RegExp])[] = [
  ['an empty file', () => new Uint8Array(), /empty/],
  ['a text file', () => Buffer.from('label,path\ncat,1.png\n'), /unsupported image format/],
  ['a web page', () => Buffer.from('<!doctype html><title>404</title>'), /unsupported image format/],
  ['half a PNG', async () => (await noise('png')).subarray(0, 3000), /png|read/i],
  ['half a JPEG', async () => (await noise('jpeg')).subarray(0, 600), /jpeg|premature|read/i],
  ['the first bytes of a JPEG', async () => (await noise('jpeg')).subarray(0, 20), /./],
  ['an image of 400 million pixels', () => hugePng(25_000, 16_000), /^25000 x 16000 pixels .*limit of 100000000/],
  ['a broken PNG', async () => (await noise('png')).fill(0, 2000, 2600), /./],
];

for (const [what, bytes, reason] of bad) {
  test(`${what} is reported as a bad sample, with a one-line reason`, async () => {
    await assert.rejects(
      async () => decodeImage(await bytes(), square),
      (thrown) => {
        assert.ok(thrown instanceof BadSample, String(thrown));
        assert.match(thrown.message, reason);
        assert.ok(!thrown.message.includes('\n') && thrown.message.length > 0);
        return true;
      },
    );
  });
}

const notOfTheBytes: readonly (readonly [what: string, decode: () => Promise<unknown>, reason: RegExp])[] = [
  [
    'insufficient memory',
    async () => decodeImage(await noise('png'), { ...square, height: 9_999_999, width: 9_999_999 }),
    /out of memory/,
  ],
  [
    'an invalid crop request',
    () => halves(4, 4).extract({ left: 3, top: 0, width: 9, height: 1 }).png().toBuffer().catch(throwBadSample),
    /bad extract area/,
  ],
  [
    'running out of memory inside a decoder',
    () => Promise.reject(new Error('VipsJpeg: Insufficient memory (case 4)')).catch(throwBadSample),
    /Insufficient memory/,
  ],
  [
    'running out of memory while reading a header',
    () =>
      Promise.reject(new Error('Input buffer has corrupt header: heif: Memory allocation error')).catch(throwBadSample),
    /Memory allocation/,
  ],
];

for (const [what, decode, reason] of notOfTheBytes) {
  test(`a decoding failure caused by ${what} is not blamed on the image`, async () => {
    await assert.rejects(decode, (thrown) => {
      assert.ok(thrown instanceof Error && !(thrown instanceof BadSample), String(thrown));
      assert.match(thrown.message, reason);
      return true;
    });
  });
}

test('an image decoder error marks the sample as bad, unless the system ran out of resources', () => {
  const decoders = 'VipsJpeg: vipspng: pngload webp gifload tiff heif svgload source: icc_ vips_colourspace:'.split(
    ' ',
  );
  for (const decoder of [...decoders, 'VipsForeignLoad', 'Input image', 'heif: Memory allocation error: Security']) {
    assert.throws(
      () => throwBadSample(new Error(`\n${decoder} failed\nagain`)),
      (thrown) => thrown instanceof BadSample && thrown.message === `${decoder} failed`,
    );
  }
  for (const lack of ['out of memory', 'Cannot allocate', 'unable to create thread', 'Too many open files']) {
    const error = new Error(`pngload: ${lack}`);
    assert.throws(
      () => throwBadSample(error),
      (thrown) => thrown === error,
    );
  }
});

const decodeElsewhere = `
import { decodeImage } from ${JSON.stringify(path.join(import.meta.dirname, 'decode-image.ts'))};
import { readFileSync } from 'node:fs';
const pixels = await decodeImage(readFileSync(0), { height: 33, width: 21, resize: 'crop' });
process.stdout.write(pixels);
`;

test('an image decodes to identical pixels in another process', async (context) => {
  const jpeg = await noise('jpeg');
  const here = await decodeImage(jpeg, { height: 33, width: 21, resize: 'crop' });
  const there = execFileSync(process.execPath, [await compiledScript(context, decodeElsewhere)], {
    input: jpeg,
  });
  assert.equal(digestOf(there), digestOf(here));
});

test('the crop fraction has no effect in resize modes squash and pad', async () => {
  const bytes = await image(8, 4, (x, y) => [30 * x, 60 * y, 0])
    .png()
    .toBuffer();
  for (const resize of ['squash', 'pad'] as const) {
    assert.deepEqual(
      await decodeImage(bytes, { ...square, resize, cropFraction: 0.5 }),
      await decodeImage(bytes, { ...square, resize }),
    );
  }
});
