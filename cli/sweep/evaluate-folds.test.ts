import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { evaluateFolds } from './evaluate-folds.ts';
import { writeTrained } from './testing/fake-trials.ts';
import { aSweepFile, aTrial, rateField, storeSweep } from './testing/stored-sweep.ts';

test('cross-validation reports pooled metrics only if all folds succeeded with the same hyperparameters', async (context) => {
  const named = { text: aTinyJob({ spec: { data: { split: undefined } } }), fileName: 'job.yaml' };
  const { out, record } = await storeSweep(await temporaryFolder(context), { named });
  for (const number of [1, 2]) await writeTrained(sweepFiles(out).trial(number), 3 * number);
  const tested = [1, 2].map((number) => aTrial(number, 0.5, { test: { loss: 1 } }));
  const folds = { 'data.split.fold': { values: ['1/3', '2/3', '3/3'] } };
  const judged = (parameters: object, trials = tested) =>
    evaluateFolds(out, { ...record, text: aSweepFile({ parameters, testAll: true }), trials });
  assert.equal((await judged(folds))?.count, 20);
  assert.equal(await judged(folds, [...tested, aTrial(3, 0, { state: 'failed' })]), null);
  assert.equal(await judged({ ...folds, [rateField]: { values: [0.1, 0.2] } }), null);
});
