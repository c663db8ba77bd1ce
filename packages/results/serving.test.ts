import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { decideServing, servingText } from './serving.ts';

const golden = goldenFile(import.meta.url);

const plan = { serve: 'ifBetter', metric: 'loss', served: { run: 'a-1' } } as const;
const figures = (accuracy: number, loss: number, more = {}) => ({ accuracy, ...more, loss, count: 100 });

for (const [what, own, served, isServed, words] of [
  ['has a higher accuracy', figures(0.9, 0.5), figures(0.8, 0.4), true, 'accuracy 90.0 % vs. 80.0 %'],
  ['has a lower accuracy', figures(0.7, 0.3), figures(0.8, 0.4), false, 'accuracy 70.0 % vs. 80.0 %'],
  ['has the same accuracy and a lower loss', figures(1, 0.1), figures(1, 0.2), true, '%, loss 0.1000 vs. 0.2000'],
  ['ties with the served model', figures(0.8, 0.4), figures(0.8, 0.4), false, 'no better than a-1'],
  ['has a lower error', { mae: 1, loss: 2, count: 9 }, { mae: 2, loss: 1, count: 9 }, true, 'MAE'],
  ['has NaN metrics', figures(Number.NaN, Number.NaN), figures(0.1, 9), false, 'no better'],
] as const) {
  it(`a recurring job ${isServed ? 'serves' : 'does not serve'} a new model that ${what}`, () => {
    const judged = decideServing(plan, own, served);
    assert.equal(judged.isServed, isServed);
    assert.ok(judged.reason.includes(words), judged.reason);
  });
}

it("a new model is not served if it is worse on the job's configured metric, even with higher accuracy", () => {
  const [own, served] = [figures(0.9, 1, { macroF1: 0.5 }), figures(0.8, 1, { macroF1: 0.7 })];
  assert.equal(decideServing({ ...plan, metric: 'macroF1' }, own, served).isServed, false);
});

it('serve: always serves a new model even if it is worse than the current one, unlike serve: ifBetter', () => {
  for (const served of [figures(1, 0), undefined]) {
    const judged = (serve: 'ifBetter' | 'always') =>
      decideServing({ ...plan, serve }, figures(0.5, 1), served).isServed;
    assert.deepEqual([judged('ifBetter'), judged('always')], [false, true]);
  }
});

it('a recurring job serves its first trained model, however poor the metrics', () => {
  const judged = decideServing({ serve: 'ifBetter', metric: 'loss' }, figures(0, 9));
  assert.deepEqual([judged.isServed, judged.before], [true, undefined]);
  assert.match(judged.reason, /first/);
});

it('a recurring job explains why it does or does not serve a new model', () => {
  const said = (serve: 'ifBetter' | 'always', served?: Metrics) =>
    servingText(decideServing({ ...plan, serve }, figures(0.5, 1), served));
  golden('always, better', said('always', figures(0.25, 1)));
  golden('always, worse', said('always', figures(0.75, 1)));
  golden('ifBetter, worse', said('ifBetter', figures(0.75, 1)));
  golden('always, untested', said('always'));
  golden('ifBetter, untested', said('ifBetter'));
});

it('a recurring job compares the new and the served model by test loss if there is no other metric', () => {
  const test = { loss: 2, count: 9 };
  const { reason, ...decision } = decideServing(plan, test, test);
  assert.deepEqual(decision, { isServed: false, before: { run: 'a-1', test } });
  assert.match(reason, /a-1 .*: loss 2\.0000 \S+ 2\.0000$/);
});
