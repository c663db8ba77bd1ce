// The contents of a job's event log, on which the live page, the report and the CLI rely.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { aPlan, aStage, incarnationOf, JobDriver } from '../testing/builders.ts';
import { logged, lose, setSteps, training } from '../testing/driver-actions.ts';

it('a starting job logs its settings, its trainers and the start of its first stage', () => {
  const plan = aPlan({
    replicas: 1,
    shards: 3,
    warnings: ['few samples'],
    stages: [aStage({ steps: 10, metric: 'loss' })],
  });
  const { state } = new JobDriver(plan).gather(1);
  const { jobDigest, warnings } = plan;
  assert.deepEqual(
    state.outbox.map(({ entry }) => entry),
    [
      {
        kind: 'jobStarted',
        uid: '01TEST',
        name: 'digits',
        jobDigest,
        trainers: 1,
        shards: 3,
        stages: ['head'],
        warnings,
      },
      { kind: 'trainerJoined', trainer: 'trainer-0', incarnation: incarnationOf(0), pid: 100 },
      { kind: 'trainerReady', trainer: 'trainer-0', engineClass: state.engine?.engineClass, probeDigest: 'abc' },
      {
        kind: 'generationStarted',
        generation: 1,
        trainers: ['trainer-0'],
        shardOwners: [0, 0, 0],
        firstStep: 1,
        reason: 'every trainer is ready',
      },
      { kind: 'stageStarted', stage: 0, name: 'head', epochsMax: 3, stepsMax: 10, metric: 'loss' },
    ],
  );
  assert.equal(state.startedAt, state.outbox[0]?.at);
});

it('a job logs the results of its epochs and stages', () => {
  const play = training(1, { stages: [aStage({ steps: 4 }), aStage({ name: 'block' })] }).runToEnd([6, 8, 5]);
  play.dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
  // Each event takes a second. The previous epoch's upload is reported during the last epoch.
  assert.deepEqual(logged(play, 'epochTrained').at(-1), {
    kind: 'epochTrained',
    stage: 1,
    epoch: 2,
    step: 12,
    loss: 0.5,
    accuracy: 0.6,
    learningRate: 0.01,
    seconds: 2,
    reducedBytes: 1000,
    secondsByPart: { data: 0, features: 1, compute: 2, exchange: 0.5, apply: 0.1 },
  });
  for (const kind of ['epochEvaluated', 'stateStored'] as const) {
    assert.deepEqual(
      logged(play, kind).map(({ stage, epoch, best }) => [stage, epoch, best]),
      [
        [0, 0, true],
        [1, 1, true],
        [1, 2, false],
      ],
    );
  }
  assert.deepEqual(logged(play, 'stageEnded').at(-1), {
    kind: 'stageEnded',
    stage: 1,
    name: 'block',
    reason: 'all 8 steps are done',
    bestEpoch: 1,
    bestValue: 0.8,
    seconds: 5,
  });
  assert.deepEqual(
    logged(play, 'tested').map(({ epoch, test }) => [epoch, test.accuracy]),
    [[1, 0.5]],
  );
  assert.deepEqual(logged(play, 'jobSucceeded'), [{ kind: 'jobSucceeded', weightsDigest: 'sha256:w', steps: 12 }]);
});

it('the event log records which trainers left or joined, and at which step', () => {
  const play = setSteps(lose(training(3), 1), { 0: 2, 2: 2 }).reportAll();
  lose(play.reportAll(), 2).reportAll();
  play.dispatch({ kind: 'scale', replicas: 2 });
  setSteps(play.join(1, 5).prepared(), { 0: 6 }).reportAll();
  assert.deepEqual(
    logged(play, 'generationStarted').map(({ generation, firstStep, reason }) => [generation, firstStep, reason]),
    [
      [1, 1, 'every trainer is ready'],
      [2, 3, 'without trainer-1'],
      [3, 5, 'without trainer-2'],
      [4, 7, 'with trainer-5'],
    ],
  );
  assert.deepEqual(logged(play, 'trainersScaled'), [{ kind: 'trainersScaled', from: 3, to: 2 }]);
});

it('a paused job logs the reason and the step', () => {
  const play = lose(training(2).reportAll(), 0, 1);
  play.dispatch({ kind: 'suspend', reason: 'for the night' });
  play.dispatch({ kind: 'resume' });
  const reason = /restoring.*checkpoint/;
  assertMatches(
    play.state.outbox.slice(-3).map(({ entry }) => entry),
    [
      { kind: 'trainingPaused', reason, step: 4 },
      { kind: 'jobSuspended', reason: 'for the night', step: 4 },
      { kind: 'jobUnsuspended', trainers: 2, step: 4 },
    ],
  );
});

it('an event stays in the outgoing queue until it has been published', () => {
  const play = training(1);
  play.dispatch({ kind: 'published', sequence: 3 });
  assert.deepEqual(
    play.state.outbox.map(({ sequence }) => sequence),
    [4, 5],
  );
});
