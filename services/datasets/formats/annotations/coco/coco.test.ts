import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { boxLines, maskLines, photograph, takePictures } from '../testing/take-pictures.ts';

const size = { width: 8, height: 6 };
const picture = await photograph(size);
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

test('boxes come by the name of their class, and a picture without any is one too', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, { '_annotations.coco.json': list(), 'a.jpg': picture, 'b.jpg': picture });
  const found = await takePictures(root);
  assert.deepEqual(boxLines(found), ['a.jpg dog 1 2 4 4']);
  assert.deepEqual(
    found.taken.map(({ id }) => id),
    ['a.jpg', 'b.jpg'],
  );
  assert.deepEqual(found.warnings, ['1 class never occurs: cat']);
});

test('a list may name very many pictures that are not there', async (context) => {
  const root = await temporaryFolder(context);
  const many = Array.from({ length: 150_000 }, (_, i) => i + 10);
  const lost = many.map((id) => ({ id, file_name: `${id}.jpg` }));
  const strays = many.map((id) => ({ image_id: -id, category_id: 3 }));
  const all = list({ images: [...images, ...lost], annotations: [dog, ...strays] });
  await writeFiles(root, { 'result.json': all, 'a.jpg': picture, 'b.jpg': picture });
  const { missing, warnings } = await takePictures(root);
  assert.equal(missing.length, many.length);
  assert.match(warnings.join(), /^150000 annotations left out, of pictures that are not listed/);
});

test('masks have background between the objects, and the places of a crowd have its class', async (context) => {
  const root = await temporaryFolder(context);
  const crowd = { image_id: 0, category_id: 3, iscrowd: 1, segmentation: { size: [6, 8], counts: [0, 1, 47] } };
  const files = { 'images/a.jpg': picture, 'images/b.jpg': picture };
  await writeFiles(root, { 'result.json': list({ annotations: [dog, crowd] }), ...files });
  const found = await takePictures(root, 'masks');
  assert.deepEqual(maskLines(found), ['cbbbbbbb', 'bbbbbbbb', 'bdddbbbb', 'bdddbbbb', 'bbbbbbbb', 'bbbbbbbb']);
  assert.deepEqual(found.names, ['background', 'dog', 'cat']);
});

test('objects that a tool marks as crowds are counted, and refused where there are no others', async (context) => {
  const root = await temporaryFolder(context);
  // Datumaro writes every mask like this, and supervision those with a hole or of several parts.
  const mask = { ...dog, iscrowd: 1, segmentation: { size: [6, 8], counts: [8, 2, 4, 2, 32] } };
  const both = list({ annotations: [dog, { ...mask, bbox: [1, 2, 2, 2] }] });
  await writeFiles(root, { 'result.json': both, 'a.jpg': picture, 'b.jpg': picture });
  const { warnings } = await takePictures(root);
  assert.deepEqual(warnings, [
    '1 class never occurs: cat',
    '1 object marked as a crowd or as difficult, and neither learned nor judged (in a.jpg)',
  ]);
  await writeFiles(root, { 'result.json': list({ annotations: [mask] }) });
  const message = /found 1 object, all marked as a crowd .*; expected others too: CVAT .* "Segmentation mask"/;
  await assert.rejects(takePictures(root), { code: 'DataInvalid', message });
});

test('polygons of Label Studio in a photograph that its camera turned are where people drew them', async (context) => {
  const root = await temporaryFolder(context);
  // The picture lies in its file with 8 x 4 pixels, and is shown with 4 x 8. Boxes are in the latter's pixels.
  const polygon = { ...dog, bbox: [2, 1, 4, 2], segmentation: [[2, 1, 6, 1, 6, 3, 2, 3]] };
  const box = { ...dog, category_id: 3, bbox: [0, 5, 2, 3], segmentation: [] };
  const text = list({
    info: { year: 2026, contributor: 'Label Studio' },
    images: [{ id: 0, file_name: 'a.jpg', width: 8, height: 4 }],
    annotations: [polygon, box],
  });
  await writeFiles(root, { 'result.json': text, 'a.jpg': await photograph({ width: 8, height: 4 }, 6) });
  assert.deepEqual(boxLines(await takePictures(root)), ['a.jpg dog 1 2 3 6', 'a.jpg cat 0 5 2 8']);
});

test('pictures are found where tools put them', async (context) => {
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
    await writeFiles(root, { [name]: text, [file]: picture });
    assert.deepEqual(boxLines(await takePictures(root)), [`${file} dog 1 2 4 4`], `place ${i}`);
  }
});

test('three folders are the split, and what Roboflow has made of one picture is a group', async (context) => {
  const root = await temporaryFolder(context);
  const name = (letter: string): string => `cat_jpg.rf.${letter.repeat(8)}.jpg`;
  for (const [set, letter] of Object.entries({ train: 'a', valid: 'b', test: 'c' })) {
    const listed = list({ images: [{ id: 0, file_name: name(letter) }] });
    await writeFiles(root, { [`${set}/_annotations.coco.json`]: listed, [`${set}/${name(letter)}`]: picture });
  }
  const { taken, warnings } = await takePictures(root);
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

test('two sets stay as they are, unless there are pictures in none', async (context) => {
  const root = await temporaryFolder(context);
  const setsOf = async (): Promise<unknown> => (await takePictures(root)).taken.map(({ set }) => set);
  for (const set of ['train', 'valid', 'more']) {
    const listed = list({ images: [{ id: 0, file_name: `${set}.jpg` }] });
    if (set === 'more') assert.deepEqual(await setsOf(), ['train', 'validation']);
    await writeFiles(root, { [`${set}/_annotations.coco.json`]: listed, [`${set}/${set}.jpg`]: picture });
  }
  assert.deepEqual(await setsOf(), [undefined, undefined, undefined]);
  const warning =
    'found the sets train and validation and pictures in none of them, so that all pictures are divided anew';
  assert.ok((await takePictures(root)).warnings.includes(warning));
});

test('a picture in two sets is refused', async (context) => {
  const root = await temporaryFolder(context);
  const files = { 'annotations/instances_train.json': list(), 'annotations/instances_val.json': list() };
  await writeFiles(root, { ...files, 'images/a.jpg': picture, 'images/b.jpg': picture });
  const message =
    /val\.json: found images\/a\.jpg in the validation set, and in the train set by .*train\.json; expected sets/;
  await assert.rejects(takePictures(root), { code: 'DataInvalid', message });
});

test('labels that are odd are taken or left out, and counted', async (context) => {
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
  await writeFiles(root, { '_annotations.coco.json': listed, 'a.jpg': picture });
  const found = await takePictures(root);
  assert.deepEqual(boxLines(found), ['a.jpg cat 1 1 3 3', 'a.jpg cat 6 1 8 3', 'a.jpg cat 1 2 4 4']);
  assert.deepEqual(found.missing, ['gone.jpg']);
  assert.deepEqual(found.warnings, [
    `1 annotation left out, of pictures that are not listed, such as one of image_id 5 in ${root}/_annotations.coco.json`,
    '1 class never occurs: dog',
    '1 object cut off at the edge of the picture (in a.jpg)',
    '1 object outside of the picture and left out (in a.jpg)',
    '1 object without an area and left out (in a.jpg)',
    '1 object listed twice in the same place and taken once (in a.jpg)',
  ]);
});

test('what has no one meaning is refused with place, finding and remedy', async (context) => {
  const cases: readonly (readonly [text: string, refused: RegExp])[] = [
    [
      list({ annotations: [{ ...dog, category_id: 4 }] }),
      /annotation 1 of a\.jpg: found the category_id 4; expected one of categories, which has 3, 9/,
    ],
    [list({ annotations: [{ ...dog, bbox: ['1', 2, 3, 4] }] }), /annotation 1 of a\.jpg\.bbox\.0: .*expected number/],
    [
      list({ images: [images[0], images[0]] }),
      /images: found the id 0 twice, the second time for a\.jpg; expected an id of its own/,
    ],
    [list({ images: [null] }), /images\.0: .*expected object/],
    [list({ categories: [7] }), /categories\.0: .*expected object/],
    [JSON.stringify({ ...[...'abcdefghijk'] }), /found 0, 1, 2, 3, 4, 5, 6, 7, 8, 9; expected a list "images"/],
    [list().slice(0, -20), /the file ends within an object or an array/],
    [list().replace('[1,2,3,2]', '[NaN,2,3,2]'), /annotation 1 of a\.jpg is no well-formed JSON: .*N/],
    [list({ images: undefined }), /found categories, annotations; expected a list "images"/],
    [list({ annotations: [] }), /found no object in 2 pictures, by .*; expected annotations: those of a brush/],
    ['[]', /found no object with keys; expected a list "images": other tools and formats export as COCO too/],
  ];
  for (const [i, [text, refused]] of cases.entries()) {
    const root = await temporaryFolder(context);
    await writeFiles(root, { 'list.json': text, 'a.jpg': picture, 'b.jpg': picture });
    await assert.rejects(takePictures(`${root}/list.json`), { code: 'DataInvalid', message: refused }, `case ${i}`);
  }
});

test('a picture that cannot be read is left to whoever reads it', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, {
    'result.json': list({ annotations: [dog, { ...dog, image_id: 7 }] }),
    'a.jpg': '',
    'b.jpg': picture,
  });
  for (const wanted of ['boxes', 'masks'] as const) {
    const { taken } = await takePictures(root, wanted);
    assert.deepEqual(
      taken.map(({ id, regions }) => [id, regions.width]),
      [
        ['a.jpg', 1],
        ['b.jpg', 8],
      ],
    );
  }
});

test('a list without any of its pictures is refused', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'result.json': list() });
  const message = /found none of 2 labelled pictures, such as a\.jpg; expected them beside their labels: CVAT/;
  await assert.rejects(takePictures(root), { code: 'SourceNotFound', message });
});

test('a list of no pictures is refused', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'result.json': list({ images: [], annotations: [] }), 'a.jpg': picture });
  await assert.rejects(takePictures(root), /found a list without pictures; expected some with labels/);
});

test('a picture that is listed twice has the objects of both, and may be known by its address alone', async (context) => {
  const root = await temporaryFolder(context);
  const twice = [images[0], { id: 7, coco_url: 'http://host/val2017/a.jpg' }];
  const annotations = [dog, { image_id: 7, category_id: 3, bbox: [0, 0, 2, 1] }];
  await writeFiles(root, { 'result.json': list({ images: twice, annotations }), 'a.jpg': picture });
  const found = await takePictures(root);
  assert.deepEqual([found.taken.length, boxLines(found)], [1, ['a.jpg dog 1 2 4 4', 'a.jpg cat 0 0 2 1']]);
  await writeFiles(root, { 'result.json': list({ images: [images[0], { id: 7 }] }) });
  await assert.rejects(takePictures(root), { code: 'DataInvalid', message: /images\.1.*expected a file_name/ });
});

test('five of the classes that never occur are named', async (context) => {
  const root = await temporaryFolder(context);
  const unused = [...'abcdefg'].map((name) => ({ id: name, name }));
  await writeFiles(root, {
    'result.json': list({ categories: [categories[2], ...unused] }),
    'a.jpg': picture,
    'b.jpg': picture,
  });
  assert.deepEqual((await takePictures(root)).warnings, ['7 classes never occur: a, b, c, d, e and 2 more']);
});

test('other fields of an annotation are no ids, and a size or points that cannot be used are passed over', async (context) => {
  const root = await temporaryFolder(context);
  const text = list({
    images: [{ id: 0, file_name: 'a.jpg', coco_url: null, width: 8, height: null }],
    categories: [{ id: 9, name: 7, keypoints: 'none', skeleton: 'none', sigmas: 'none' }],
    annotations: [{ ...dog, occluded: 7, attribution: 0 }],
  });
  await writeFiles(root, { 'result.json': text, 'a.jpg': picture });
  const found = await takePictures(root);
  assert.deepEqual([boxLines(found), found.warnings], [['a.jpg 7 1 2 4 4'], []]);
});

test('a picture of Label Studio that is not turned is compared with its listed size', async (context) => {
  const root = await temporaryFolder(context);
  for (const [width, height, line, warned] of [
    [16, 12, 'a.jpg dog 0.5 1 2 2', /labels are scaled to it/],
    [6, 6, 'a.jpg dog 1 2 4 4', /labels do not seem to be meant in/],
    [8, 8, 'a.jpg dog 1 2 4 4', /labels do not seem to be meant in/],
    [null, null, 'a.jpg dog 1 2 4 4', /never occurs: cat$/],
  ] as const) {
    const text = list({ info: { contributor: 'Label Studio' }, images: [{ ...images[0], width, height }] });
    await writeFiles(root, { 'result.json': text, 'a.jpg': picture });
    const found = await takePictures(root);
    assert.deepEqual(boxLines(found), [line]);
    assert.match(found.warnings.join(), warned);
  }
});

test('a list with a usual name is read alone, and without one all that have pictures and annotations', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, {
    'draft.json': list({ annotations: [{ ...dog, category_id: 3 }] }),
    'draft.json.bak': list(),
    'image_info.json': list({ annotations: undefined }),
    'task.json': list({ images: undefined }),
    'a.jpg': picture,
  });
  assert.deepEqual(boxLines(await takePictures(root)), ['a.jpg cat 1 2 4 4']);
  await writeFiles(root, { 'result.json': list() });
  assert.deepEqual(boxLines(await takePictures(root)), ['a.jpg dog 1 2 4 4']);
});

test('pictures of one name are told apart by the folder that their list is called after', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'annotations/instances_train.json': list(), 'Labels/instances_val.json': list() });
  await writeFiles(root, { 'images/train/a.jpg': picture, 'val/a.jpg': picture });
  const { taken } = await takePictures(root);
  assert.deepEqual(taken.map(({ id, set }) => `${id} ${set}`).sort(), [
    'images/train/a.jpg train',
    'val/a.jpg validation',
  ]);
});

test('a class may be its own supercategory, and ids may be texts', async (context) => {
  const root = await temporaryFolder(context);
  const text = list({
    images: [{ id: 'first', file_name: 'a.jpg' }],
    categories: [{ id: 'p', name: 'person', supercategory: 'person' }],
    annotations: [{ ...dog, image_id: 'first', category_id: 'p' }],
  });
  await writeFiles(root, { 'result.json': text, 'a.jpg': picture });
  assert.deepEqual(boxLines(await takePictures(root)), ['a.jpg person 1 2 4 4']);
});

test('each of two exports has the pictures of its own folder', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'one/result.json': list(), 'one/images/a.jpg': picture });
  await writeFiles(root, { 'two/result.json': list(), 'two/images/a.jpg': picture });
  assert.deepEqual(boxLines(await takePictures(root)), [
    'one/images/a.jpg dog 1 2 4 4',
    'two/images/a.jpg dog 1 2 4 4',
  ]);
});

test('lists whose sets are not kept may have a picture in common', async (context) => {
  const root = await temporaryFolder(context);
  const cats = list({ annotations: [{ ...dog, category_id: 3 }] });
  await writeFiles(root, { 'instances_more.json': cats, 'instances_train.json': list(), 'a.jpg': picture });
  assert.deepEqual(boxLines(await takePictures(root)), ['a.jpg cat 1 2 4 4', 'a.jpg dog 1 2 4 4']);
});
