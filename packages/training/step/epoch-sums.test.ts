import assert from 'node:assert/strict';
import { it } from 'node:test';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { addRound } from './epoch-sums.ts';

it('a sum that is NaN is reported without a limit', () => {
  const location = { directive: { stage: 0 }, runtime: { stage: { name: 'head' } } };
  const outcome = { round: { first: 1, last: 1 }, reduced: { loss: Number.NaN }, metrics: {}, stepsSkipped: 0 };
  assert.throws(() => addRound(location as never, noSums, outcome as never), {
    code: 'NonFinite',
    message: /loss .* is NaN$/,
  });
});
