import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import { stageStepsMax, stepsPerEpoch } from './steps.ts';

test('an epoch has enough steps to cover the largest data shard, at one micro-batch per step', () => {
  const shards = fc.array(fc.nat(60), { minLength: 1, maxLength: 9 }).filter((sizes) => sizes.some((size) => size > 0));
  fc.assert(
    fc.property(shards, fc.integer({ min: 1, max: 20 }), (sizes, microBatch) => {
      let left = sizes;
      let steps = 0;
      for (; left.some((size) => size > 0); steps++) left = left.map((size) => size - microBatch);
      assert.equal(stepsPerEpoch(sizes, microBatch), steps);
    }),
  );
});

test("a stage's step count is either given directly or equals epochs times steps per epoch", () => {
  assert.equal(stageStepsMax({ length: { kind: 'steps', steps: 5 } }, 3), 5);
  assert.equal(stageStepsMax({ length: { kind: 'epochs', epochs: 5 } }, 3), 15);
});
