import assert from 'node:assert/strict';
import { test } from 'node:test';
import sharp from 'sharp';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { boxLines, loadImages, maskLines, photograph } from './testing/load-images.ts';

const size = { width: 8, height: 4 };
const image = await photograph(size);

function drawn(shapes: readonly object[], more: object = {}): string {
  const all = { imagePath: 'a.jpg', imageData: 'A'.repeat(5000), imageHeight: 4, imageWidth: 8, ...more };
  return JSON.stringify({ version: '5.5.0', flags: {}, shapes, ...all });
}

const square = (label: string, left: number, right: number, more: object = {}): object => ({
  label,
  points: [
    [left, 1],
    [right, 1],
    [right, 3],
    [left, 3],
  ],
  group_id: null,
  shape_type: 'polygon',
  ...more,
});

test('LabelMe polygons, rectangles, circles and masks are read as objects, but lines and points are not', async (context) => {
  const root = await temporaryFolder(context);
  const pixels = { raw: { width: 2, height: 2, channels: 1 } } as const;
  const mask = (
    await sharp(Buffer.from([255, 0, 255, 255]), pixels)
      .toColourspace('b-w')
      .png()
      .toBuffer()
  ).toString('base64');
  const shapes = [
    square('cat', 0, 2),
    {
      label: 'dog',
      points: [
        [4, 3],
        [2, 1],
      ],
      shape_type: 'rectangle',
    },
    {
      label: 'egg',
      points: [
        [5, 2],
        [6, 2],
      ],
      shape_type: 'circle',
    },
    {
      label: 'fox',
      points: [
        [6, 1],
        [7, 2],
      ],
      shape_type: 'mask',
      mask,
    },
    {
      label: 'cat',
      points: [
        [1, 1],
        [2, 2],
      ],
      shape_type: 'line',
    },
    { label: 'cat', points: [[1, 1]], shape_type: 'point' },
  ];
  await writeFiles(root, { 'a.json': drawn(shapes), 'a.jpg': image });
  const found = await loadImages(root, 'masks');
  assert.deepEqual(maskLines(found), ['bbbbbbbb', 'ccddeefb', 'ccddeeff', 'bbbbbbbb']);
  assertMessages(found.warnings, [/^not used: 1 line annotation .*, 1 point annotation /]);
  const lines = ['a.jpg cat 0 1 2 3', 'a.jpg dog 2 1 4 3', 'a.jpg egg 4 1 6 3', 'a.jpg fox 6 1 8 3'];
  assert.deepEqual(boxLines(await loadImages(root)), lines);
});

test('LabelMe polygons with the same group_id form one object', async (context) => {
  const root = await temporaryFolder(context);
  const shapes = [
    square('cat', 0, 1, { group_id: 1 }),
    square('cat', 4, 6, { group_id: 1 }),
    square('__ignore__', 6, 7),
    square('_background_', 4, 5),
  ];
  await writeFiles(root, { 'a.json': drawn(shapes), 'a.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 0 1 6 3']);
  assert.equal(maskLines(await loadImages(root, 'masks'))[1], 'cbbbbc?b');
});

test('a LabelMe file is matched to its image by file name, or else by imagePath', async (context) => {
  const root = await folderWith(context, {
    'json/a.json': drawn([square('cat', 0, 2)], { imagePath: 'old.jpg', imageData: null }),
    'json/b.json': drawn([square('dog', 0, 2)], { imagePath: '..\\photos\\other.jpg' }),
    'json/c.json': drawn([square('dog', 0, 2)], { imagePath: 'c.jpg' }),
    'json/d.json': drawn([square('dog', 2, 4)], { imagePath: 'C:\\Users\\Jörg Weiß\\Bilder\\Löwe 1.jpg' }),
    'photos/a.jpg': image,
    'photos/Löwe 1.jpg': image,
    'photos/other.jpg': image,
  });
  const found = await loadImages(root);
  const lines = ['photos/a.jpg cat 0 1 2 3', 'photos/other.jpg dog 0 1 2 3', 'photos/Löwe 1.jpg dog 2 1 4 3'];
  assert.deepEqual(boxLines(found).sort(), lines.sort());
  assert.deepEqual(found.missing, ['the image of json/c.json']);
});

test('a duplicate such as "a (copy).json" does not override the labels in a.json', async (context) => {
  const root = await folderWith(context, {
    'a.json': drawn([square('cat', 0, 2)]),
    'a (copy).json': drawn([square('dog', 0, 4)]),
    'a.jpg': image,
  });
  const found = await loadImages(root);
  assert.deepEqual(boxLines(found), ['a.jpg cat 0 1 2 3']);
  assertMessages(found.warnings, [/^not used: the file a \(copy\)\.json; .*another label file/]);
});

test('a malformed LabelMe shape is rejected', async (context) => {
  const root = await folderWith(context, { 'a.json': drawn([{ label: 'cat', points: [[1]] }]), 'a.jpg': image });
  await assert.rejects(loadImages(root), { code: 'DataInvalid', message: /a\.json: shapes\.0\.points\.0/ });
});

test('a LabelMe mask that is not a valid PNG is rejected with the index of the shape', async (context) => {
  const root = await temporaryFolder(context);
  const shapes = [square('cat', 0, 2), square('dog', 2, 4, { shape_type: 'mask', mask: 'AAAA' })];
  await writeFiles(root, { 'a.json': drawn(shapes), 'a.jpg': image });
  await assert.rejects(loadImages(root), {
    code: 'DataInvalid',
    message: /a\.json: shapes\.1: .*not a PNG$/,
  });
});

test('LabelMe shapes with the same group_id but different labels are separate objects', async (context) => {
  const root = await temporaryFolder(context);
  const line = square('cat', 0, 1, { shape_type: 'line' });
  const shapes = [
    square('cat', 0, 1, { group_id: 0 }),
    square('cat', 2, 3, { group_id: 'b', shape_type: 'oriented_rectangle' }),
    square('dog', 4, 5, { group_id: 0, shape_type: null, mask: null }),
    square('cat', 6, 7, { group_id: 0 }),
  ];
  await writeFiles(root, { 'a.json': drawn([line, ...shapes, line]), 'a.jpg': image });
  const found = await loadImages(root);
  assert.deepEqual(boxLines(found), ['a.jpg cat 0 1 7 3', 'a.jpg cat 2 1 3 3', 'a.jpg dog 4 1 5 3']);
  assertMessages(found.warnings, [/^not used: 2 line annotations /]);
});

test('LabelMe shapes are rescaled to the real image size only if imageWidth and imageHeight are given', async (context) => {
  const root = await temporaryFolder(context);
  for (const [imageWidth, imageHeight, edges, warned] of [
    [16, 8, '1 0.5 2 1.5', 1],
    [0, 8, '2 1 4 3', 0],
    [16, 0, '2 1 4 3', 0],
    [undefined, undefined, '2 1 4 3', 0],
  ] as const) {
    await writeFiles(root, { 'a.json': drawn([square('cat', 2, 4)], { imageWidth, imageHeight }), 'a.jpg': image });
    const found = await loadImages(root);
    assert.deepEqual([boxLines(found), found.warnings.length], [[`a.jpg cat ${edges}`], warned]);
  }
});

test('if two LabelMe files describe the same image, the first file is used', async (context) => {
  const root = await folderWith(context, { 'settings.json': '{}', 'a.jpg': image });
  await assert.rejects(loadImages(root), /bounding boxes in one of/);
  await writeFiles(root, { '1.json': drawn([square('cat', 0, 2)]), '2.json': drawn([square('dog', 0, 2)]) });
  const found = await loadImages(root);
  assert.deepEqual([boxLines(found), found.missing], [['a.jpg cat 0 1 2 3'], []]);
  assert.match(found.warnings.join(), /^not used: the file 2\.json; .*another label file.*settings\.json/);
});

test('the bounding box of a LabelMe mask encloses only the foreground pixels', async (context) => {
  const root = await temporaryFolder(context);
  const png = await sharp(Buffer.of(0, 255, 0, 0, 0, 0), { raw: { width: 3, height: 2, channels: 1 } })
    .png()
    .toBuffer();
  const shape = square('cat', 2, 4, { shape_type: 'mask', mask: png.toString('base64') });
  await writeFiles(root, { 'a.json': drawn([shape]), 'a.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 3 1 4 2']);
});

test('LabelMe shapes without a group_id stay separate objects', async (context) => {
  const root = await temporaryFolder(context);
  const png = await sharp(Buffer.alloc(4, 255), { raw: { width: 2, height: 2, channels: 1 } })
    .png()
    .toBuffer();
  const shapes = [
    square('cat', 0, 1, { group_id: undefined }),
    square('cat', 2, 4, { group_id: undefined, shape_type: 'mask', mask: png.toString('base64') }),
  ];
  await writeFiles(root, { 'a.json': drawn(shapes), 'a.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 0 1 1 3', 'a.jpg cat 2 1 4 3']);
});
