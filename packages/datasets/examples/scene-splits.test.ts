import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { loadImages } from '../formats/annotations/testing/load-images.ts';
import { sceneAnnotations } from './scene-annotations.ts';
import { loadImage, writeSplit } from './scene-splits.ts';

const square = (...color: readonly number[]) => ({
  width: 16,
  height: 16,
  pixels: Buffer.alloc(1024, Buffer.from([...color, 255])),
});

test('the synthetic detection example is written as valid COCO data whose boxes match the drawn objects', async (context) => {
  const work = await temporaryFolder(context);
  const parts = { objects: new Map([['red', [square(255, 0, 0)]]]), photographs: [square(0, 120, 0)] };
  await writeSplit(work, { folder: 'valid', images: 1, side: [0.2, 0.2], ...parts }, sceneAnnotations(['red']));
  const folder = path.join(work, 'valid');
  assert.deepEqual((await readdir(folder)).sort(), ['0001.jpg', '_annotations.coco.json']);
  const { width, height, pixels } = await loadImage(path.join(folder, '0001.jpg'));
  assert.deepEqual([width, height, pixels.length], [480, 360, 480 * 360 * 4]);
  const { taken, names, warnings } = await loadImages(folder);
  assert.deepEqual([names, warnings], [['red'], []]);
  for (const { edges } of taken.flatMap(({ regions }) => (regions.kind === 'boxes' ? regions.boxes : []))) {
    const [left, top, right, bottom] = edges;
    const [red = 0, green = 0] = pixels.subarray(4 * (((top + bottom) >> 1) * width + ((left + right) >> 1)));
    assert.ok(red > 200 && green < 50, `${red} and ${green} in the middle of ${edges}`);
  }
});
