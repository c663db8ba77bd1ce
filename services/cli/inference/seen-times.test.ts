import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { seenTimes } from './seen-times.ts';

test('the places of an answer last as long as their windows, and the video as long as its file says', async (context) => {
  const file = await writeVideo(await temporaryFolder(context), { name: 'a.mp4', seconds: 2 });
  // Four windows of half a second have eight places of three numbers, so that ten places last two and a half seconds.
  const graph = { layers: [{ path: 'out', outputShape: [8, 3] }], output: 'out' } as never;
  const model = { task: 'actionDetection', graph, windowing: { seconds: 0.5, count: 4, settings: {} } } as const;
  const { grid, size, placement, scoreMin } = await seenTimes(model, {
    file,
    outputs: new Float32Array(30),
    scoreMin: 0.1,
  });
  assert.deepEqual(
    [grid, size],
    [
      { width: 10, height: 1 },
      { width: 2, height: 1 },
    ],
  );
  assert.deepEqual([placement.width, placement.height, scoreMin], [2.5, 1, 0.1]);
});
