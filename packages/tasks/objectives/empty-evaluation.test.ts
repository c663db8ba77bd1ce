import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { objectiveOf } from '../tasks.ts';
import { evaluated } from './testing/evaluated.ts';

for (const [task, figures] of [
  ['objectDetection', { map: 0, map50: 0 }],
  ['actionDetection', { momentMap: 0, map50: 0 }],
  ['semanticSegmentation', { meanIou: 0, pixelAccuracy: 0 }],
  ['tokenClassification', { entityF1: 0, tokenAccuracy: 0 }],
  ['videoTagging', { averagePrecision: 0, microF1: 0, macroF1: 0 }],
] as const) {
  test(`an evaluation of ${task} without readable samples is valid and has metrics of 0`, () => {
    const objective = objectiveOf(task);
    const { metrics, problem } = evaluated(objective, { outputs: 5, grid: { height: 1, width: 1 }, scale }, []);
    assert.deepEqual([metrics, problem], [{ loss: 0, ...figures, count: 0 }, null]);
    assert.deepEqual(Object.keys(objective.metrics).sort(), Object.keys(figures).sort());
  });
}
