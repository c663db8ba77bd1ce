import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateSync } from 'node:zlib';
import { pngValues } from './png-values.ts';

const colorAt = (x: number, y: number): number => {
  const sum = x + 3 * y;
  return ((sum * 7) << 16) | ((sum * 11) << 8) | (255 - sum);
};

/** Each 6 x 4, written by Pillow 13. */
const written: readonly (readonly [
  what: string,
  base64: string,
  kind: string,
  valueAt: (x: number, y: number) => number,
])[] = [
  [
    'palette indices, some with the same color',
    'iVBORw0KGgoAAAANSUhEUgAAAAYAAAAEBAMAAABfKlNwAAAAD1BMVEUJCQnIAAAJCQkAyADIAAAmuiflAAAAGElEQVR42mNkVJJlMGFUZhAyYWTSu2cMAAtBAiLzdzfJAAAAAElFTkSuQmCC',
    'index',
    (x, y) => (x + 3 * y) % 5,
  ],
  [
    'gray levels',
    'iVBORw0KGgoAAAANSUhEUgAAAAYAAAAECAAAAACIbxGfAAAAGElEQVR42mNkEBERERFhtBERERERYUGhAB7dAk9cfrioAAAAAElFTkSuQmCC',
    'grey',
    (x, y) => ((x + 3 * y) * 20) % 256,
  ],
  [
    '16 bits',
    'iVBORw0KGgoAAAANSUhEUgAAAAYAAAAEEAAAAADY/83cAAAAH0lEQVR42mNkYGDUgUPmFkYdRh0mCIedA0mGqwchAwBygwS35J/OPQAAAABJRU5ErkJggg==',
    'grey',
    (x, y) => (x + 3 * y) * 300,
  ],
  [
    'one bit',
    'iVBORw0KGgoAAAANSUhEUgAAAAYAAAAEAQAAAACFf3PuAAAAEElEQVR42mOYwMTAxMDEAAAEEACX3ByAkQAAAABJRU5ErkJggg==',
    'grey',
    (x, y) => Number((x + 3 * y) % 3 === 0),
  ],
  [
    'colours',
    'iVBORw0KGgoAAAANSUhEUgAAAAYAAAAECAIAAAAiZtkUAAAAFklEQVR42mNkYPjPzo2CWEQV/5IlBADBKhn6GsViHQAAAABJRU5ErkJggg==',
    'colour',
    (x, y) => colorAt(x, y),
  ],
  [
    'colors, with every other column transparent',
    'iVBORw0KGgoAAAANSUhEUgAAAAYAAAAECAYAAACtBE5DAAAAKUlEQVR42mNkYPjPwM79/z87939GZJpFVPEvhiA7939GFlHFv4wk6QAASsol+eZ3JIsAAAAASUVORK5CYII=',
    'colour',
    (x, y) => ((x + 3 * y) % 2 === 0 ? 0 : colorAt(x, y)),
  ],
];

for (const [what, base64, kind, valueAt] of written) {
  test(`a PNG written by Pillow decodes to its original values: ${what}`, async () => {
    const png = await pngValues(Buffer.from(base64, 'base64'));
    assert.deepEqual([png.kind, png.width, png.height], [kind, 6, 4]);
    assert.deepEqual(
      [...png.values],
      Array.from({ length: 24 }, (_, i) => valueAt(i % 6, Math.floor(i / 6))),
    );
  });
}

test('downsampling a PNG mask takes the center pixel of each block', async () => {
  const [, base64, , valueAt] = written[1] as (typeof written)[1];
  const { values, whole } = await pngValues(Buffer.from(base64, 'base64'), () => ({ width: 2, height: 1 }));
  assert.deepEqual([...values], [valueAt(1, 2), valueAt(4, 2)]);
  assert.deepEqual(whole, { width: 6, height: 4 });
});

/** A PNG of 8 bits with these lines, each with its filter first. */
function pngOf(lines: readonly (readonly number[])[], { width = 1, type = 0, interlace = 0 } = {}): Buffer {
  const header = Buffer.from([0, 0, 0, width, 0, 0, 0, lines.length, 8, type, 0, 0, interlace]);
  const chunks = Object.entries({ IHDR: header, IDAT: deflateSync(Buffer.from(lines.flat())) }).flatMap(
    ([name, body]) => [Buffer.of(0, 0, 0, body.length), Buffer.from(name), body, Buffer.alloc(4)],
  );
  return Buffer.concat([Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'), ...chunks]);
}

/** What each filter subtracts from a byte, by section 9 of the specification. */
const predictors: readonly ((left: number, up: number, corner: number) => number)[] = [
  () => 0,
  (left) => left,
  (_, up) => up,
  (left, up) => Math.floor((left + up) / 2),
  (left, up, corner) => {
    const distance = (value: number): number => Math.abs(left + up - corner - value);
    return [left, up, corner].sort((a, b) => distance(a) - distance(b))[0] as number;
  },
];

for (const [filter, predict] of predictors.entries()) {
  test(`scanlines with PNG filter type ${filter} are decoded`, async () => {
    const [width, height] = [8, 8];
    // Few levels make ties between the neighbors, and the highest one makes sums overflow.
    const byteAt = (i: number, y: number): number =>
      i < 0 || y < 0 ? 0 : ([0, 1, 2, 3, 4, 6, 255][((i + 31 * y) ** 3 % 1009) % 7] as number);
    const lines = Array.from({ length: height }, (_, y) => [
      filter,
      ...Array.from(
        { length: 3 * width },
        (_, i) => byteAt(i, y) - predict(byteAt(i - 3, y), byteAt(i, y - 1), byteAt(i - 3, y - 1)),
      ),
    ]);
    const { values } = await pngValues(pngOf(lines, { width, type: 2 }));
    assert.deepEqual(
      [...values].flatMap((color) => [color >> 16, (color >> 8) & 255, color & 255]),
      Array.from({ length: 3 * width * height }, (_, at) => byteAt(at % (3 * width), Math.floor(at / (3 * width)))),
    );
  });
}

test('the alpha channel can be read separately, and a PNG without alpha is opaque', async () => {
  const opacityOf = async (png: Buffer) => [...(await pngValues(png, undefined, 'alpha')).values];
  assert.deepEqual(await opacityOf(pngOf([[0, 9, 40, 8, 50]], { width: 2, type: 4 })), [40, 50]);
  assert.deepEqual(await opacityOf(pngOf([[0, 9, 8]], { width: 2 })), [255, 255]);
});

test('an unreadable PNG is rejected with the reason', async () => {
  for (const [png, message] of [
    [pngOf([[0, 0]], { interlace: 1 }), /^an interlaced PNG;/],
    [pngOf([[0, 0]], { type: 5 }), /unknown color type/],
    [pngOf([[0, 0]]).subarray(0, 28), /^a PNG without a header$/],
    [pngOf([[0, 0]], { width: 2 }), /truncated/],
  ] as const)
    await assert.rejects(pngValues(png), { message });
});

test('the PNG decoder returns the palette, the maximum pixel value and whether there is an alpha channel', async () => {
  const all = await Promise.all(written.map(([, base64]) => pngValues(Buffer.from(base64, 'base64'))));
  assert.deepEqual(all[0]?.palette, [0x090909, 0xc80000, 0x090909, 0x00c800, 0xc80000]);
  assert.deepEqual(
    all.map(({ white }) => white),
    [255, 255, 65535, 1, 0xffffff, 0xffffff],
  );
  assert.deepEqual(
    all.map(({ hasAlpha }) => hasAlpha),
    [false, false, false, false, false, true],
  );
});

test('a gray+alpha pixel decodes to its gray level, or to 0 if it is transparent', async () => {
  const { kind, values } = await pngValues(pngOf([[0, 9, 40, 8, 0]], { width: 2, type: 4 }));
  assert.deepEqual([kind, ...values], ['grey', 9, 0]);
});

test('the PNG decoder can return the alpha channel of an RGBA image as a grayscale image', async () => {
  const { kind, white, values } = await pngValues(pngOf([[0, 1, 2, 3, 40]], { type: 6 }), undefined, 'alpha');
  assert.deepEqual([kind, white, ...values], ['grey', 255, 40]);
});
