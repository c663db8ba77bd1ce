import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { aPlan } from '../../testing/builders.ts';
import { evaluatedModel } from './evaluated-model.ts';

test("the evaluation for forgetting uses the pretrained model's classes, not those of the new task", () => {
  const plan: JobPlan = aPlan({ classes: 3, retention: { classes: 1000, maxDrop: null, onExceed: 'stop' } });
  const outputsOf = (set: Parameters<typeof evaluatedModel>[1], given = plan) => {
    const { objective, outputs } = evaluatedModel(given, set);
    return [objective.labels, outputs];
  };
  assert.deepEqual(
    [outputsOf('validation'), outputsOf('retention')],
    [
      ['classes', 3],
      ['classes', 1000],
    ],
  );
  assert.deepEqual(outputsOf('test', { ...plan, task: 'objectDetection' }), ['boxes', 3]);
  assert.equal(outputsOf('retention', { ...plan, task: 'objectDetection' })[0], 'classes');
});
