import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findSlowExchange, type RunningStage } from './slow-exchange.ts';

const stage: RunningStage = {
  name: 'all',
  shards: 2,
  stepsPerEpoch: 1024,
  exchangesPerStep: 1,
  prefersSynchronousSteps: false,
  left: 5000,
  expectedLeft: 5000,
  task: 'imageClassification',
  expectedSteps: 5120,
  elapsedSeconds: 60,
  tried: new Map(),
  nodes: [],
};

const beat = (ownSeconds: number, exchangeSeconds: number) => ({ ownSeconds, exchangeSeconds, gradientBytes: 1e8 });
const slow = [beat(0.25, 0.375), beat(0.25, 0.375)];

const remedies = (beats: typeof slow, changes: Partial<RunningStage> = {}, min = 1) => {
  const found = findSlowExchange(beats, { min, isOneMachine: false }, { ...stage, ...changes });
  return found && [found.localSteps, found.trainers];
};

it('a slow gradient exchange is reported with the advice to use local steps and fewer trainers', () => {
  const found = findSlowExchange([beat(0.25, 0.75), beat(0.25, 0.75)], { min: 1, isOneMachine: false }, stage);
  assert.deepEqual(found, { stage: 'all', share: 0.75, localSteps: 64, trainers: 1 });
});

it('scaling down is not advised if the speedup is small or the job is at trainers.min', () => {
  assert.deepEqual(remedies(slow), [32, 0]);
  assert.deepEqual(remedies([beat(0.25, 0.75), beat(0.25, 0.75)], {}, 2), [64, 0]);
});

it('a gradient exchange is not reported as slow if a straggler is to blame or computing takes as long', () => {
  assert.equal(remedies([beat(0.1, 0.95), beat(1, 0.05)]), null);
  assert.equal(remedies([beat(0.25, 0.25), beat(0.25, 0.25)]), null);
});

it('advice for a slow gradient exchange never suggests lowering the localSteps option', () => {
  assert.deepEqual(remedies(slow, { exchangesPerStep: 1 / 2 }), [64, 0]);
  assert.deepEqual(remedies([beat(0.25, 0.75), beat(0.25, 0.75)], { exchangesPerStep: 1 / 64 }), [0, 1]);
  assert.equal(remedies(slow, { exchangesPerStep: 1 / 64 }), null);
});

it('local steps are not advised for a stage that prefers synchronous steps', () => {
  assert.equal(remedies(slow, { prefersSynchronousSteps: true }), null);
  assert.deepEqual(remedies([beat(0.25, 0.75), beat(0.25, 0.75)], { prefersSynchronousSteps: true }), [0, 1]);
});

it('longer rounds are not advised for a stage that already takes local steps on many shards', () => {
  assert.deepEqual(remedies(slow, { shards: 32 }), [32, 0]);
  assert.equal(remedies(slow, { shards: 32, exchangesPerStep: 1 / 4 }), null);
});

it("a slow gradient exchange is not reported if it is a small part of the stage's total time", () => {
  assert.equal(remedies(slow, { expectedLeft: 60, elapsedSeconds: 0 }), null);
  assert.equal(remedies(slow, { elapsedSeconds: 36_000 }), null);
});
