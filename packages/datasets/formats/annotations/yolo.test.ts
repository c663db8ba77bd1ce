import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { boxLines, loadImages, maskLines, photograph } from './testing/load-images.ts';

const image = await photograph({ width: 10, height: 8 });
const box = '1 0.5 0.5 0.4 0.5\n';
const boxed = 'dog 3 2 7 6';
const yaml = 'path: ../datasets/x\ntrain: ../train/images\nnc: 2\nnames: [cat, dog]\n';

const layouts: readonly (readonly [
  tool: string,
  file: string,
  text: string,
  more: Readonly<Record<string, string>>,
])[] = [
  [
    'Roboflow',
    'train/images/a.jpg',
    'train/labels/a.txt',
    { 'data.yaml': yaml, 'README.dataset.txt': 'Provided by a user' },
  ],
  [
    'Ultralytics',
    'images/train/a.jpg',
    'labels/train/a.txt',
    { 'data.yaml': 'names:\n  0: cat\n  1: dog\n', 'train.txt': 'images/train/a.jpg\n' },
  ],
  [
    'Label Studio',
    'images/1a2b3c4d-a b.jpg',
    'labels/1a2b3c4d-a b.txt',
    { 'classes.txt': 'cat\r\ndog\r\n', 'notes.json': '{"categories": []}' },
  ],
  [
    'CVAT for YOLO 1.1',
    'obj_train_data/a.jpg',
    'obj_train_data/a.txt',
    { 'obj.names': 'cat\ndog\n', 'obj.data': 'classes = 2', 'train.txt': 'data/obj_train_data/a.jpg\n' },
  ],
  ['Roboflow for Darknet', 'train/a.jpg', 'train/a.txt', { 'train/_darknet.labels': 'cat\ndog\n' }],
  ['labelImg', 'a.jpg', 'a.txt', { 'classes.txt': 'cat\ndog\n' }],
];

for (const [tool, file, text, more] of layouts) {
  test(`the YOLO folder layout of ${tool} is read`, async (context) => {
    const root = await temporaryFolder(context);
    const other = file.replace(/[^/]+$/, 'empty.jpg');
    await writeFiles(root, { [file]: image, [text]: box, [other]: image, ...more });
    const found = await loadImages(root);
    assert.deepEqual(boxLines(found), [`${file} ${boxed}`]);
    assert.deepEqual(
      found.taken.map(({ id }) => id).sort(),
      [file, other].sort(),
      'an image without a label file is background',
    );
    assert.deepEqual([found.missing, found.warnings], [[], ['1 class never occurs: cat']]);
  });
}

test('a YOLO split folder takes its class names from the data.yaml in its parent folder', async (context) => {
  const root = await folderWith(context, { 'data.yaml': yaml, 'train/images/a.jpg': image, 'train/labels/a.txt': box });
  assert.deepEqual(boxLines(await loadImages(`${root}/train`)), [`images/a.jpg ${boxed}`]);
  assert.deepEqual(boxLines(await loadImages(`${root}/data.yaml`)), [`train/images/a.jpg ${boxed}`]);
});

test('a YOLO label file may contain both boxes and polygons', async (context) => {
  const root = await temporaryFolder(context);
  const text = `${box}0 0 0 0.2 0 0.2 0.25 0 0.25\n\n`;
  await writeFiles(root, { 'classes.txt': 'cat\ndog', 'images/a.jpg': image, 'labels/a.txt': text });
  assert.deepEqual(boxLines(await loadImages(root)), [`images/a.jpg ${boxed}`, 'images/a.jpg cat 0 0 2 2']);
  const found = await loadImages(root, 'masks');
  const [within, outside] = ['bbb????bbb', 'bbbbbbbbbb'];
  assert.deepEqual(maskLines(found), ['ccbbbbbbbb', 'ccbbbbbbbb', within, within, within, within, outside, outside]);
  assert.match(found.warnings.join(), /1 object .*no polygon.*unlabeled/);
});

test('images with mask-like file names are still paired with their polygon labels', async (context) => {
  const root = await temporaryFolder(context);
  const files = { 'classes.txt': 'cat\n', 'images/1_l.jpg': image, 'images/1_r.jpg': image };
  await writeFiles(root, { ...files, 'labels/1_l.txt': '0 0 0 0.2 0 0.2 0.25 0 0.25\n' });
  assert.equal(maskLines(await loadImages(root, 'masks'))[0], 'ccbbbbbbbb');
});

test('object detection reads only the boxes from YOLO pose labels', async (context) => {
  const root = await temporaryFolder(context);
  const pose = 'kpt_shape: [2, 3]\nnames: [cat, dog]\n';
  const files = {
    'data.yaml': pose,
    'images/a.jpg': image,
    'labels/a.txt': '1 0.5 0.5 0.4 0.5 0.1 0.1 2 0.2 0.2 2\n',
  };
  await writeFiles(root, files);
  assert.deepEqual(boxLines(await loadImages(root)), [`images/a.jpg ${boxed}`]);
});

test('a YOLO label file without a matching image is reported as a missing sample', async (context) => {
  const root = await temporaryFolder(context);
  const texts = {
    'labels/a.txt': box,
    'labels/gone.txt': box,
    'labels/notes.txt': 'ask Zoë',
    'classes.txt': 'cat\ndog',
  };
  await writeFiles(root, { ...texts, 'images/a.jpg': image });
  assert.deepEqual((await loadImages(root)).missing, ['the image of labels/gone.txt']);
});

test('an invalid line in a YOLO label file is rejected with its line number', async (context) => {
  const cases: readonly (readonly [text: string, refused: RegExp, names?: string])[] = [
    [`${box}2 0.5 0.5 0.1 0.1`, /a\.txt:2: found "2 0\.5.*below 2, .*classes\.txt/],
    ['1 0.5 0.5 0.1 0.1 0.93', /a\.txt:1: .*fifth.*score/],
    ['1 0.5 0.5 0.1 0.1 0.1 0.1 0.1', /a\.txt:1: .*box.*polygon/],
    [`${box}1 0.5 0.5`, /a\.txt:2: found "1 0\.5 0\.5"; .*box.*polygon/],
    [`1${' 0.25'.repeat(13)}`, /a\.txt:1: found "1( 0\.25){11} 0\.2…"; expected/],
    ['1 0.5 0.5 0.5 2.1', /a\.txt:1: .*normalized coordinates/],
    ['1 120 80 30 30', /a\.txt:1: .*normalized coordinates/],
    ['', /no object in 1 image, .*"YOLO 1\.1".*COCO/],
    [box, /YOLO .*labels\/a\.txt, .*data\.yaml.*classes\.txt/, ''],
  ];
  for (const [i, [text, refused, names = 'cat\ndog']] of cases.entries()) {
    const root = await folderWith(context, { 'images/a.jpg': image, 'labels/a.txt': text, 'classes.txt': names });
    await assert.rejects(loadImages(root), { code: 'DataInvalid', message: refused }, `case ${i}`);
  }
});

test('the YOLO reader tolerates extra whitespace, oversized boxes and gaps in class indices', async (context) => {
  const root = await temporaryFolder(context);
  const yaml = 'names: {1: dog, 3: a, 4: b, 5: c, 6: d, 7: e, 8: background, 9: __ignore__}';
  await writeFiles(root, { 'data.yaml': yaml, 'a.jpg': image, 'a.txt': ' 1 0.5 0.5 2 0.5 \r\n\r\n' });
  const found = await loadImages(`${root}/a.txt`);
  assert.deepEqual(
    [boxLines(found), found.warnings[0]],
    [['a.jpg dog 0 2 10 6'], '5 classes never occur: a, b, c, d, e'],
  );
});

test('.txt files that hold image captions are not mistaken for YOLO labels', async (context) => {
  for (const [files, message] of [
    [{ 'a.txt': 'A dog.', 'classes.txt': 'dog' }, /bounding boxes in one of/],
    [{ 'a.txt': '' }, /bounding boxes in one of/],
    [{ 'a.txt': '', 'b.txt': 'A dog.', 'b.jpg': image, 'classes.txt': 'dog' }, /bounding boxes in one of/],
    [{ 'a.txt': ' \n', 'classes.txt': 'dog' }, /no object in 1 image/],
    [{ 'b.txt': box, 'classes.txt': 'dog' }, /none of the 1 .*image of b\.txt/],
  ] as const) {
    const root = await folderWith(context, { ...files, 'a.jpg': image });
    await assert.rejects(loadImages(root), message);
  }
});
