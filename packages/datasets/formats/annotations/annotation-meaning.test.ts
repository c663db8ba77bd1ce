// Notations that change what an annotation means, and annotations that contradict themselves.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { encodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { boxLines, loadImages, photograph } from './testing/load-images.ts';

const image = await photograph({ width: 100, height: 50 });
const root = await temporaryFolder({ after });
let folders = 0;

async function folderWith(files: Readonly<Record<string, string | Uint8Array>>): Promise<string> {
  const folder = path.join(root, String(folders++));
  await writeFiles(folder, { 'a.jpg': image, ...files });
  return folder;
}

function cocoWith(annotation: object, category: object = {}): Promise<string> {
  const annotations = [{ image_id: 1, category_id: 1, bbox: [10, 10, 20, 20], ...annotation }];
  const categories = [{ id: 1, name: 'cat', ...category }];
  return folderWith({
    'result.json': JSON.stringify({ images: [{ id: 1, file_name: 'a.jpg' }], annotations, categories }),
  });
}

const rle = (counts: unknown, size = [50, 100]) => ({ segmentation: { size, counts } });
const runs = [524, 5, 4471];
const twoPoints = { keypoints: ['tip', 'tail'] };

test('the COCO reader supports numeric strings and the nonstandard fields bbox_mode and ignore', async () => {
  const corners = await cocoWith({ bbox: ['10', '10', '20', '20'], iscrowd: '0', bbox_mode: 0 });
  assert.deepEqual(boxLines(await loadImages(corners)), ['a.jpg cat 10 10 20 20']);
  await assert.rejects(loadImages(await cocoWith({ ignore: 1 })), /all marked as crowd/);
});

test('COCO: RLE counts saved as a stringified Python bytes object or list are parsed', async () => {
  const regionsOf = async (counts: unknown) =>
    (await loadImages(await cocoWith(rle(counts)), 'outlines')).taken[0]?.regions;
  const escaped = encodeCocoRle(runs).replaceAll('\\', '\\\\');
  assert.match(escaped, /\\/);
  for (const counts of [`b'${escaped}'`, `[${runs.join(', ')}]`])
    assert.deepEqual(await regionsOf(counts), await regionsOf(runs));
});

test('COCO: annotations that cannot be interpreted are rejected with the specific problem', async () => {
  for (const [annotation, wanted, message] of [
    [rle([524, 5, 10]), 'outlines', /add up to 539 pixels/],
    [rle('524 5'), 'masks', /invalid RLE counts/],
    [rle(runs, [100, 50]), 'outlines', /size \[100, 50\]; expected \[50, 100\]/],
    [{ bbox_mode: 4 }, 'boxes', /bbox_mode 4/],
    [{ bbox: [1, 2, 3, 4, 45] }, 'boxes', /5 numbers in bbox/],
    [{ bbox: [5, 5, 0, 0], keypoints: [5, 5, 2, 0, 0, 0] }, 'points', /1 box of zero width or height/],
  ] as const)
    await assert.rejects(loadImages(await cocoWith(annotation, twoPoints), wanted), { code: 'DataInvalid', message });
});

test('a suspicious COCO annotation, such as a polygon outside its bounding box, causes a warning', async () => {
  for (const [annotation, wanted, message] of [
    [{ segmentation: [[60, 10, 80, 10, 80, 30]] }, 'outlines', /does not lie in its box/],
    [{ segmentation: [[10, 10, 20, 10, 20, 20]] }, 'boxes', /two corners/],
    [{ bbox: [0.1, 0.1, 0.5, 0.5] }, 'boxes', /normalized/],
    [
      {
        keypoints: [
          [80, 20, 2],
          [90, 20, 2],
        ],
      },
      'points',
      /keypoints far from the box/,
    ],
  ] as const)
    assertMessages((await loadImages(await cocoWith(annotation, twoPoints), wanted)).warnings, [message]);
});

test('COCO: skeleton links to keypoints that do not exist are dropped and counted', async () => {
  const folder = await cocoWith(
    { keypoints: [12, 12, 2, 20, 20, 2] },
    {
      ...twoPoints,
      skeleton: [
        [1, 2],
        [1, 3],
        [1, 1.5],
        [-1, 2],
      ],
    },
  );
  const { column, warnings } = await listSamplesAt(folder, 'data', { of: imageModality, labels: 'points' });
  assert.deepEqual(column.skeleton?.links, [[0, 1]]);
  assertMessages(warnings, [/3 skeleton link annotations/]);
});

test('YOLO pose labels are not mistaken for polygons if the dataset does not declare kpt_shape', async () => {
  const folder = await folderWith({
    'classes.txt': 'cat',
    'a.txt': '0 .5 .5 .2 .2 .5 .5 2 .4 .4 1\n0 .2 .2 .2 .2 .2 .2 1 0 0 0',
  });
  const found = await loadImages(folder);
  assert.deepEqual(boxLines(found), ['a.jpg cat 40 20 60 30', 'a.jpg cat 10 5 30 15']);
  assertMessages(found.warnings, [/2 keypoint annotations .*kpt_shape/]);
});

const bndbox = '<bndbox><xmin>1</xmin><ymin>2</ymin><xmax>30</xmax><ymax>40</ymax></bndbox>';
const vocText = `<annotation><object><name>cat</name>${bndbox}</object>
<object id="2"><name>dog</name><difficult>true</difficult>${bndbox}</object></annotation>`;

test('Pascal VOC: object elements with XML attributes are read', async () => {
  const folder = await folderWith({ 'a.xml': vocText });
  assert.deepEqual(boxLines(await loadImages(folder)), ['a.jpg cat 1 2 30 40', 'a.jpg ~dog 1 2 30 40']);
  await assert.rejects(loadImages(await folderWith({ 'a.xml': vocText.slice(0, -30) })), /no complete <annotation>/);
});

test('images listed in dev.txt form the validation set', async () => {
  const folder = await folderWith({
    'a.xml': vocText,
    'b.xml': vocText,
    'b.jpg': image,
    'train.txt': 'a',
    'dev.txt': 'b',
  });
  const { taken } = await loadImages(folder);
  assert.deepEqual(
    taken.map(({ set }) => set),
    ['train', 'validation'],
  );
});
