import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import sharp from 'sharp';
import { folderWith, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DataPath } from '../data-path.ts';
import { findData } from '../formats.ts';
import { photograph } from './testing/load-images.ts';

const image = await photograph({ width: 10, height: 8 });
const root = await folderWith(
  { after },
  {
    'cfg/pets.yaml': 'path: ../pets/one\ntrain: images\nnames: [cat]',
    'pets/classes.txt': 'cat',
    'pets/one/images/a.jpg': image,
    'pets/one/labels/a.txt': '0 0.5 0.5 0.4 0.5',
    'pets/one/notes.doc': '',
    'drawn/images/a.jpg': image,
    'drawn/masks/a.png': await sharp({ create: { width: 10, height: 8, channels: 3, background: 'white' } })
      .png()
      .toBuffer(),
    'coco/a.jpg': image,
    'coco/unlisted.jpg': image,
    'coco/classes.txt': 'cat',
    'coco/list.json': JSON.stringify({
      images: [{ id: 1, file_name: 'a.jpg' }],
      categories: [{ id: 1, name: 'cat' }],
      annotations: [{ image_id: 1, category_id: 1, bbox: [1, 1, 2, 2] }],
    }),
  },
);

const ofYolo = ['pets/one/images/a.jpg', 'pets/one/labels/a.txt'];

for (const [what, position, needed] of [
  ['a YOLO folder and the class list in its parent', 'pets/one', ['pets/classes.txt', ...ofYolo]],
  ['a data.yaml with its folder', 'cfg/pets.yaml', ['cfg/pets.yaml', ...ofYolo]],
  ['images with their masks', 'drawn', ['drawn/images/a.jpg', 'drawn/masks/a.png']],
  ['an annotation file with its images', 'coco/list.json', ['coco/a.jpg', 'coco/list.json']],
] as const) {
  test(`the dataset files selected for upload are exactly ${what}`, async () => {
    const found = await findData(await DataPath.at(path.join(root, position), 'data'), {
      of: imageModality,
      labels: 'boxes',
    });
    assert.deepEqual(Array.from(await found.files(), (file) => path.relative(root, file)).sort(), needed);
  });
}

test('instance masks are detected in a COCO dataset if any object has a polygon or an RLE mask', async () => {
  const box = { image_id: 1, category_id: 1, bbox: [1, 1, 2, 2] };
  const besideWith = async (segmentation: object) => {
    const list = {
      images: [{ id: 1, file_name: 'a.jpg' }],
      categories: [{ id: 1, name: 'cat' }],
      annotations: [box, { ...box, segmentation }],
    };
    await writeFiles(root, { 'coco/more.json': JSON.stringify(list) });
    const dataPath = await DataPath.at(path.join(root, 'coco/more.json'), 'data');
    return (await findData(dataPath, { of: imageModality, labels: 'boxes' })).extraAnnotations?.();
  };
  assert.deepEqual(await besideWith([]), []);
  assert.deepEqual(await besideWith([[1, 1, 3, 1, 3, 3]]), ['outlines']);
  assert.deepEqual(await besideWith({ size: [8, 10], counts: [9, 2, 69] }), ['outlines']);
});
