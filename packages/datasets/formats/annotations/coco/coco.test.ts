import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../../../../test/support/golden.ts';
import { assertMessages } from '../../../testing/assert-messages.ts';
import { boxLines, loadImages, maskLines, photograph } from '../testing/load-images.ts';

const golden = goldenFile(import.meta.url);

const size = { width: 8, height: 6 };
const image = await photograph(size);
const images = [
  { id: 0, file_name: 'a.jpg', ...size },
  { id: 7, file_name: 'b.jpg', ...size },
];
const categories = [
  { id: 0, name: 'pets', supercategory: 'none' },
  { id: 3, name: 'cat', supercategory: 'pets' },
  { id: 9, name: 'dog', supercategory: 'pets' },
];
const dog = { id: 1, image_id: 0, category_id: 9, bbox: [1, 2, 3, 2], segmentation: [[1, 2, 4, 2, 4, 4, 1, 4]] };
const list = (more: object = {}): string => JSON.stringify({ images, categories, annotations: [dog], ...more });

test('the COCO reader labels boxes by category name and keeps images that have no boxes', async (context) => {
  const root = await folderWith(context, { '_annotations.coco.json': list(), 'a.jpg': image, 'b.jpg': image });
  const found = await loadImages(root);
  assert.deepEqual(boxLines(found), ['a.jpg dog 1 2 4 4']);
  assert.deepEqual(
    found.taken.map(({ id }) => id),
    ['a.jpg', 'b.jpg'],
  );
  assert.deepEqual(found.warnings, ['1 class never occurs: cat']);
});

test('the COCO reader reports 150,000 missing images without crashing', async (context) => {
  const root = await temporaryFolder(context);
  const many = Array.from({ length: 150_000 }, (_, i) => i + 10);
  const lost = many.map((id) => ({ id, file_name: `${id}.jpg` }));
  const strays = many.map((id) => ({ image_id: -id, category_id: 3 }));
  const all = list({ images: [...images, ...lost], annotations: [dog, ...strays] });
  await writeFiles(root, { 'result.json': all, 'a.jpg': image, 'b.jpg': image });
  const { missing, warnings } = await loadImages(root);
  assert.equal(missing.length, many.length);
  assert.match(warnings.join(), /not used: 150000 orphaned annotations/);
});

test('COCO crowd annotations keep their class when converted to a semantic segmentation mask', async (context) => {
  const root = await temporaryFolder(context);
  const crowd = { image_id: 0, category_id: 3, iscrowd: 1, segmentation: { size: [6, 8], counts: [0, 1, 47] } };
  const files = { 'images/a.jpg': image, 'images/b.jpg': image };
  await writeFiles(root, { 'result.json': list({ annotations: [dog, crowd] }), ...files });
  const found = await loadImages(root, 'masks');
  assert.deepEqual(maskLines(found), ['cbbbbbbb', 'bbbbbbbb', 'bdddbbbb', 'bdddbbbb', 'bbbbbbbb', 'bbbbbbbb']);
  assert.deepEqual(found.names, ['background', 'dog', 'cat']);
});

test('COCO crowd annotations cause a warning, or an error if all annotations are crowds', async (context) => {
  const root = await temporaryFolder(context);
  // Datumaro writes every mask like this, and supervision those with a hole or of several parts.
  const mask = { ...dog, iscrowd: 1, segmentation: { size: [6, 8], counts: [8, 2, 4, 2, 32] } };
  const both = list({ annotations: [dog, { ...mask, bbox: [1, 2, 2, 2] }] });
  await writeFiles(root, { 'result.json': both, 'a.jpg': image, 'b.jpg': image });
  const { warnings } = await loadImages(root);
  assertMessages(warnings, [/^1 class .*: cat$/, /^1 object .*crowd.*\(in a\.jpg\)$/]);
  await writeFiles(root, { 'result.json': list({ annotations: [mask] }) });
  const message = /found 1 object, .*crowd.*CVAT.*"Segmentation mask"/;
  await assert.rejects(loadImages(root), { code: 'DataInvalid', message });
});

test('Label Studio polygons are corrected for EXIF rotation', async (context) => {
  const root = await temporaryFolder(context);
  // The image is stored as 8 x 4 pixels and displayed as 4 x 8. Boxes use display coordinates.
  const polygon = { ...dog, bbox: [2, 1, 4, 2], segmentation: [[2, 1, 6, 1, 6, 3, 2, 3]] };
  const box = { ...dog, category_id: 3, bbox: [0, 5, 2, 3], segmentation: [] };
  const text = list({
    info: { year: 2026, contributor: 'Label Studio' },
    images: [{ id: 0, file_name: 'a.jpg', width: 8, height: 4 }],
    annotations: [polygon, box],
  });
  await writeFiles(root, { 'result.json': text, 'a.jpg': await photograph({ width: 8, height: 4 }, 6) });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg dog 1 2 3 6', 'a.jpg cat 0 5 2 8']);
});

test('COCO image paths are resolved in the folder layouts that common annotation tools export', async (context) => {
  const places: readonly (readonly [listed: string, file: string, list?: string])[] = [
    ['a.jpg', 'images/train2017/a.jpg', 'annotations/instances_train2017.json'],
    ['a.jpg', 'train2017/a.jpg', 'annotations/instances_train2017.json'],
    ['a.jpg', 'images/default/a.jpg', 'annotations/instances_default.json'],
    ['images\\\\a.jpg', 'images/a.jpg'],
    ['/data/upload/7/1a2b3c4d-a b.jpg', 'images/a b.jpg'],
    ['1a2b3c4d-a%20b.jpg', 'images/a b.jpg'],
    ['http://host/?d=store/a.jpg', 'somewhere/else/a.jpg'],
    ['ä "<b>\n.jpg', 'ä "<b>\n.jpg'],
  ];
  for (const [i, [listed, file, name = 'result.json']] of places.entries()) {
    const root = await temporaryFolder(context);
    const text = list({ images: [{ ...images[0], file_name: listed.replaceAll('\\\\', '\\') }] });
    await writeFiles(root, { [name]: text, [file]: image });
    assert.deepEqual(boxLines(await loadImages(root)), [`${file} dog 1 2 4 4`], `layout ${i}`);
  }
});

test('a Roboflow COCO export keeps its train, valid and test folders as splits', async (context) => {
  const root = await temporaryFolder(context);
  const name = (letter: string): string => `cat_jpg.rf.${letter.repeat(8)}.jpg`;
  for (const [set, letter] of Object.entries({ train: 'a', valid: 'b', test: 'c' })) {
    const listed = list({ images: [{ id: 0, file_name: name(letter) }] });
    await writeFiles(root, { [`${set}/_annotations.coco.json`]: listed, [`${set}/${name(letter)}`]: image });
  }
  const { taken, warnings } = await loadImages(root);
  assert.deepEqual(
    taken.map(({ id, set, group }) => [id, set, group]),
    [
      [`test/${name('c')}`, 'test', 'cat_jpg'],
      [`train/${name('a')}`, 'train', 'cat_jpg'],
      [`valid/${name('b')}`, 'validation', 'cat_jpg'],
    ],
  );
  assert.deepEqual(warnings, ['1 class never occurs: cat']);
});

test("a COCO dataset's train and valid folders are not used as splits if some images are in neither", async (context) => {
  const root = await temporaryFolder(context);
  const setsOf = async (): Promise<unknown> => (await loadImages(root)).taken.map(({ set }) => set);
  for (const set of ['train', 'valid', 'more']) {
    const listed = list({ images: [{ id: 0, file_name: `${set}.jpg` }] });
    if (set === 'more') assert.deepEqual(await setsOf(), ['train', 'validation']);
    await writeFiles(root, { [`${set}/_annotations.coco.json`]: listed, [`${set}/${set}.jpg`]: image });
  }
  assert.deepEqual(await setsOf(), [undefined, undefined, undefined]);
  assert.match((await loadImages(root)).warnings.join('\n'), /train and validation .*outside.*split again/);
});

test('a COCO dataset is rejected if the same image is listed in two splits', async (context) => {
  const root = await temporaryFolder(context);
  const files = { 'annotations/instances_train.json': list(), 'annotations/instances_val.json': list() };
  await writeFiles(root, { ...files, 'images/a.jpg': image, 'images/b.jpg': image });
  const message = /val\.json: images\/a\.jpg .*validation set.*train\.json .*train set/;
  await assert.rejects(loadImages(root), { code: 'DataInvalid', message });
});

test('duplicate, empty or out-of-bounds COCO boxes are corrected or skipped with a warning', async (context) => {
  const root = await temporaryFolder(context);
  const box = (...bbox: number[]): object => ({ image_id: 0, category_id: 3, bbox });
  const annotations = [
    box(1, 1, 2, 2),
    box(1, 1, 2, 2),
    box(6, 1, 20, 2),
    box(30, 1, 2, 2),
    box(1, 1, 0, 2),
    { ...box(0, 0, 0, 0), segmentation: [[1, 2, 4, 2, 4, 4]] },
    { image_id: 5, category_id: 3 },
  ];
  const listed = list({ images: [images[0], { id: 'x', file_name: 'gone.jpg' }], annotations });
  await writeFiles(root, { '_annotations.coco.json': listed, 'a.jpg': image });
  const found = await loadImages(root);
  assert.deepEqual(boxLines(found), ['a.jpg cat 1 1 3 3', 'a.jpg cat 6 1 8 3', 'a.jpg cat 1 2 4 4']);
  assert.deepEqual(found.missing, ['gone.jpg']);
  golden(
    'label problems',
    found.warnings.map((warning) => warning.replace(root, 'ROOT')),
  );
});

test('a malformed COCO file is rejected with the error location and the expected value', async (context) => {
  const cases: readonly (readonly [text: string, refused: RegExp])[] = [
    [list({ annotations: [{ ...dog, category_id: 4 }] }), /annotation 1 of a\.jpg: .*category_id 4; .*: 3, 9/],
    [list({ annotations: [{ ...dog, bbox: ['one', 2, 3, 4] }] }), /annotation 1 of a\.jpg\.bbox\.0: .*expected number/],
    [list({ images: [images[0], images[0]] }), /images: duplicate id 0, .*a\.jpg/],
    [list({ images: [null] }), /images\.0: .*expected object/],
    [list({ categories: [7] }), /categories\.0: .*expected object/],
    [JSON.stringify({ ...[...'abcdefghijk'] }), /found 0, 1, 2, 3, 4, 5, 6, 7, 8, 9; .*"images"/],
    [list().slice(0, -20), /truncated/],
    [list().replace('[1,2,3,2]', '[NaN,2,3,2]'), /annotation 1 of a\.jpg .*JSON: .*N/],
    [list({ images: undefined }), /found categories, annotations; .*"images"/],
    [list({ annotations: [] }), /no object in 2 images, .*brush/],
    ['[]', /no object with keys; .*"images"/],
  ];
  for (const [i, [text, refused]] of cases.entries()) {
    const root = await folderWith(context, { 'list.json': text, 'a.jpg': image, 'b.jpg': image });
    await assert.rejects(loadImages(`${root}/list.json`), { code: 'DataInvalid', message: refused }, `case ${i}`);
  }
});

test('a COCO dataset still loads if one of its image files is unreadable', async (context) => {
  const root = await folderWith(context, {
    'result.json': list({ annotations: [dog, { ...dog, image_id: 7 }] }),
    'a.jpg': '',
    'b.jpg': image,
  });
  for (const wanted of ['boxes', 'masks'] as const) {
    const { taken } = await loadImages(root, wanted);
    assert.deepEqual(
      taken.map(({ id, regions }) => [id, regions.width]),
      [
        ['a.jpg', 1],
        ['b.jpg', 8],
      ],
    );
  }
});

test('a COCO file is rejected if none of the images that it lists exist', async (context) => {
  const root = await folderWith(context, { 'result.json': list() });
  const message = /none of the 2 .*a\.jpg; .*CVAT/;
  await assert.rejects(loadImages(root), { code: 'SourceNotFound', message });
});

test('a COCO file that lists no images is rejected', async (context) => {
  const root = await folderWith(context, { 'result.json': list({ images: [], annotations: [] }), 'a.jpg': image });
  await assert.rejects(loadImages(root), /list no images/);
});

test('an image listed twice in a COCO file gets the objects of both entries', async (context) => {
  const root = await temporaryFolder(context);
  const twice = [images[0], { id: 7, coco_url: 'http://host/val2017/a.jpg' }];
  const annotations = [dog, { image_id: 7, category_id: 3, bbox: [0, 0, 2, 1] }];
  await writeFiles(root, { 'result.json': list({ images: twice, annotations }), 'a.jpg': image });
  const found = await loadImages(root);
  assert.deepEqual([found.taken.length, boxLines(found)], [1, ['a.jpg dog 1 2 4 4', 'a.jpg cat 0 0 2 1']]);
  await writeFiles(root, { 'result.json': list({ images: [images[0], { id: 7 }] }) });
  await assert.rejects(loadImages(root), { code: 'DataInvalid', message: /images\.1.*expected a file_name/ });
});

test('the warning about classes that never occur lists up to five of them', async (context) => {
  const root = await temporaryFolder(context);
  const unused = [...'abcdefg'].map((name) => ({ id: name, name }));
  await writeFiles(root, {
    'result.json': list({ categories: [categories[2], ...unused] }),
    'a.jpg': image,
    'b.jpg': image,
  });
  assert.deepEqual((await loadImages(root)).warnings, ['7 classes never occur: a, b, c, d, e and 2 more']);
});

test('malformed optional fields in a COCO file are ignored', async (context) => {
  const root = await temporaryFolder(context);
  const text = list({
    images: [{ id: 0, file_name: 'a.jpg', coco_url: null, width: 8, height: null }],
    categories: [{ id: 9, name: 7, keypoints: 'none', skeleton: 'none', sigmas: 'none' }],
    annotations: [{ ...dog, occluded: 7, attribution: 0 }],
  });
  await writeFiles(root, { 'result.json': text, 'a.jpg': image });
  const found = await loadImages(root);
  assert.deepEqual(boxLines(found), ['a.jpg 7 1 2 4 4']);
  assertMessages(found.warnings, [/\["annotations\.attribution"\]$/]);
});

test('Label Studio boxes annotated on a resized image are rescaled only if the aspect ratio is unchanged', async (context) => {
  const root = await temporaryFolder(context);
  for (const [width, height, line, warned] of [
    [16, 12, 'a.jpg dog 0.5 1 2 2', /are rescaled/],
    [6, 6, 'a.jpg dog 1 2 4 4', /are not rescaled/],
    [8, 8, 'a.jpg dog 1 2 4 4', /are not rescaled/],
    [null, null, 'a.jpg dog 1 2 4 4', /never occurs: cat$/],
  ] as const) {
    const text = list({ info: { contributor: 'Label Studio' }, images: [{ ...images[0], width, height }] });
    await writeFiles(root, { 'result.json': text, 'a.jpg': image });
    const found = await loadImages(root);
    assert.deepEqual(boxLines(found), [line]);
    assert.match(found.warnings.join(), warned);
  }
});

test('the COCO reader prefers result.json over a file with a nonstandard name such as draft.json', async (context) => {
  const root = await folderWith(context, {
    'draft.json': list({ annotations: [{ ...dog, category_id: 3 }] }),
    'draft.json.bak': list(),
    'image_info.json': list({ annotations: undefined }),
    'task.json': list({ images: undefined }),
    'a.jpg': image,
  });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 1 2 4 4']);
  await writeFiles(root, { 'result.json': list() });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg dog 1 2 4 4']);
});

test("a COCO file named after a split, such as instances_val.json, uses the images in that split's folder", async (context) => {
  const root = await folderWith(context, {
    'annotations/instances_train.json': list(),
    'Labels/instances_val.json': list(),
  });
  await writeFiles(root, { 'images/train/a.jpg': image, 'val/a.jpg': image });
  const { taken } = await loadImages(root);
  assert.deepEqual(taken.map(({ id, set }) => `${id} ${set}`).sort(), [
    'images/train/a.jpg train',
    'val/a.jpg validation',
  ]);
});

test('a COCO file may use strings as image and category IDs', async (context) => {
  const root = await temporaryFolder(context);
  const text = list({
    images: [{ id: 'first', file_name: 'a.jpg' }],
    categories: [{ id: 'p', name: 'person', supercategory: 'person' }],
    annotations: [{ ...dog, image_id: 'first', category_id: 'p' }],
  });
  await writeFiles(root, { 'result.json': text, 'a.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg person 1 2 4 4']);
});

test('two COCO exports in one dataset each use the images in their own folder', async (context) => {
  const root = await folderWith(context, { 'one/result.json': list(), 'one/images/a.jpg': image });
  await writeFiles(root, { 'two/result.json': list(), 'two/images/a.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['one/images/a.jpg dog 1 2 4 4', 'two/images/a.jpg dog 1 2 4 4']);
});

test('annotations of the same image in two COCO files are merged', async (context) => {
  const root = await temporaryFolder(context);
  const cats = list({ annotations: [{ ...dog, category_id: 3 }] });
  await writeFiles(root, { 'instances_more.json': cats, 'instances_train.json': list(), 'a.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 1 2 4 4', 'a.jpg dog 1 2 4 4']);
});
