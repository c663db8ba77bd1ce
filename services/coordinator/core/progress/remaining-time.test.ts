import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sumOf } from '@thaw/common/data/sum.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { aPlan, aStage } from '../../testing/builders.ts';
import type { Generation } from '../state/member.ts';
import type { StageRecord } from '../state/stage-record.ts';
import { type Measurements, maxJobSeconds, partTimes, type TimedState } from './remaining-time.ts';

/** An epoch of ten steps. */
const epoch = (trainSeconds: number, features = 0) => ({ steps: 10, trainSeconds, seconds: { features } });
const stage = (changes: object = {}) =>
  ({ reused: null, endedAt: null, firstStep: 1, epochs: [], epochsDone: 0, ...changes }) as unknown as StageRecord;
const timesOf = (state: TimedState, measured: Partial<Measurements> = {}) =>
  partTimes(state, { stepShare: 0, stepSeconds: 0, computeSecondsPerRow: 0, ...measured });
const training = (state: TimedState, measured: Partial<Measurements> = {}): number =>
  sumOf(timesOf(state, measured).stages.map(({ seconds }) => seconds));
const near = (found: number | undefined, expected: number): void => assertNear([found ?? Number.NaN], [expected]);

describe('the estimated step time', () => {
  const plan = aPlan({ stages: [aStage(), aStage({ name: 'blocks' })] });
  const stepOf = (stages: readonly StageRecord[], stepSeconds = 0) =>
    timesOf({ plan, stages }, { stepSeconds, betweenSeconds: 0 }).stages.at(-1)?.stepSeconds;

  it('is unknown without estimates and measurements', () => {
    assert.equal(timesOf({ plan, stages: [stage()] }).isKnown, false);
    assert.equal(timesOf({ plan, stages: [stage({ epochs: [epoch(20)], reused: { job: 'other' } })] }).isKnown, false);
    assert.equal(maxJobSeconds(plan), null);
  });

  it('excludes the feature extraction time of the first epoch', () =>
    near(stepOf([stage({ epochs: [epoch(3620, 3600)] })]), 2));

  it('is the median over the last three epochs', () => {
    const ended = stage({ endedAt: 1, epochs: [1, 1, 80, 30, 900].map((seconds) => epoch(seconds)) });
    near(stepOf([ended]), 8);
    near(stepOf([ended, stage()]), 8);
  });

  it('comes from recent steps instead of whole epochs if epochs are long or only one has finished', () => {
    near(stepOf([stage({ epochs: [epoch(20)] })], 7), 7);
    near(stepOf([stage({ epochs: [epoch(3000), epoch(3000)] })], 7), 7);
    near(stepOf([stage({ epochs: [epoch(20), epoch(10)] })], 7), 1);
    near(stepOf([stage({ epochs: [epoch(20)], endedAt: 1 })], 7), 2);
  });
});

describe('the estimated remaining time', () => {
  const stages = [aStage({ steps: 100, stepsPerEpoch: 100 }), aStage({ name: 'blocks', steps: 50, stepsPerEpoch: 50 })];
  /** One trainer computes nothing in a step of the head, and 2 s in one of the blocks. */
  const usualTimes = {
    stages: [
      { passSeconds: 60, shardSeconds: 0 },
      { passSeconds: 0, shardSeconds: 0.25 },
    ],
    testSeconds: 10,
    cachedTestSeconds: 2,
    rowSeconds: 0.5,
  };
  const plan = aPlan({ stages, usualTimes, shards: 8, replicas: 2 });
  const unstarted = { plan, stages: [] };

  it('is known before anything has run', () => {
    // Each step has 20 ms of overhead, and each epoch 100 ms.
    near(maxJobSeconds(plan) ?? 0, 30 + 100 * 0.02 + 50 * 1.02 + 2 * 0.1 + 5);
  });

  it("counts the test set's feature extraction as extraction time, not as test time", () => {
    const { features, test } = timesOf({ plan: { ...plan, chunks: 4 }, stages: [] });
    assertNear([features, test], [(60 + 8) / 2, 2 / 2]);
  });

  it('assumes that a slower GPU lengthens the computation, but not the fixed overhead per step', () => {
    const { usualTimes: _, ...gpuPlan } = { ...plan, engineTimes: { ...usualTimes, shardOverheadSeconds: 0.01 } };
    const seconds = training({ plan: gpuPlan, stages: [stage()] }, { computeSecondsPerRow: 50 });
    near(seconds, 150 * (0.02 + 4 * 0.01) + 0.2 + 50 * 100);
  });

  it('does not assume that a slower GPU also slows down downloading and decoding', () => {
    const state = { plan: { ...plan, usualTimes: { ...usualTimes, inputSeconds: 1000 } }, stages: [] };
    assertNear([timesOf(state).features, timesOf(state, { computeSecondsPerRow: 50 }).features], [500, 3000]);
  });

  it('grows if the frozen layers run slower than predicted', () => {
    near(training(unstarted, { computeSecondsPerRow: 1.5 }), 150 * 0.02 + 0.2 + 3 * 50);
    near(timesOf(unstarted, { computeSecondsPerRow: 1.5 }).test, 15);
  });

  it("of a later stage grows when the current stage's steps are slower than predicted", () => {
    // A step usually computes for 1 s in the first stage, and for 2 s in the second.
    const computing = [0.25, 0.5].map((shardSeconds) => ({ passSeconds: 0, shardSeconds }));
    const state = { plan: { ...plan, usualTimes: { stages: computing, testSeconds: 0 } }, stages: [stage()] };
    near(training(state), 100 * 1.02 + 50 * 2.02 + 0.2);
    near(training(state, { stepSeconds: 1.5 }), 100 * 1.5 + 50 * 3 + 0.2);
    near(training(state, { stepSeconds: 3 }), 100 * 3 + 50 * 4 + 0.2);
  });

  it("uses the duration of a stage's first step only if that step was faster than predicted", () => {
    const state = { plan, stages: [stage({ epochs: [epoch(0.2)], endedAt: 1 }), stage()] };
    const after = (firstStepSeconds: number) => training(state, { stepShare: 100 / 150, firstStepSeconds });
    assertNear([after(0), after(30), after(0.5)], [50 * 1.02 + 0.1, 50 * 1.02 + 0.1, 50 * 0.5 + 0.1]);
  });

  it('does not apply the fast step time of head-only training to a stage that trains the backbone', () => {
    const head = stage({ epochs: [epoch(40, 30), epoch(1)], epochsDone: 2 });
    near(training({ plan, stages: [head] }, { stepShare: 20 / 150 }), 80 * 0.1 + 50 * 1.1 + 0.2);
  });

  it('includes the validation time of every stage', () => {
    const validating = usualTimes.stages.map((times, i) => ({ ...times, validationSeconds: [2, 20][i] as number }));
    const state = { plan: { ...plan, usualTimes: { ...usualTimes, stages: validating } }, stages: [stage()] };
    near(training(state) - training(unstarted), 1 + 10);
    near(training(state, { betweenSeconds: 4 }) - training(state), 2 * (4 - 1.1));
  });

  it('uses the current number of trainers, not the initial number', () => {
    const generation = { members: new Array(4).fill({}) } as unknown as Generation;
    near(timesOf({ ...unstarted, generation }).features, 15);
    near(training({ ...unstarted, generation }), 100 * 0.02 + 50 * 0.52 + 0.2);
  });

  it('for training is 0 after the last step', () => {
    assert.equal(training({ plan, stages: [stage(), stage()] }, { stepShare: 1 }), 0);
  });
});

it('the time estimate for a stage allows for early stopping, based on the validation loss so far', () => {
  const advanceOn = { metric: 'loss', mode: 'min', patience: 3, minDelta: 0 } as const;
  const early = aPlan({ stages: [aStage({ steps: 160, stepsPerEpoch: 10, advanceOn })] });
  const at = (record: StageRecord, stepShare: number, plan = early): number =>
    training({ plan, stages: [record] }, { stepSeconds: 1, stepShare, betweenSeconds: 0 });
  near(at(stage(), 0), 40 ** 0.4 * 160 ** 0.6);
  near(at(stage({ plateau: { best: 1, stale: 2 } }), 0.5), 10 ** 0.4 * 80 ** 0.6);
  near(at(stage({ plateau: { best: 1, stale: 0 } }), 15 / 16), 10);
  const two = aPlan({
    stages: [...early.stages, aStage({ name: 'blocks', steps: 160, stepsPerEpoch: 10, advanceOn })],
  });
  near(at(stage(), 0, two), 40 ** 0.4 * 160 ** 0.6 + 40 ** 0.75 * 160 ** 0.25);
  const trained = (...losses: readonly number[]): number => {
    const epochs = losses.map((loss) => ({ ...epoch(1), validation: { loss, count: 1 } }));
    return at(stage({ epochs, epochsDone: 99, plateau: { best: 1, stale: 2 } }), 0.5);
  };
  near(trained(4, 3, 2, 1) / trained(1, 2, 3, 4), 8 ** 0.8);
});
