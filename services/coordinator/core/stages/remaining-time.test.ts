import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { totalSteps } from '@thaw/common/job/job-plan.ts';
import { aPlan, aStage } from '../../testing/builders.ts';
import type { Generation, StageRecord } from '../state/state.ts';
import { maxJobSeconds, remainingSeconds, totalPassSeconds } from './remaining-time.ts';

const plan = aPlan({ stages: [aStage(), aStage({ name: 'blocks' })] });
/** An epoch of ten steps. */
const epoch = (trainSeconds: number, features = 0) => ({ steps: 10, trainSeconds, seconds: { features } });
const stage = (changes: object) =>
  ({
    reused: null,
    startedAt: 0,
    endedAt: null,
    firstStep: 1,
    steps: 0,
    epochs: [],
    epochsDone: 0,
    ...changes,
  }) as unknown as StageRecord;
/** Seconds for each step that is left. */
const pace = (stages: readonly StageRecord[], step: number, stepSeconds = 0): number =>
  remainingSeconds(
    { plan, stages },
    { step, stepSeconds, ratio: 0.5, passSeconds: 0, isPassAhead: false, waitedSeconds: 0 },
  ) /
  (totalSteps(plan) * 0.5);

it('the ETA ignores the first epoch, in which the frozen layers run', () => {
  assert.equal(pace([stage({})], 0), 0, 'nothing is known yet');
  assert.equal(pace([stage({})], 3, 2), 2, 'as long as the last step');
  // The first epoch spends an hour on features, and then 20 s on its ten steps.
  const first = epoch(3620, 3600);
  assert.equal(pace([stage({ epochs: [first], epochsDone: 1 })], 10), 2);
  const disturbed = stage({ endedAt: 1, epochs: [first, epoch(80), epoch(30), epoch(90)], epochsDone: 4 });
  assert.equal(pace([disturbed], 40), 3, 'as fast as the quickest of the newest');
  assert.equal(pace([disturbed, stage({ firstStep: 41 })], 41), 3, 'a new stage is as fast as the one before');
});

it('the last step sets the step time until a stage has two epochs or has ended', () => {
  assert.equal(pace([stage({ epochs: [epoch(20)] })], 15, 7), 7);
  assert.equal(pace([stage({ epochs: [epoch(20), epoch(30)] })], 25, 7), 3);
  assert.equal(pace([stage({ epochs: [epoch(20)], endedAt: 1 })], 10, 7), 2);
});

it('epochs before the newest three, and cached ones, do not affect the step time', () => {
  assert.equal(pace([stage({ epochs: [10, 10, 30, 80, 90].map((seconds) => epoch(seconds)) })], 50), 3);
  assert.equal(pace([stage({ epochs: [epoch(20)], endedAt: 1, reused: { job: 'other' } })], 10), 0);
});

it('without plan estimates, the ETA covers steps and validation, and the total is unknown', () => {
  const reached = { step: 4, stepSeconds: 2, ratio: 0.25, passSeconds: 0, isPassAhead: false, waitedSeconds: 0 };
  assert.equal(remainingSeconds({ plan, stages: [stage({})] }, { ...reached, betweenSeconds: 5 }), 12 * 2 + 3 * 5);
  assert.equal(maxJobSeconds(plan), null);
});

describe("with the plan's estimates for each stage", () => {
  const stages = [aStage({ steps: 100, stepsPerEpoch: 100 }), aStage({ name: 'blocks', steps: 50, stepsPerEpoch: 50 })];
  /** One trainer computes nothing in a step of the head, and 2 s in one of the blocks; the first pass takes it 60 s. */
  const usualTimes = {
    stages: [
      { passSeconds: 60, shardSeconds: 0 },
      { passSeconds: 0, shardSeconds: 0.25 },
    ],
    testSeconds: 10,
  };
  const long = aPlan({ stages, usualTimes, shards: 8, replicas: 2 });
  const left = (seen: readonly StageRecord[], reached: object, known: object = {}): number =>
    remainingSeconds(
      { plan: long, stages: seen, ...known },
      { step: 0, stepSeconds: 0, ratio: 0, passSeconds: 0, isPassAhead: false, waitedSeconds: 0, ...reached },
    );

  const near = (found: number, expected: number): void =>
    assert.ok(Math.abs(found - expected) < 1e-9, `found ${found}, expected ${expected}`);

  it('the whole time is known before anything has run', () => {
    // Each step has 20 ms beside computing, and each epoch 100 ms beside steps.
    near(left([], { isPassAhead: true }), 30 + 100 * 0.02 + 50 * 1.02 + 2 * 0.1 + 5);
    near(maxJobSeconds(long) ?? 0, left([], { isPassAhead: true }));
  });

  it('the ETA decreases during the determinism check and before the pass is reported', () => {
    const trying = { ...long, usualTimes: { ...usualTimes, probeSeconds: 20 } };
    const at = (seen: readonly StageRecord[], waitedSeconds: number): number =>
      remainingSeconds({ plan: trying, stages: seen }, { step: 0, stepSeconds: 0, ratio: 0, passSeconds: 0, isPassAhead: true, waitedSeconds }); // biome-ignore format: one line
    near(at([], 0) - at([], 15), 15);
    near(at([], 20), at([], 60));
    near(at([stage({})], 0), at([], 20));
    near(at([stage({})], 0) - at([stage({})], 12), 12);
    // Half of the pass at most is taken for done, and nothing of one that is not ahead.
    near(at([stage({})], 0) - at([stage({})], 100), 15);
    near(left([stage({})], { waitedSeconds: 12 }), left([stage({})], {}));
  });

  it("a first pass that takes three times as long calibrates the machine's speed", () => {
    near(left([stage({})], { passSeconds: 90 }), 150 * 0.02 + 0.2 + 3 * (50 * 1 + 5));
  });

  it('the slow start of a first pass is not extrapolated', () => {
    const whole = (done: number, phaseSeconds: number): number =>
      totalPassSeconds({ plan: long, stages: [stage({})] }, { done, total: 100, phaseSeconds });
    // Two trainers share the usual 60 s.
    near(whole(5, 10), (10 + 0.25 * 30) / 0.3);
    near(whole(100, 90), (90 + 0.25 * 30) / 1.25);
    near(whole(0, 10), 30);
    near(whole(0, 40), 80);
    near(totalPassSeconds({ plan, stages: [stage({})] }, { done: 5, total: 100, phaseSeconds: 10 }), 200);
  });

  it('the steps of a stage count from its second one on', () => {
    const head = stage({ epochs: [epoch(1), epoch(1)], epochsDone: 2, endedAt: 2000, steps: 20 });
    const blocks = stage({ firstStep: 101, startedAt: 2000 });
    const seconds = (step: number): number => left([head, blocks], { step, stepSeconds: 3, ratio: 110 / 150 });
    near(seconds(101), 40 * (0.1 + 1) + 0.1 + 5);
    near(seconds(102), 40 * 3 + 0.1 + 5);
  });

  it('validation and storing count as they have shown', () => {
    const trained = stage({ epochs: [epoch(40, 30), epoch(10)], epochsDone: 2 });
    const at = (betweenSeconds?: number): number => left([trained], { step: 20, ratio: 20 / 150, betweenSeconds });
    near(at(4) - at(), 2 * (4 - 0.1));
    const unplanned = { step: 20, stepSeconds: 0, ratio: 0.5, passSeconds: 0, isPassAhead: false, waitedSeconds: 0 };
    const seconds = (more: object): number => remainingSeconds({ plan, stages: [trained] }, { ...unplanned, ...more });
    assert.ok(seconds({ betweenSeconds: 4 }) > seconds({}), 'also where no usual times are known');
  });

  it('quick steps of the head are not taken for those of the blocks', () => {
    const trained = stage({ epochs: [epoch(40, 30), epoch(1)], epochsDone: 2, startedAt: 0 });
    const seconds = left([trained], { step: 20, ratio: 20 / 150 });
    // 80 steps of the head at 0.1 s, then 50 that compute for a second more, and the test.
    near(seconds, 80 * 0.1 + 50 * 1.1 + 0.2 + 5);
  });

  it('a stage with early stopping is estimated between its earliest and latest end', () => {
    const advanceOn = { metric: 'loss', mode: 'min', patience: 3, minDelta: 0 } as const;
    const early = aPlan({ stages: [aStage({ steps: 160, stepsPerEpoch: 10, advanceOn })] });
    const at = (stages: readonly StageRecord[], ratio: number, plan = early): number =>
      remainingSeconds(
        { plan, stages },
        { step: 0, stepSeconds: 1, ratio, passSeconds: 0, isPassAhead: false, waitedSeconds: 0 },
      );
    near(at([], 0), 40 ** 0.4 * 160 ** 0.6);
    near(at([stage({ plateau: { best: 1, stale: 2 } })], 0.5), 10 ** 0.4 * 80 ** 0.6);
    near(at([stage({ plateau: { best: 1, stale: 0 } })], 15 / 16), 10);
    const trained = (...losses: readonly number[]) => {
      const epochs = losses.map((loss) => ({ ...epoch(1), validation: { loss, count: 1 } }));
      return at([stage({ epochs, epochsDone: 99, plateau: { best: 1, stale: 2 } })], 0.5) / epoch(1).trainSeconds;
    };
    const two = aPlan({
      stages: [...early.stages, aStage({ name: 'blocks', steps: 160, stepsPerEpoch: 10, advanceOn })],
    });
    near(at([], 0, two), 40 ** 0.4 * 160 ** 0.6 + 40 ** 0.75 * 160 ** 0.25);
    const [falling, rising] = [trained(4, 3, 2, 1), trained(1, 2, 3, 4)];
    near(falling / rising, 8 ** 0.8);
  });

  it('nothing is left after the last step', () => {
    assert.equal(left([stage({}), stage({})], { ratio: 1 }), 0);
  });

  it('the trainers that there are share the work, not those that the job started with', () => {
    const generation = { members: new Array(4).fill({}) } as unknown as Generation;
    near(left([], { isPassAhead: true }, { generation }), 15 + 100 * 0.02 + 50 * 0.52 + 0.2 + 2.5);
  });

  it("a compute-bound step calibrates the machine's speed, and a step that mostly waits does not", () => {
    // A step usually computes for 1 s in the first stage, and for 2 s in the second.
    const computing = [0.25, 0.5].map((shardSeconds) => ({ passSeconds: 0, shardSeconds }));
    const known = { plan: { ...long, usualTimes: { stages: computing, testSeconds: 0 } } };
    near(left([], {}, known), 100 * 1.02 + 50 * 2.04 + 0.2);
    near(left([stage({})], { step: 2, stepSeconds: 1.5 }, known), 100 * 1.5 + 50 * 3 + 0.2);
    near(left([stage({})], { step: 2, stepSeconds: 3 }, known), 100 * 3 + 50 * 4 + 0.2);
  });

  /** A first stage whose pass took three times as long as usual, and whose steps take 0.1 s. */
  const slow = { epochs: [epoch(100, 90), epoch(1)], epochsDone: 2, endedAt: 1 };
  const begun = stage({ firstStep: 101 });
  const later = { step: 101, ratio: 110 / 150 };

  it("a finished pass calibrates the machine's speed if this job ran it and its epoch is retained", () => {
    near(left([stage(slow), begun], later), 40 * (0.1 + 3) + 0.1 + 15);
    near(left([stage({ ...slow, epochsDone: 3 }), begun], later), 40 * (0.1 + 1) + 0.1 + 5);
    near(left([stage({ ...slow, reused: {} }), begun], { ...later, stepSeconds: 3 }), 40 * 3 + 0.1 + 5);
  });

  it('of several passes the newest counts that was planned and has been seen', () => {
    const second = stage({ firstStep: 101, epochs: [epoch(50, 20), epoch(30)], epochsDone: 2 });
    near(left([stage(slow), second], { ...later, passSeconds: 5 }), 40 * 3 + 0.1 + 15);
    const passes = [usualTimes.stages[0], { passSeconds: 20, shardSeconds: 0.25 }];
    const known = { plan: { ...long, usualTimes: { ...usualTimes, stages: passes } } };
    near(left([stage(slow), begun], later, known), 40 * (0.1 + 3) + 0.1 + 15);
    near(left([stage(slow), second], later, known), 40 * 3 + 0.1 + 10);
  });

  it('features from a cache do not make a machine fast', () => {
    const trained = stage({ epochs: [epoch(2, 1), epoch(1)], epochsDone: 2 });
    const seconds = left([trained], { step: 20, ratio: 20 / 150 });
    near(seconds, 80 * 0.1 + 50 * 1.1 + 0.2 + 5);
  });
});
