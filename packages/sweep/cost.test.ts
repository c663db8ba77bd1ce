import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type SweepShape, sweepCost } from './cost.ts';
import { sweepSchema } from './schema.ts';

const parameters = { 'data.augment': { values: [1, 2] }, 'train.l2': { values: [0, 0.1, 0.2, 0.3, 0.4, 0.5] } };
const shape: SweepShape = {
  sharedStages: 1,
  sharedEpochs: 8,
  epochs: 9,
  metric: 'accuracy',
  order: Object.keys(parameters),
  early: ['data.augment'],
};
const spec = (more: object) =>
  sweepSchema.shape.spec.omit({ job: true }).parse({ parameters, ...more }) as Parameters<typeof sweepCost>[0];

it("a sweep's estimated epoch total excludes epochs saved by stopping trials early or reusing stages", () => {
  const price = sweepCost(spec({ halving: {} }), shape);
  // Twelve trials for one epoch, four for two more, one for the last six; the head is trained for each augmentation.
  assert.deepEqual(price, {
    trials: 12,
    rungs: [1, 3],
    rounds: [
      { trials: 12, epochs: 1 },
      { trials: 4, epochs: 2 },
      { trials: 1, epochs: 6 },
    ],
    sharedRuns: 2,
    epochs: 12 + 4 * 2 + 6 + 16,
    wholeEpochs: 12 * 17,
  });
  assert.equal(sweepCost(spec({}), shape).epochs, 12 * 9 + 16);
  assert.equal(sweepCost(spec({}), { ...shape, sharedStages: 0, sharedEpochs: 0 }).epochs, 12 * 9);
  assert.equal(sweepCost(spec({}), { ...shape, sharedStages: 0 }).sharedRuns, 0);
  assert.equal(sweepCost(spec({ trials: 1 }), shape).sharedRuns, 1);
});
