import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { ownSweepFiles, sweepFiles } from '@thaw/results/sweep-files.ts';
import { settingsText, settingText, shortNames } from '@thaw/sweep/settings-text.ts';
import { progressOf } from '@thaw/sweep/trial-progress.ts';
import { sweepProgress } from './sweep-progress.ts';

test('sweep progress abbreviates each hyperparameter path to its shortest unique suffix', () => {
  const fields = ['train.optimizer.adam.learningRate', 'train.schedule.stages[0].epochs', 'data.epochs', 'epochs'];
  assert.deepEqual([...shortNames(fields).values()], ['learningRate', 'stages[0].epochs', 'data.epochs', 'epochs']);
  assert.equal(settingsText({ 'train.l2': 0.003, 'data.augment': [{ flip: {} }] }), 'l2 0.003, augment [{flip:{}}]');
  assert.deepEqual(['a b', ['a', 1], null].map(settingText), ['a b', '[a,1]', 'null']);
});

const judged = [
  { epoch: 0, stage: 0, validation: { loss: 0.1, accuracy: 0.9, count: 1 } },
  { epoch: 1, stage: 1, validation: { loss: 0.4, accuracy: 0.8, count: 1 } },
  { epoch: 2, stage: 1, validation: { loss: 0.3, accuracy: 0.8, count: 1 } },
  { epoch: 3, stage: 1, validation: null },
];

test("a finished trial's score is the best validation metric of its last training stage", () => {
  const soFar = { judged, epochs: 4, metric: 'accuracy' };
  assert.deepEqual(progressOf({ ...soFar, isTrained: true }).standing, { epochs: 4, value: 0.8, loss: 0.3 });
  assert.deepEqual(progressOf({ ...soFar, isTrained: false }).standing, { epochs: 4, value: 0.9, loss: 0.1 });
  assert.equal(progressOf({ ...soFar, judged: [], isTrained: false }).standing, null);
  const byLoss = progressOf({ ...soFar, metric: 'loss', isTrained: true });
  assert.equal(byLoss.standing?.value, 0.3);
  assert.equal(progressOf({ ...soFar, metric: 'macroF1', isTrained: true }).standing, null);
});

test('sweep progress reports the best trial and how many trials have been tried', () => {
  const plan = {
    parsed: { sweep: { metadata: { name: 'rates' } } },
    rules: { trials: 9, isLessBetter: false },
    shape: { metric: 'accuracy' },
  } as unknown as Parameters<typeof sweepProgress>[0];
  const trial = (number: number, ...values: readonly number[]) => ({
    number,
    settings: { 'train.l2': number },
    standings: values.map((value, i) => ({ epochs: i + 1, value, loss: 1 })),
  });
  const trials = [trial(1, 0.5), trial(2, 0.25, 0.75), trial(3), { ...trial(4), failure: 'impossible' }];
  const { tried, best } = sweepProgress(plan, { trials, winner: undefined } as never);
  assert.equal(tried, '3/9');
  assert.deepEqual([best?.figure, best?.settings], ['accuracy 75.0 %', 'l2 2']);
  const progressWith = (more: object) => sweepProgress(plan, { trials: [{ ...trial(2, 0.5), ...more }] } as never);
  const chosen = { job: 'rates-2', figure: 'accuracy 50.0 %', settings: 'l2 2' };
  assert.deepEqual(progressWith({}), { tried: '1/9', best: chosen });
  assert.equal(progressWith({ test: { loss: 2, accuracy: Number.NaN } }).tested, 'loss 2.0000 ± –');
  assert.equal(sweepProgress(plan, { trials, winner: 1 } as never).best?.figure, 'accuracy 50.0 %');
  assert.deepEqual(sweepProgress(plan, { trials: [trial(1)], winner: undefined } as never), { tried: '0/9' });
});

test("a sweep's trial folders are named by trial number", () => {
  const files = sweepFiles('out');
  assert.deepEqual(
    [files.trial(7), files.trialJob(12)],
    [path.join('out', 'trials', '007'), path.join('out', 'trials', '012.yaml')],
  );
  assert.ok(!ownSweepFiles('out').includes(files.page));
  assert.deepEqual(
    [files.page, ...ownSweepFiles('out')].map((file) => path.relative('out', file)),
    ['report.html', 'sweep.json', '.thaw/sweep.json', 'best', 'best.yaml', 'trials'],
  );
});
