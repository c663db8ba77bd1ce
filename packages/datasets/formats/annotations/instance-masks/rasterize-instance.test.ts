import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { type InstanceMask, maskArea, rleCountsOf } from '@thaw/common/labels/instance-mask.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from '../../../guessing/guess-job.ts';
import { drawnByCoco, drawnSize } from '../testing/drawn-by-coco.ts';
import { loadImages, photograph } from '../testing/load-images.ts';
import { rasterizeInstance } from './rasterize-instance.ts';

const size = { width: 10, height: 8 };
const image = await photograph(size);

test('YOLO polygons become instance masks, and an object with only a box is ignored', async (context) => {
  const root = await temporaryFolder(context);
  const lines = '0 0.1 0.25 0.5 0.25 0.5 0.75 0.1 0.75\n0 0.8 0.5 0.2 0.25\n';
  await writeFiles(root, { 'a.jpg': image, 'classes.txt': 'cat\n', 'a.txt': lines });
  const { taken, warnings } = await loadImages(root, 'outlines');
  const boxes = taken.flatMap(({ regions }) => (regions.kind === 'boxes' ? regions.boxes : []));
  assert.deepEqual(
    boxes.map(({ instanceMask, isIgnored }) => [maskArea(instanceMask as InstanceMask), isIgnored]),
    [
      [16, false],
      [4, true],
    ],
  );
  assert.match(warnings.join(), /1 object .*no polygon/);
  assert.deepEqual(Object.keys((await guessJob(root)).alternatives ?? {}), ['instanceSegmentation']);
});

test('instance segmentation rejects a dataset that has only boxes, suggesting object detection', async (context) => {
  const root = await folderWith(context, { 'a.jpg': image, 'classes.txt': 'cat\n', 'a.txt': '0 0.5 0.5 0.2 0.25\n' });
  await assert.rejects(loadImages(root, 'outlines'), /1 box .*task: objectDetection/);
});

test('an RLE instance mask with a lower resolution than its image is upscaled to the image size', () => {
  const runs = { width: 5, height: 4, counts: [5, 2, 13] };
  assert.deepEqual(rasterizeInstance({ runs, edges: [2, 2, 4, 6] }, size).borders, [18, 22, 26, 30]);
});

for (const [what, polygons, counts] of drawnByCoco) {
  test(`the instance mask matches pycocotools exactly: ${what}`, () => {
    const instanceMask = rasterizeInstance({ polygons, edges: [0, 0, 1, 1] }, drawnSize);
    assert.deepEqual(rleCountsOf(instanceMask, drawnSize.width), decodeCocoRle(counts));
  });
}

test('instance mask rasterization prefers polygons over RLE, and RLE over the bounding box', () => {
  const runs = { ...size, counts: [9, 2, 69] };
  for (const [object, borders] of [
    [{ edges: [1, 2, 3, 5] }, [10, 13, 18, 21]],
    [{ edges: [0, 0, 1, 1], runs }, [9, 11]],
    [{ edges: [0, 0, 1, 1], runs, polygons: [[2, 0, 3, 0, 3, 4, 2, 4]] }, [16, 20]],
    [{ edges: [0, 0, 1, 1], runs: { ...size, counts: [78, 2] } }, [78, 80]],
    [{ edges: [9, 6, 10, 8], runs: { ...size, counts: [78, 10] } }, [78, 80]],
    [{ edges: [2, 1, 4, 3], runs: { width: 5, height: 8, counts: [9, 2, 29] } }, [17, 19, 25, 27]],
    [{ edges: [1, 2, 2, 6], runs: { width: 10, height: 4, counts: [5, 2, 33] } }, [10, 14]],
  ] as const)
    assert.deepEqual(rasterizeInstance(object, size), { height: 8, borders }, JSON.stringify(object));
});

test('instance segmentation rejects a dataset with only crowd annotations, suggesting a CVAT export format', async (context) => {
  const root = await temporaryFolder(context);
  const list = {
    images: [{ id: 1, file_name: 'a.jpg' }],
    categories: [{ id: 1, name: 'cat' }],
    annotations: [{ image_id: 1, category_id: 1, iscrowd: 1, segmentation: { size: [8, 10], counts: [9, 2, 69] } }],
  };
  await writeFiles(root, { 'a.jpg': image, 'result.json': JSON.stringify(list) });
  await assert.rejects(loadImages(root, 'outlines'), /crowd.*"CVAT for images"/);
});
