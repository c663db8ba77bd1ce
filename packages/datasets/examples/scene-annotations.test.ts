import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sceneAnnotations } from './scene-annotations.ts';

test('generated scenes are annotated with COCO boxes and column-major RLE masks', () => {
  const list = sceneAnnotations(['cat', 'dog']);
  const image = { width: 4, height: 3, data: new Uint8Array(36) };
  const owners = Int8Array.from([...[-1, 0, 0, -1], ...[-1, 0, 1, 1], ...[-1, -1, 1, -1]]);
  list.add('1.png', { image: image as never, labels: ['dog', 'cat'], owners, sources: [] });
  list.add('2.png', {
    image: image as never,
    labels: ['cat'],
    owners: Int8Array.from({ length: 12 }, () => 0),
    sources: [],
  });
  list.add('3.png', { image: image as never, labels: [], owners: new Int8Array(12).fill(-1), sources: [] });
  const { images, annotations, categories } = list.coco;
  assert.deepEqual(
    categories.map(({ id, name }) => [id, name]),
    [
      [1, 'cat'],
      [2, 'dog'],
    ],
  );
  assert.deepEqual(
    images.map(({ id, file_name, width, height }) => [id, file_name, width, height]),
    [
      [1, '1.png', 4, 3],
      [2, '2.png', 4, 3],
      [3, '3.png', 4, 3],
    ],
  );
  assert.deepEqual(
    annotations.map((one) => [one.id, one.image_id, one.category_id, one.iscrowd, one.area, one.bbox]),
    [
      [1, 1, 2, 0, 3, [1, 0, 2, 2]],
      [2, 1, 1, 0, 3, [2, 1, 2, 2]],
      [3, 2, 1, 0, 12, [0, 0, 4, 3]],
    ],
  );
  assert.deepEqual(
    annotations.map(({ segmentation }) => segmentation),
    [
      { size: [3, 4], counts: [3, 2, 1, 1, 5] },
      { size: [3, 4], counts: [7, 2, 1, 1, 1] },
      { size: [3, 4], counts: [0, 12] },
    ],
  );
});

test('generated keypoints are marked as visible, occluded or outside the image', () => {
  const skeleton = {
    names: ['nose', 'left', 'right'],
    mirrored: [0, 2, 1],
    sigmas: [1, 1, 1],
    links: [[0, 2]],
  } as const;
  const points = [
    [0.54, 1.26, 1],
    [1.5, 0.5, 1],
    [2.5, 9, 1],
  ] as const;
  const image = { width: 4, height: 2, pixels: new Uint8Array(32), points };
  const unmoved = { xx: 1, xy: 0, yx: 0, yy: 1, left: 0, top: 0 };
  const sources = [unmoved, { ...unmoved, xx: -1, left: 4 }].map((map) => ({ image, map }));
  const list = sceneAnnotations(['doll'], skeleton);
  list.add('1.png', {
    image,
    labels: ['doll', 'doll'],
    owners: Int8Array.of(-1, 1, 1, -1, 0, -1, -1, 1),
    sources,
  });
  assert.deepEqual(
    list.coco.annotations.map((one) => [one.num_keypoints, one.keypoints?.join(' ')]),
    [
      [2, '0.5 1.3 2 1.5 0.5 1 0 0 0'],
      [2, '3.5 1.3 2 0 0 0 2.5 0.5 2'],
    ],
  );
  assert.deepEqual(list.coco.categories, [
    { id: 1, name: 'doll', supercategory: 'none', keypoints: skeleton.names, skeleton: [[1, 3]] },
  ]);
});
