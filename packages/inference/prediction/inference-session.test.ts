import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { engineClass, scriptedModels } from '@thaw/cli/testing/scripted-processes.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { withInferenceContext } from '../inference-context.ts';
import type { UnreadableName } from '../inputs/list-files.ts';
import { UnreadableSamples } from '../inputs/unreadable-samples.ts';
import { runInferenceSession } from './inference-session.ts';

/** Predicts this many files. `haste` records the flags for low-latency, unbatched inference. */
async function ask(context: TestContext, task: TaskName, count: number, unreadable: UnreadableName[] = []) {
  const haste: unknown[] = [];
  scriptedModels(context, {
    open({ model }) {
      haste.push(model.isBrief, !model.isExact);
      return { engineClass };
    },
    predict({ isSoon, samples }) {
      haste.push(isSoon);
      return { predictions: samples.map(() => ({ kind: 'unreadable', reason: 'is torn' })) };
    },
  });
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const result = { task, graph: { layers: [] }, weights: new Map(), preprocessing: {} } as never;
  const files = Array.from({ length: count }, (_, i) => ({ name: `${i}`, file: `/${i}` }));
  const refused = new UnreadableSamples(world, unreadable);
  const session = { result, device: { engine: 'cpu' }, regions: null, files, unreadable: refused } as const;
  await withInferenceContext(world, (work) => runInferenceSession(work, session, { onPrediction: () => undefined }));
  refused.end(count + unreadable.length);
  return { haste, world };
}

for (const [task, count, isSoon] of [
  ['imageClassification', 4, true],
  ['imageClassification', 5, false],
  ['actionDetection', 1, false],
] as const) {
  test(`${task} inference on ${count} input(s) is computed ${isSoon ? 'unbatched' : 'exactly as in training'}`, async (context) => {
    const { haste, world } = await ask(context, task, count);
    assert.deepEqual([haste, world.stderrText().match(/is torn/g)?.length], [[isSoon, isSoon, isSoon], count]);
  });
}

test('inference reports the errors without loading the model if no input file is readable', async (context) => {
  const { haste, world } = await ask(context, 'imageClassification', 0, [{ name: 'a.png', reason: 'does not exist' }]);
  assert.deepEqual(
    [haste, world.stderrText(), world.status()],
    [[], 'a.png does not exist\n1 of 1 could not be read\n', 1],
  );
});
