import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { engineClass, scriptedModels } from '@thaw/cli/testing/scripted-processes.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { UnreadableName } from '../inputs/list-files.ts';
import { withInferenceSession } from './inference-session.ts';

/** Predicts this many files. `haste` records the flags for low-latency, unbatched inference. */
async function ask(context: TestContext, task: TaskName, count: number, unreadable: UnreadableName[] = []) {
  const haste: unknown[] = [];
  scriptedModels(context, {
    open({ model }) {
      haste.push(model.isBrief, !model.isExact);
      return { engineClass };
    },
    predict({ isSoon }) {
      haste.push(isSoon);
      return { predictions: [] };
    },
  });
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const result = { task, graph: { layers: [] }, weights: new Map(), preprocessing: {} } as never;
  const files = Array.from({ length: count }, (_, i) => ({ name: `${i}`, file: `/${i}` }));
  await withInferenceSession(
    world,
    { result, engine: 'cpu', files, unreadable, folder: '/' },
    async ({ inference }) => {
      await inference.predict([]);
    },
  );
  return { haste, world };
}

for (const [task, count, isSoon] of [
  ['imageClassification', 4, true],
  ['imageClassification', 5, false],
  ['actionDetection', 1, false],
] as const) {
  test(`${task} inference on ${count} input(s) is computed ${isSoon ? 'unbatched' : 'exactly as in training'}`, async (context) => {
    const { haste, world } = await ask(context, task, count);
    assert.deepEqual([haste, world.status()], [[isSoon, isSoon, isSoon], 0]);
  });
}

test('inference reports the errors without loading the model if no input file is readable', async (context) => {
  const { haste, world } = await ask(context, 'imageClassification', 0, [{ name: 'a.png', reason: 'does not exist' }]);
  assert.deepEqual(
    [haste, world.stderrText(), world.status()],
    [[], 'a.png does not exist\n1 of 1 could not be read\n', 1],
  );
});
