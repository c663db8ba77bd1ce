import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateSync } from 'node:zlib';
import { folderWith, temporaryFolder, writeFiles } from '../../../../../../test/support/fixtures/temporary-folder.ts';
import { loadImages, maskLines, photograph } from '../../testing/load-images.ts';
import { maskValues } from '../../testing/mask-values.ts';
import type { PngValues } from '../png-values.ts';
import { maskReader } from './binary-masks.ts';
import { summaryOf } from './mask-summary.ts';

const shape = ['............', '.xoooox.....', '.owwwwoy....', '.owwwwoy....', '.xoooox.....', '............'];
const object = ['............', '..oooo......', '.oooooo.....', '.oooooo.....', '..oooo......', '............'];
const size = { width: 12, height: 6 };
const image = await photograph(size);

/** A PNG in which each letter of the shape stands for the channels of a pixel. */
function drawn(pixels: Readonly<Record<string, readonly number[]>>, { rows = shape, bits = 8 } = {}): Buffer {
  const bytesOf = (value: number): number[] => (bits === 16 ? [value >> 8, value & 255] : [value]);
  const lines = rows.map((row) => [0, ...[...row].flatMap((letter) => (pixels[letter] ?? []).flatMap(bytesOf))]);
  const channels = pixels['.']?.length ?? 1;
  const header = Buffer.from([
    0,
    0,
    0,
    size.width,
    0,
    0,
    0,
    size.height,
    bits,
    [0, 0, 4, 2, 6][channels] ?? 0,
    0,
    0,
    0,
  ]);
  const chunks = Object.entries({ IHDR: header, IDAT: deflateSync(Buffer.from(lines.flat())) }).map(([type, body]) => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(body.length);
    return Buffer.concat([length, Buffer.from(type), body, Buffer.alloc(4)]);
  });
  return Buffer.concat([Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'), ...chunks]);
}

const grays = { '.': [0], w: [255], o: [255], x: [64], y: [100] };
const layer = { '.': [0, 0, 0, 0], w: [0, 0, 0, 200], o: [0, 0, 0, 200], x: [0, 0, 0, 60], y: [0, 0, 0, 90] };
const colors = Object.fromEntries(Object.entries(grays).map(([letter, [gray = 0]]) => [letter, [gray, gray, gray]]));
const wide = Object.fromEntries(Object.entries(grays).map(([letter, [gray = 0]]) => [letter, [gray * 257]]));

const twoTone: readonly (readonly [what: string, mask: Buffer, names?: string])[] = [
  ['anti-aliased edges', drawn(grays)],
  ['anti-aliased edges and one class name', drawn(grays), 'object\n'],
  ['anti-aliased edges in RGB', drawn(colors)],
  ['anti-aliased edges in 16 bits', drawn(wide, { bits: 16 })],
  ['JPEG artifacts', drawn({ '.': [2], w: [255], o: [251], x: [64], y: [9] })],
  ['black on a transparent layer', drawn(layer)],
  ['16-bit black and white', drawn({ '.': [0], o: [65535] }, { rows: object, bits: 16 })],
];

for (const [what, mask, names] of twoTone) {
  test(`a mask is read as binary if it has ${what}`, async (context) => {
    const root = await temporaryFolder(context);
    const empty = drawn(Object.fromEntries(Object.keys(grays).map((letter) => [letter, layer['.']])));
    const more = what.includes('transparent') ? { 'images/b.jpg': image, 'masks/b.png': empty } : {};
    await writeFiles(root, {
      'images/a.jpg': image,
      'masks/a.png': mask,
      ...more,
      ...(names && { 'classes.txt': names }),
    });
    const found = await loadImages(root, 'masks');
    assert.deepEqual(
      maskLines(found),
      object.map((row) => row.replaceAll('.', 'b')),
    );
    assert.deepEqual([found.names, found.warnings], [['background', 'object'], []]);
  });
}

const area = ['............', '.xoooox.....', '.owwwoo.....', '.owwwoo.....', '.owwwoo.....', '............'];

const numbered: readonly (readonly [what: string, mask: Buffer, names: readonly (string | null)[]])[] = [
  ['class indices occur with unlabeled pixels', drawn({ ...grays, x: [1], y: [2] }), ['1', '2', 'background']],
  [
    '16-bit class indices occur with unlabeled pixels',
    drawn({ '.': [0], w: [300], o: [65535], x: [1], y: [2] }, { bits: 16 }),
    ['1', '2', '300', 'background'],
  ],
];

for (const [what, mask, names] of numbered) {
  test(`the gray levels of a mask are read as separate classes if ${what}`, async (context) => {
    const root = await folderWith(context, { 'images/a.jpg': image, 'masks/a.png': mask });
    const found = await loadImages(root, 'masks');
    assert.deepEqual([...found.names].sort(), names);
    assert.match(maskLines(found)[2] ?? '', /^b\?/);
  });
}

test('a mask with a solid gray region is read as multi-class, not as binary', async (context) => {
  const root = await folderWith(context, {
    'images/a.jpg': image,
    'masks/a.png': drawn({ ...grays, w: [128] }, { rows: area }),
  });
  const found = await loadImages(root, 'masks');
  assert.deepEqual(
    [[...found.names].sort(), maskLines(found)[2]],
    [['128', '255', '64', 'background'], 'b211122bbbbb'],
  );
});

test('an anti-aliased mask in a dataset of binary masks is converted to binary', async (context) => {
  const root = await temporaryFolder(context);
  const hard = drawn({ '.': [0], o: [255] }, { rows: object });
  const names = Array.from({ length: 30 }, (_, i) => String(i).padStart(2, '0'));
  const files = names.flatMap((name) => [
    [`images/${name}.jpg`, image],
    [`masks/${name}.png`, hard],
  ]);
  await writeFiles(root, { ...Object.fromEntries(files), 'masks/04.png': drawn(grays) });
  const found = await loadImages(root, 'masks');
  assert.deepEqual([maskLines(found, 4), found.names], [maskLines(found, 0), ['background', 'object']]);
  await writeFiles(root, { 'masks/04.png': drawn({ '.': [0], o: [2] }, { rows: object }) });
  await assert.rejects(loadImages(root, 'masks'), /04\.png: .*value 2 at 2, 1; .*0 and 255/);
});

/** Returns the values that a mask is read as, if the encoding is inferred from `examined`. */
async function readAfter(examined: readonly PngValues[], mask: PngValues): Promise<number[]> {
  const reader = maskReader(await Promise.all(examined.map((one) => summaryOf(async () => one))));
  const summary = await summaryOf(async () => mask);
  const { values } = await reader.read(summary, async () => mask);
  assert.deepEqual(new Set(reader.levels(summary)), new Set(values));
  return [...values];
}

test('anti-aliased gray values in a binary mask are thresholded at half the value range', async () => {
  for (const [white, values, expected] of [
    [255, [0, 63, 255], [0, 63, 255]],
    [255, [0, 64, 255], [0, 0, 255]],
    [255, [0, 127, 128, 255], [0, 0, 255, 255]],
    [255, [0, 100, 200], [0, 100, 200]],
    [65535, [0, 128 * 257 - 1, 128 * 257, 65535], [0, 0, 255, 255]],
    [1, [0, 1], [0, 1]],
  ] as const) {
    const mask = maskValues(values, { white });
    assert.deepEqual(await readAfter([mask], mask), expected);
  }
});

test("a 1-bit mask is scaled to 0 and 255 to match the dataset's 8-bit binary masks", async () => {
  const oneBit = maskValues([0, 1], { white: 1 });
  assert.deepEqual(await readAfter([oneBit, maskValues([0, 255])], oneBit), [0, 255]);
  assert.deepEqual(await readAfter([oneBit, maskValues([0, 1, 2, 255])], oneBit), [0, 1]);
});

test('nearly black or white areas in a mask with JPEG artifacts do not become classes', async () => {
  for (const [level, lightest, expected] of [
    [31, 239, 0],
    [32, 239, 32],
    [31, 238, 31],
    [224, 239, 255],
    [223, 239, 223],
  ] as const) {
    const mask = maskValues([...Array(9).fill(level), 0, lightest, 255], { width: 3 });
    assert.equal((await readAfter([mask], mask))[0], expected, `${level} next to ${lightest}`);
  }
});

test('a gray level counts as a class, not as anti-aliasing, if it fills a solid area in any mask', async () => {
  const [hard, soft] = [maskValues([0, 255]), maskValues([0, 100, 255])];
  const withArea = maskValues(Array(9).fill(100), { width: 3 });
  assert.deepEqual(await readAfter([soft, withArea], soft), [0, 100, 255]);
  assert.deepEqual(await readAfter([soft], withArea), Array(9).fill(100));
  assert.deepEqual(await readAfter([soft], maskValues([0, 63])), [0, 0]);
  assert.deepEqual(await readAfter([hard], maskValues([0, 63])), [0, 63]);
  assert.deepEqual(await readAfter([hard], maskValues([0, 64])), [0, 0]);
});

test('an all-black mask image with transparency is read from its alpha channel', async () => {
  for (const [values, opacity, expected] of [
    [
      [0, 0, 0, 0],
      [0, 99, 100, 200],
      [0, 0, 255, 255],
    ],
    [
      [0, 0],
      [0, 255],
      [0, 255],
    ],
    [
      [0, 0],
      [0, 0],
      [0, 0],
    ],
    [
      [0, 0],
      [100, 200],
      [0, 0],
    ],
    [
      [0, 7],
      [0, 255],
      [0, 7],
    ],
  ] as const) {
    const decode = async (part?: string) => maskValues(part === 'alpha' ? opacity : values, { hasAlpha: true });
    const summary = await summaryOf(decode);
    assert.deepEqual([...(await maskReader([summary]).read(summary, decode)).values], expected);
  }
});

test('a gray area smaller than 3 x 3 pixels in a black-and-white mask does not become a class', async () => {
  for (let lacking = 0; lacking < 9; lacking++) {
    const mask = maskValues([...Array(9).fill(100).with(lacking, 0), 0, 0, 255], { width: 3 });
    assert.deepEqual(await readAfter([mask], mask), [...Array(11).fill(0), 255], `pixel ${lacking}`);
  }
});
