import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Report, StageReport } from '@thaw/results/report.ts';
import { resolvedTinyJob } from '../../../test/support/fixtures/resolved-tiny-job.ts';
import { adviceFor } from './advice.ts';

const failed = [{ kind: 'noBetterThanBaseline', reason: '' }] as const;
const samples = { train: 48, validation: 6, test: 6 };

/** Stages of two epochs with a falling loss, which end at these validation accuracies. */
function advice(
  accuracies: readonly number[],
  options: { concerns?: Report['concerns']; last?: object; hasPreset?: boolean } = {},
) {
  const listed = accuracies.map((_, i) => ({ name: `s${i}`, trainable: ['**'], epochs: 2 }));
  const job = resolvedTinyJob({ spec: { train: { schedule: { stages: listed } } } });
  const stages = accuracies.map((accuracy, i) => {
    const history = [2, 1].map((loss, epoch) => ({
      epoch,
      loss,
      validation: { accuracy, loss: loss / accuracy, count: 100 },
    }));
    const own = i === accuracies.length - 1 && options.last;
    return { name: `s${i}`, steps: 12, epochs: 2, best: { epoch: 1 }, history, ...own } as unknown as StageReport;
  });
  return adviceFor(job, { stages, samples, concerns: options.concerns ?? [] }, options.hasPreset);
}

const remedy = ['train.schedule.stages[1].learningRate=0.0001', 'train.schedule.stages[1].onWorse=rollback'];

it('a stage that has ruined the model gets a lower rate and a rollback, even if the model beats chance', () => {
  assert.deepEqual(advice([1, 0.5], { concerns: failed })?.set, remedy);
  assert.deepEqual(advice([0.95, 0.7])?.set, remedy);
  assert.deepEqual(advice([0.95, 0.5, 0.55])?.set, remedy, 'a later stage does not hide it');
});

it('a repaired or slight drop is no ruin', () => {
  for (const accuracies of [
    [0.9, 0.5, 0.9],
    [0.9, 0.88],
  ])
    assert.doesNotMatch(advice(accuracies)?.reason ?? '', /ruined/);
});

it('the advice for a preset names the rate that was used last', () => {
  const found = advice([1, 0.5], { hasPreset: true, last: { restarts: [{ nextLearningRate: 0.005 }] } });
  assert.match(found?.reason ?? '', /learning rate of 0\.005.*lower the learning rate/);
  assert.equal(found?.set, undefined);
});

it('a ruin that was rolled back, or that of an only stage, gets a lower rate instead of more epochs', () => {
  assert.deepEqual(advice([0.9, 0.5], { last: { rolledBack: {} } })?.set, remedy.slice(0, 1));
  const only = advice([0.5], { concerns: failed });
  assert.match(only?.reason ?? '', /learning rate of 0\.02.*after a head stage/);
  assert.equal(only?.set, undefined);
});
