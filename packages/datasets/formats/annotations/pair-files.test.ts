import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isInClassFolder, pairFiles, splitOfPath } from './pair-files.ts';

const cases: readonly (readonly [image: string, labels: string, isPair: boolean])[] = [
  ['images/train/a.jpg', 'labels/train/a.txt', true],
  ['train/images/a.jpg', 'train/labels/a.txt', true],
  ['train/images/a.jpg', 'valid/labels/a.txt', false],
  ['JPEGImages/b/a.jpg', 'Annotations/b/a.xml', true],
  ['train/a.jpg', 'train_masks/a_mask.png', true],
  ['images/image_01.png', 'masks/mask_01.png', true],
  ['a.jpg', 'a.jpg.txt', true],
  ['Löwe.JPG', 'löwe.xml', true],
  ['photos of June/a.jpg', 'elsewhere/a.json', true],
  ['a.jpg', 'b.txt', false],
  ['a.b.jpg', 'a.txt', false],
];

for (const [image, labels, isPair] of cases) {
  test(`${labels} is ${isPair ? '' : 'not '}paired with ${image}`, () => {
    assert.deepEqual(pairFiles([image], [labels]).labelled, isPair ? [{ image, labels }] : []);
  });
}

test('labels/b/1.txt is paired with images/b/1.jpg, not with images/a/1.jpg', () => {
  const images = ['images/a/1.jpg', 'images/b/1.jpg', 'images/c/1.jpg'];
  const { labelled, lost } = pairFiles(images, ['labels/b/1.txt', 'labels/d/1.txt', 'labels/b/2.txt']);
  assert.deepEqual(labelled, [{ image: 'images/b/1.jpg', labels: 'labels/b/1.txt' }]);
  assert.deepEqual(lost, ['labels/b/2.txt']);
});

test('images in subfolders of JPEGImages are paired with the same subfolders of Annotations', () => {
  const images = ['JPEGImages/b/1.jpg', 'JPEGImages/c/1.jpg'];
  const { labelled } = pairFiles(images, ['Annotations/b/1.xml', 'Annotations/c/1.xml']);
  assert.deepEqual(labelled, [
    { image: 'JPEGImages/b/1.jpg', labels: 'Annotations/b/1.xml' },
    { image: 'JPEGImages/c/1.jpg', labels: 'Annotations/c/1.xml' },
  ]);
});

test('the split of an annotated image is inferred from words such as train or val in its folder names', () => {
  const found = ['images/train2017/a.jpg', 'obj_valid_data/a.jpg', 'Test/a.jpg', 'test.jpg', 'trained/a.jpg'].map(
    (file) => splitOfPath(file),
  );
  assert.deepEqual(found, ['train', 'validation', 'test', undefined, undefined]);
});

test('generic folder names such as images or labels are ignored when matching labels to images', () => {
  const folders = [
    ...'Images image imgs img photos pictures labels label masks mask annotations annotation annots annot'.split(' '),
    ...'anns GT json jsons xml xmls txt obj data SegmentationClassPNG groundtruth ground_truth img_dir ann_dir'.split(
      ' ',
    ),
  ];
  for (const folder of folders) {
    const { labelled } = pairFiles(['a/1.jpg', 'b/1.jpg'], [`${folder}/b/1.txt`]);
    assert.deepEqual([labelled[0]?.image, isInClassFolder(`${folder}/1.jpg`)], ['b/1.jpg', false], folder);
  }
});

test('the image a.jpg is paired with the label file a.txt rather than a_label.txt or elsewhere/a.txt', () => {
  const images = ['a.jpg', 'b.png', 'img_c.jpg', 'd.jpg'];
  const labels = ['elsewhere/a.txt', 'a_label.txt', 'c_gt.txt', 'b.png.txt', 'a.txt'];
  assert.deepEqual(pairFiles(images, labels).labelled, [
    { image: 'a.jpg', labels: 'a.txt' },
    { image: 'b.png', labels: 'b.png.txt' },
    { image: 'img_c.jpg', labels: 'c_gt.txt' },
  ]);
});

test('the mask North/1_mask.png is paired with the image north/1.jpg rather than south/1.jpg', () => {
  const { labelled } = pairFiles(['north/1.jpg', 'south/1.jpg'], ['South/1_mask.png', 'North/1_mask.png']);
  assert.deepEqual(labelled, [
    { image: 'north/1.jpg', labels: 'North/1_mask.png' },
    { image: 'south/1.jpg', labels: 'South/1_mask.png' },
  ]);
});
