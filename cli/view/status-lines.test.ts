import assert from 'node:assert/strict';
import { test } from 'node:test';
import { paint } from '@thaw/terminal/styled-line.ts';
import { oneLineStatus, type StatusFacts, statusLines } from './status-lines.ts';

const progress = {
  stage: 1,
  stages: 3,
  stageName: 'block5',
  epochInStage: 2,
  epochsInStage: 8,
  step: 77,
  stepInEpoch: 9,
  stepsInEpoch: 8,
  ratio: 0.416,
  pace: 320,
  paceUnit: 'samples',
  remainingSeconds: 83,
  metrics: { loss: 0.5, accuracy: 0.75, validationLoss: 0.25, validationAccuracy: 0.875 },
};
const training: StatusFacts = {
  out: '/out/digits',
  name: 'digits',
  running: true,
  state: 'Training',
  generation: 2,
  trainersReady: 1,
  trainersWanted: 2,
  guests: 1,
  progress,
} as never;

const linesOf = (...isRequested: Parameters<typeof statusLines>) =>
  statusLines(...isRequested).map((spans) => paint(spans, false));

test('the status of an active run shows its progress, metrics and number of ready trainers', () => {
  assert.deepEqual(linesOf(training, { doing: 'training', advice: 'more would help', page: ['http://x/', 'ssh'] }), [
    'digits training',
    'stage       2 of 3 "block5"',
    'epoch       3 of at most 8, step 8/8',
    'train       loss 0.5000, accuracy 75.0 %',
    'validation  loss 0.2500, accuracy 87.5 %',
    'progress    41.6 %, 320 samples/s, about 1:23 left',
    'trainers    1 of 3 ready, trainer group 2',
    '            more would help',
    'output      /out/digits',
    'live page   http://x/',
    '            ssh',
  ]);
  // Before its trainers have gathered once, a run has no progress to speak of.
  assert.deepEqual(linesOf({ ...training, generation: 0 } as never, { doing: 'preparing' }), [
    'digits preparing',
    'trainers    1 of 3 ready',
    'output      /out/digits',
  ]);
});

test('the status of a finished run shows its outcome, with test metrics or the failure reason', () => {
  const ended = { out: '/out/digits', name: 'digits', running: false, progress };
  assert.deepEqual(
    linesOf(
      { ...ended, state: 'Succeeded', seconds: 70, weightsDigest: 'sha256:9', test: { loss: 0.5, count: 1 } } as never,
      { output: 'out/digits' },
    ),
    ['digits succeeded in 1:10', 'test        loss 0.5000, 1 sample', 'weights     sha256:9', 'output      out/digits'],
  );
  const failed = { ...ended, state: 'Failed', code: 'NonFinite', message: 'the loss became NaN' } as never;
  assert.deepEqual(linesOf(failed, { next: ['again'] }), [
    'digits failed: [NonFinite] the loss became NaN',
    'output      /out/digits',
    'next        again',
  ]);
});

test('the status of a sweep shows the number of trials tried and the best trial', () => {
  const best = { job: 'digits-3', figure: 'accuracy 91.0 %', settings: 'rate 0.1' };
  const sweep = { name: 'digits', running: true, state: 'Training', tried: '4 of 9', training: 1, best } as never;
  assert.deepEqual(linesOf(sweep, {}).slice(1), [
    'trials      4 of 9, 1 trial running',
    'best        digits-3, accuracy 91.0 %',
    '            rate 0.1',
  ]);
  assert.equal(linesOf({ ...(sweep as StatusFacts), running: false }, {})[1], 'trials      4 of 9');
  assert.equal(oneLineStatus(sweep), 'digits training, 4 of 9 trials');
});

test('the one-line status shows progress during training, and "suspended" for a suspended run', () => {
  assert.equal(oneLineStatus(training), 'stage "block5", epoch 3, 41.6 %, about 1:23 left, 1/2 trainers');
  const waiting = { ...training, state: 'Suspended', code: 'Suspended', message: 'by its user', trainersReady: 0 };
  assert.equal(oneLineStatus({ ...waiting, trainersWanted: 0 } as never), 'digits suspended');
  assert.equal(
    oneLineStatus({ ...waiting, code: 'Unschedulable' } as never),
    'digits suspended: [Unschedulable] by its user, 0/2 trainers',
  );
});

test("a sweep's status shows the mean test accuracy if all trials were evaluated on the test set", () => {
  const sweep = { name: 'a', running: false, state: 'Succeeded', tested: 'accuracy 80.0 % ± 5.0 %', test: { loss: 1 } };
  assert.deepEqual(linesOf(sweep, {}), ['a succeeded', 'test        accuracy 80.0 % ± 5.0 %, over all trials']);
});

test('the status of a run omits metrics and remaining time that have not been measured yet', () => {
  const known = { stageName: 'head', epochInStage: 0, step: 0, ratio: 0, metrics: {}, remainingSeconds: 0 };
  const progress = { ...known, now: 'features 15%', advice: 'more would help' };
  const facts = { name: 'digits', running: true, state: 'Training', trainersReady: 1, trainersWanted: 1, progress };
  assert.deepEqual(linesOf(facts, {}), [
    'digits training',
    'stage       "head"',
    'epoch       1, step 0',
    'now         features 15%',
    'progress    0.0 %',
    'trainers    1 of 1 ready',
    '            more would help',
  ]);
  assert.deepEqual(linesOf({ ...facts, running: false, state: 'Cancelled' }, {}), ['digits cancelled']);
  assert.equal(oneLineStatus({ ...facts, state: 'Pending', trainersWanted: 0 }), 'digits pending, 1/0 trainers');
});

test('the status of a pending run states the reason for waiting exactly once', () => {
  const waiting = {
    name: 'a',
    running: true,
    state: 'Pending',
    code: 'Pending',
    message: 'no room',
    weightsDigest: 'sha256:9',
  };
  assert.deepEqual(linesOf(waiting, {}), ['a pending: [Pending] no room']);
  assert.deepEqual(linesOf(waiting, { doing: 'waiting: no room' }), ['a waiting: no room']);
});

test('the status output colors the states "succeeded" and "failed", but not "training"', () => {
  const styleOf = (running: boolean, state: string) => statusLines({ name: 'a', running, state }, {})[0]?.[1]?.style;
  assert.deepEqual(
    [styleOf(true, 'Training'), styleOf(false, 'Succeeded'), styleOf(false, 'Failed')],
    ['plain', 'good', 'warning'],
  );
});

test("the status output shows a run's warning while the run is active, and hides it afterwards", () => {
  const warning = 'slow '.repeat(20).trim();
  const shown = (running: boolean) =>
    linesOf({ ...training, running, warning }, {}).filter((text) => /slow/.test(text));
  assert.deepEqual(shown(true), [
    `warning     ${'slow '.repeat(13).trim()}`,
    `            ${'slow '.repeat(7).trim()}`,
  ]);
  assert.deepEqual(shown(false), []);
});
