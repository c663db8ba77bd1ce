import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aStage } from '../../testing/builders.ts';
import type { StageRecord } from '../state/stage-record.ts';
import { likelySteps } from './likely-end.ts';

test('a stage with early stopping is expected to run more steps while its validation loss keeps improving', () => {
  const advanceOn = { metric: 'loss', mode: 'min', patience: 3, minDelta: 0 } as const;
  const plan = aStage({ advanceOn, stepsPerEpoch: 10, steps: 1000 });
  const open = { plan, left: 1000, isFirst: true, record: undefined };
  assert.equal(likelySteps({ ...open, plan: aStage() }), 1000);
  const near = (found: number, expected: number) =>
    assert.ok(Math.abs(found - expected) < 1e-9, `${found}, ${expected}`);
  // The soonest end is after four epochs: 40 steps.
  near(likelySteps(open), 40 ** 0.4 * 1000 ** 0.6);
  near(likelySteps({ ...open, isFirst: false }), 40 ** 0.75 * 1000 ** 0.25);
  const after = (losses: readonly number[], stale: number) => {
    const validated = losses.map((loss) => ({ validation: { loss, count: 1 } }));
    return { ...open, record: { epochs: validated, plateau: { best: 1, stale } } as unknown as StageRecord };
  };
  // Every epoch is better than the last: as late as it gets. None is: as soon.
  near(likelySteps(after([5, 4, 3, 2], 0)), 30 ** 0.1 * 1000 ** 0.9);
  near(likelySteps(after([1, 2, 2, 2], 2)), 10 ** 0.9 * 1000 ** 0.1);
  // Only the newest ten epochs count.
  near(likelySteps(after([9, 8, 7, ...new Array(10).fill(2)], 2)), 10 ** 0.9 * 1000 ** 0.1);
  assert.equal(likelySteps({ ...open, left: 5 }), 5);
});

test('a stage whose gains shrink quickly is expected to stop soon, however many epochs it may take', () => {
  const advanceOn = { metric: 'loss', mode: 'min', patience: 3, minDelta: 0.001 } as const;
  const plan = aStage({ advanceOn, stepsPerEpoch: 1, steps: 100 });
  const epochsLeft = (losses: readonly number[]) => {
    const epochs = losses.map((loss) => ({ validation: { loss, count: 1 } }));
    const record = { epochs, plateau: { best: losses.at(-1), stale: 0 } } as unknown as StageRecord;
    return Math.round(likelySteps({ plan, left: 96, isFirst: true, record }));
  };
  // A head on 20,000 clips.
  assert.equal(epochsLeft([1.7509, 1.5708, 1.5208, 1.5037]), 7);
  assert.equal(epochsLeft([1.75, 1.7, 1.65, 1.599]), 68);
});
