import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { timeContext } from './localizer.ts';

test("action detection converts the model's output time steps to seconds", async (context) => {
  const file = await writeVideo(await temporaryFolder(context), { name: 'a.mp4', seconds: 2 });
  // Four windows of 0.5 s have eight time steps of three outputs, so ten time steps last 2.5 s.
  const graph = { layers: [{ path: 'out', outputShape: [8, 3] }], output: 'out' } as never;
  const model = { task: 'actionDetection', graph, windowing: { seconds: 0.5, count: 4, settings: {} } } as const;
  const { grid, size, placement, scoreMin } = await timeContext(model, {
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
