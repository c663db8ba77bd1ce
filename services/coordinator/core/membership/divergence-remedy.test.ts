import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPlan, JobDriver } from '../../testing/builders.ts';
import { withStage } from '../state/state.ts';
import { failWith } from './failing.ts';

it('the remedy for NonFinite starts from the rate after the restarts, unless the user has corrected it since', () => {
  const plan = aPlan({ replicas: 1, lowerRates: ['none'], restartedLowerRates: [['one'], ['two']] });
  const { state } = new JobDriver(plan).gather(1);
  const remedy = (steps: readonly number[], corrections: readonly object[] = []) => {
    const restarted = withStage(
      { ...state, plan: { ...plan, corrections } as never },
      { restarts: steps.map((step) => ({ step })) as never },
    );
    return failWith(restarted, 0, 'NonFinite', 'NaN').state.failure?.message.split(' ').at(-1);
  };
  const corrected = [{ field: 'learningRate', stage: plan.stages[0]?.name, step: 9 }];
  assert.deepEqual(
    [remedy([]), remedy([3]), remedy([3, 6]), remedy([3, 6], corrected)],
    ['none', 'one', 'two', 'none'],
  );
});
