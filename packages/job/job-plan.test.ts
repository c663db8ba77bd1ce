import assert from 'node:assert/strict';
import { test } from 'node:test';
import { smallestImage } from '@thaw/graph/builtin-models.ts';
import { epochsOf, type StagePlan, stepsInEpoch, totalSteps } from './job-plan.ts';

const aStage = (steps: number): StagePlan => ({ stepsPerEpoch: 10, steps }) as StagePlan;

test("a stage's last epoch is shortened so that the stage runs exactly its planned number of steps", () => {
  assert.deepEqual(
    [20, 21, 9].map((steps) => epochsOf(aStage(steps))),
    [2, 3, 1],
  );
  assert.deepEqual(
    [0, 1, 2].map((epoch) => stepsInEpoch(aStage(21), epoch)),
    [10, 10, 1],
  );
  assert.equal(stepsInEpoch(aStage(20), 1), 10);
  assert.equal(totalSteps({ stages: [aStage(21), aStage(9)] }), 30);
});

test('the minimum image size is 75 for Inception and 32 for other built-in models', () => {
  for (const name of ['vgg19', 'resnet50', 'mobilenetV2', 'efficientnetB0'])
    assert.equal(smallestImage(`builtin:${name}`), 32, name);
  assert.deepEqual(['builtin:inceptionV3', 'builtin:vgg16', 'vgg16'].map(smallestImage), [75, 32, undefined]);
});
