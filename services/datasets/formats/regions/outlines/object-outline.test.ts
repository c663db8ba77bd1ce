import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Outline, pixelsOf } from '@thaw/common/data/outline.ts';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from '../../../guess-job.ts';
import { photograph, takePictures } from '../testing/take-pictures.ts';
import { objectOutline } from './object-outline.ts';

const size = { width: 10, height: 8 };
const picture = await photograph(size);

test('polygons of YOLO become outlines, and an object with a box alone is ignored', async (context) => {
  const root = await temporaryFolder(context);
  const lines = '0 0.1 0.25 0.5 0.25 0.5 0.75 0.1 0.75\n0 0.8 0.5 0.2 0.25\n';
  await writeFiles(root, { 'a.jpg': picture, 'classes.txt': 'cat\n', 'a.txt': lines });
  const { taken, warnings } = await takePictures(root, 'outlines');
  const boxes = taken.flatMap(({ regions }) => (regions.kind === 'boxes' ? regions.boxes : []));
  assert.deepEqual(
    boxes.map(({ outline, isIgnored }) => [pixelsOf(outline as Outline), isIgnored]),
    [
      [16, false],
      [4, true],
    ],
  );
  assert.match(warnings.join(), /1 object with a box and no outline/);
  assert.deepEqual((await guessJob(root)).beside, ['outlines']);
});

test('a set of boxes alone is refused with the task that learns from them', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'a.jpg': picture, 'classes.txt': 'cat\n', 'a.txt': '0 0.5 0.5 0.2 0.25\n' });
  await assert.rejects(
    takePictures(root, 'outlines'),
    /1 boxes and no outline.*task: objectDetection learns from boxes/,
  );
});

test('run lengths of a smaller picture are stretched to the one that is there', () => {
  const runs = { width: 5, height: 4, counts: [5, 2, 13] };
  assert.deepEqual(objectOutline({ runs, edges: [2, 2, 4, 6] }, size).borders, [18, 22, 26, 30]);
});
