import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pageLines } from './live-page-link.ts';
import { progressText } from './progress-text.ts';

const progress = {
  stage: 0,
  stages: 2,
  stageName: 'head',
  epochInStage: 0,
  epochsInStage: 5,
  stepInEpoch: 3,
  stepsInEpoch: 24,
  phase: '',
  phaseDone: 0,
  phaseTotal: 0,
  phaseRemainingSeconds: 0,
  loss: 0.5,
  metrics: { accuracy: 0.75 },
  pace: 5000,
  paceUnit: 'tokens',
  remainingSeconds: 61,
  ratio: 0.129,
};
const status = { state: 'Training', reason: '', trainersReady: 2, trainersWanted: 2, guests: 1, progress };

const textOf = (changes: object = {}, ofProgress: object = {}) =>
  progressText({ ...status, progress: { ...progress, ...ofProgress }, ...changes } as never);

test('a progress line numbers stages and epochs from 1 and omits values that are not known yet', () => {
  assert.equal(
    textOf(),
    'stage 1 of 2 "head", epoch 1 of at most 5, step 3/24, training, loss 0.5000, accuracy 75.0 %, ' +
      '5000 tokens/s, 2/3 trainers, 12 % done, about 1:01 left in total',
  );
  assert.equal(
    textOf({}, { loss: 0, pace: 0, remainingSeconds: 0 }),
    'stage 1 of 2 "head", epoch 1 of at most 5, step 3/24, training, 2/3 trainers, 12 % done',
  );
  assert.equal(textOf({ state: 'Gathering', reason: '1 of 2 are there' }), 'gathering trainers: 1 of 2 are there');
  assert.equal(textOf({ state: 'Preparing', progress: null }), 'preparing');
});

test('the progress line starts with "testing" while features are computed for the test set', () => {
  const outlook = { operation: 'Testing', action: 'tested', bottleneck: 'decoding' };
  assert.equal(
    textOf({ state: 'Evaluating', reason: 'testing' }, { outlook, phase: 'features', phaseDone: 3, phaseTotal: 9 }),
    'testing: computing features 3/9, 2/3 trainers, bottleneck: decoding, 12 % done, about 1:01 left in total',
  );
});

test('the port-forwarding command for the live dashboard is printed on its own line', () => {
  assert.deepEqual(pageLines({ url: 'http://a/' }), ['live page: http://a/']);
  assert.deepEqual(pageLines({ url: 'http://a/', command: 'forward' }), [
    'live page: http://a/ while this command runs:',
    'forward',
  ]);
});

test('a progress line shows the time left for the current phase and for the whole job', () => {
  const features = { phase: 'features', phaseTotal: 9, phaseRemainingSeconds: 30 };
  assert.deepEqual(textOf({}, features).match(/\S+ left/g), ['0:30 left', '1:01 left']);
  assert.deepEqual(textOf({}, { ...features, remainingSeconds: 0 }).match(/\S+ left/g), ['0:30 left']);
});
