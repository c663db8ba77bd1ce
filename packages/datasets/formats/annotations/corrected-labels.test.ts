// Annotations that are easily misread: rotated boxes and 64-bit ids.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { boxLines, loadImages, photograph } from './testing/load-images.ts';

const size = { width: 10, height: 8 };
const image = await photograph(size);
const images = [{ id: 1, file_name: 'a.jpg', ...size }];
const categories = [{ id: 1, name: 'cat' }];
const annotation = { image_id: 1, category_id: 1, bbox: [2, 3, 6, 2] };
const coco = (one: object): string => JSON.stringify({ images, categories, annotations: [{ ...annotation, ...one }] });
const voc = (rotation: string): string =>
  `<annotation><object><name>cat</name><bndbox><xmin>2</xmin><ymin>3</ymin><xmax>8</xmax><ymax>5</ymax></bndbox>
  <attributes><attribute><name>rotation</name><value>${rotation}</value></attribute></attributes></object></annotation>`;
const corners = [
  [4, 1],
  [6, 1],
  [6, 7],
  [4, 7],
];
const rectangle = { label: 'dog', shape_type: 'rectangle', points: [corners[0], corners[2]] };
const shapes = [rectangle, { label: 'cat', shape_type: 'rotation', points: corners }];
/** Two ids that are one number in JavaScript. */
const longIds = coco({ image_id: '#9' })
  .replace('"id":1,"file_name"', '"id":1234567890123456789,"file_name"')
  .replace('"#9"', '1234567890123456789');

const cases: readonly (readonly [what: string, file: string, text: string, lines: string[]])[] = [
  [
    'a rotated box in a CVAT COCO export',
    'result.json',
    coco({ segmentation: [], attributes: { occluded: false, rotation: 90 } }),
    ['cat 4 1 6 7'],
  ],
  [
    'a polygon with a rotation attribute',
    'result.json',
    coco({ segmentation: [[2, 3, 8, 3, 8, 5]], attributes: { rotation: 90 } }),
    ['cat 2 3 8 5'],
  ],
  ['a rotated box in a CVAT Pascal VOC export', 'a.xml', voc('270.0'), ['cat 4 1 6 7']],
  ['a box that was not rotated', 'a.xml', voc('0.0'), ['cat 2 3 8 5']],
  [
    'a box that was rotated in X-AnyLabeling',
    'a.json',
    JSON.stringify({ imagePath: 'a.jpg', shapes }),
    ['dog 4 1 6 7', 'cat 4 1 6 7'],
  ],
  ['a 64-bit image id', 'result.json', longIds, ['cat 2 3 8 5']],
];

for (const [what, file, text, lines] of cases) {
  test(`an annotation file with ${what} yields the correct box coordinates`, async (context) => {
    const root = await folderWith(context, { [file]: text, 'a.jpg': image });
    assert.deepEqual(
      boxLines(await loadImages(root)),
      lines.map((line) => `a.jpg ${line}`),
    );
  });
}

test('64-bit ids that differ only in their last digits identify different images', async (context) => {
  const root = await temporaryFolder(context);
  const text = JSON.stringify({
    images: ['b', 'a'].map((name, i) => ({ id: `#${i}`, file_name: `${name}.jpg`, ...size })),
    categories: [
      { id: '#0', name: 'cat' },
      { id: '#1', name: 'dog' },
    ],
    annotations: [{ image_id: '#1', category_id: '#1', bbox: [2, 3, 6, 2] }],
  }).replace(/"#(\d)"/g, '123456789012345678$1');
  await writeFiles(root, { 'result.json': text, 'a.jpg': image, 'b.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg dog 2 3 8 5']);
});
