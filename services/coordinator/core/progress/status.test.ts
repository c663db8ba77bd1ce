import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { aHello, aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { training } from '../../testing/driver-actions.ts';
import type { JobState, TestResult } from '../state/state.ts';
import { forecast } from './forecast.ts';
import { jobProgress, jobStatus, metricsBySplit } from './status.ts';

/** The progress as whoever asks the coordinator gets it. */
function received(state: JobState, heartbeats: readonly Heartbeat__Output[] = []): JobProgress__Output {
  const { responseSerialize, responseDeserialize } = thawProto().Jobs.service.Get;
  const status = responseDeserialize(responseSerialize(jobStatus(state, heartbeats, 2_000_000)));
  return status.progress as JobProgress__Output;
}

describe('the metrics in a job status', () => {
  it('are absent until they are known', () => {
    const play = new JobDriver(aPlan()).gather(2);
    assert.deepEqual(received(play.state).metrics, {});
    play.reportAll();
    assert.deepEqual(received(play.state).metrics, { loss: 0.5, accuracy: 0.6 });
  });

  it('come from the last training step and the last validated epoch', () => {
    const play = new JobDriver(aPlan()).gather(2).reportAll().reportAll([7]);
    const heartbeat = { step: 6, metrics: { loss: 0.25, accuracy: 0.875 } } as unknown as Heartbeat__Output;
    const { metrics, validationLoss, validationAccuracy } = received(play.state, [heartbeat]);
    const { validationBalancedAccuracy = 0, validationMacroF1 = 0, validationAuc = 0, ...others } = metrics;
    assert.deepEqual(others, {
      loss: 0.25,
      accuracy: 0.875,
      validationLoss: 0.3,
      validationAccuracy: 0.7,
    });
    assert.ok(validationBalancedAccuracy > 0 && validationMacroF1 > 0 && validationAuc > 0);
    assert.deepEqual([validationLoss, validationAccuracy], [0.3, 0.7]);
  });

  it('include the test metrics after the test, with top-5 accuracy only if it was measured', () => {
    const { state } = new JobDriver(aPlan()).gather(2).runToEnd();
    const { testLoss, testAccuracy, ...others } = received(state).metrics;
    assert.deepEqual([testLoss, testAccuracy], [0.5, 0.5]);
    assert.ok(!('testTop5' in others));
    const test = { ...(state.test as TestResult), top5: 0.9 };
    assert.equal(received({ ...state, test }).metrics.testTop5, 0.9);
  });
});

describe('before the first training step', () => {
  const { state } = new JobDriver(aPlan()).gather(2);
  const beat = (changes: object): Heartbeat__Output =>
    ({ step: -1, metrics: {}, phase: 'features', done: 0, total: 400, phaseSeconds: 20, stepSeconds: 0, ...changes }) as unknown as Heartbeat__Output; // biome-ignore format: one line

  it("the time left includes the slowest trainer's feature extraction", () => {
    const { remainingSeconds, phaseRemainingSeconds } = received(state, [beat({ done: 100 }), beat({ done: 200 })]);
    // Eight steps, two epochs and the export have their default times.
    assertNear([remainingSeconds, phaseRemainingSeconds], [60 + 8 * 0.02 + 2 * 0.1 + 1, 60]);
  });

  it('the status shows feature extraction while any trainer is still extracting features', () => {
    const waiting = beat({ phase: 'exchange', total: 0 });
    assert.equal(received(state, [waiting, beat({ done: 100 })]).phase, 'features');
  });
});

it('the job progress shows the step of the fastest trainer and the throughput of the slowest', () => {
  const stages = [aStage(), aStage({ name: 'all', steps: 6 })];
  const play = new JobDriver(aPlan({ stages, pace: { unit: 'tokens', ofSample: 64 } })).gather(2);
  const beat = (step: number, samplesPerSecond: number, more: object = {}) =>
    ({
      step,
      samplesPerSecond,
      phase: 'compute',
      done: 1,
      total: 4,
      phaseSeconds: 2,
      metrics: {},
      ...more,
    }) as never;
  const first = received(play.state, [beat(3, 20), beat(2, 10, { done: 2, phase: 'exchange' })]);
  assert.deepEqual([first.step, first.stepInEpoch, first.stepsInEpoch], [3, 3, 4]);
  assert.deepEqual([first.epochInStage, first.epochsInStage, first.stage, first.stages], [0, 2, 0, 2]);
  assert.deepEqual([first.samplesPerSecond, first.pace, first.paceUnit, first.phase], [10, 640, 'tokens', 'exchange']);
  assert.deepEqual([first.phaseDone, first.phaseTotal, first.phaseRemainingSeconds], [3, 8, 6]);
  // What a trainer reports beyond the epoch does not count yet.
  const { outlook } = received(play.state, [beat(9, 1)]);
  assert.deepEqual(
    [first.outlook?.samplesDone, outlook?.samplesDone, outlook?.samplesPlanned],
    [3 * 25, 4 * 25, 14 * 25],
  );
  const guests = play.state.members.map((member, i) => ({ ...member, isGuest: i === 0, ready: i === 0 }));
  const status = jobStatus({ ...play.state, members: guests } as never, [], 0);
  assert.deepEqual([status.trainersReady, status.guests, status.trainersAsked], [1, 1, 2]);
});

function aBeat(changes: Partial<Heartbeat__Output>): Heartbeat__Output {
  const times = { phaseSeconds: 0, stepSeconds: 0, samplesPerSecond: 0 };
  return { step: 0, phase: 'compute', done: 0, total: 0, metrics: {}, ...times, ...changes } as Heartbeat__Output;
}

it('a status reports how many trainers are ready, and how the job has ended', () => {
  const play = training(2);
  play.dispatch({ kind: 'hello', hello: aHello(5, { isGuest: true }) });
  const { progress: _, ...status } = jobStatus(play.state, [], play.now);
  const reason = 'stage "head", epoch 1 of at most 2';
  assert.deepEqual(status, {
    uid: '01TEST',
    name: 'digits',
    jobDigest: aPlan().jobDigest,
    state: 'Training',
    reason,
    message: reason,
    generation: 1,
    trainersReady: 2,
    trainersWanted: 2,
    trainersAsked: 2,
    trainersMax: 8,
    guests: 0,
    weightsDigest: '',
    trainerNeeds: null,
    standing: null,
    serving: null,
    faults: [],
  });
  play.runToEnd().dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
  assert.equal(jobStatus(play.state, [], play.now).weightsDigest, 'sha256:w');
  const broken = training(1);
  broken.dispatch({ kind: 'broken', code: 'BrokerLost', message: 'gone' });
  const failed = jobStatus(broken.state, [], broken.now);
  assert.deepEqual([failed.state, failed.reason, failed.message], ['Failed', 'BrokerLost', 'gone']);
});

it("the job status shows the slowest trainer's activity, and estimates the time left from its speed", () => {
  const beats = [
    aBeat({ step: 2, stepSeconds: 2, phase: 'exchange' }),
    aBeat({ step: 3, stepSeconds: 1, phase: 'apply' }),
  ];
  const { phase, remainingSeconds } = jobProgress(training(2).state, beats, 0);
  assert.deepEqual([phase, remainingSeconds], ['exchange', 5 * 2 + 2 * 0.1 + 1]);
  const begun = aBeat({ total: 4, phaseSeconds: 2 });
  assert.equal(jobProgress(training(2).state, [begun], 0).phaseRemainingSeconds, 0);
});

it("the job's throughput follows the latest step until its trainer group has a mean", () => {
  const speedAfter = (step: number) =>
    jobProgress(training(2).state, [aBeat({ step, stepSeconds: 5 })], 0).outlook?.samplesPerSecond;
  assert.deepEqual([0, 1, 2].map(speedAfter), [0, 5, 5]);
});

it('the slow first step of a new trainer group does not lengthen the time left', () => {
  const { state } = training(2);
  const regrouped = { ...state, generation: state.generation && { ...state.generation, firstStep: 2 } };
  const leftAfter = (step: number, stepSeconds: number) =>
    forecast(regrouped, [aBeat({ step, stepSeconds })], 0).secondsLeft;
  assert.equal(leftAfter(2, 500), leftAfter(2, 50));
  assert.ok(leftAfter(3, 500) > 5 * leftAfter(3, 50));
});

it("the status shows the last epoch's loss and accuracy if trainers have reported no current values", () => {
  const validating = training(1).reportAll().state;
  const { state } = training(1).reportAll().reportAll();
  const live = { step: 4, metrics: { loss: 0.25, accuracy: 0.75 }, learningRate: 0.125, samplesPerSecond: 9 };
  for (const [of, changes, expected] of [
    [state, {}, [0.25, 0.75, 0.125, 9]],
    [state, { step: 3 }, [0.5, 0.6, 0.01, 9]],
    [state, { metrics: {} }, [0.5, 0.6, 0.01, 9]],
    [validating, {}, [0.5, 0.6, 0.01, 0]],
  ] as const) {
    const { loss, accuracy, learningRate, samplesPerSecond } = jobProgress(of, [aBeat({ ...live, ...changes })], 0);
    assert.deepEqual([loss, accuracy, learningRate, samplesPerSecond], expected);
  }
});

it("the job's planned amount of work shrinks when early stopping ends a stage", () => {
  const advanceOn = { metric: 'accuracy', mode: 'max', patience: 1, minDelta: 0 } as const;
  const stages = [aStage({ steps: 40, advanceOn }), aStage({ name: 'all', stepsPerEpoch: 6, steps: 10 })];
  const play = new JobDriver(aPlan({ stages })).gather(0);
  assert.equal(jobProgress(play.state, [], 0).ratio, 0);
  play.join(2);
  while (play.state.cursor.epoch < 3) play.reportAll();
  // The first stage has taken eight steps, and the first epoch of the second one six.
  const { stageName, stepInEpoch, stepsInEpoch, outlook } = jobProgress(play.state, [aBeat({ step: 15 })], 0);
  assert.deepEqual([stageName, stepInEpoch, stepsInEpoch], ['all', 1, 4]);
  assert.deepEqual(
    [outlook?.samplesDone, outlook?.samplesPlanned],
    [8 * 25 + Math.round(700 / 6), 8 * 25 + Math.round(1000 / 6)],
  );
});

it('the remaining time includes feature extraction until the trainers have finished it', () => {
  const { state, now } = training(2, {
    usualTimes: { stages: [{ passSeconds: 60, shardSeconds: 0 }], testSeconds: 10 },
  });
  const rest = 8 * 0.02 + 2 * 0.1 + 5 + 1;
  const passing = (done: number, phaseSeconds: number) => aBeat({ phase: 'features', total: 100, done, phaseSeconds });
  for (const [beats, seconds] of [
    [[], 30 + rest],
    ...['', 'loading', 'idle'].map((phase) => [[aBeat({ phase })], 30 + rest] as const),
    [[aBeat({})], rest],
    [[aBeat({ step: -1, phase: 'idle' }), passing(50, 15), passing(25, 20)], 60 + rest],
  ] as const) {
    assertNear([jobProgress(state, beats, now + 4000).remainingSeconds], [seconds]);
  }
});

it('the status shows the most recently measured accuracy drop on the previous task', () => {
  const sets = { samples: { ...aPlan().samples, retention: 30 }, parts: { validation: 3, test: 3, retention: 3 } };
  const play = training(1, {
    ...sets,
    retention: { classes: 2, maxDrop: null, onExceed: 'stop' },
    stages: [aStage({ steps: 12 })],
  });
  while (play.state.cursor.step < 12) play.reportAll([10, 5]);
  assert.deepEqual(metricsBySplit(play.state, []).retention, { accuracy: 0.5, loss: 0.5, drop: 0.5 });
});

it('a validation counts its samples, and shows no training speed', () => {
  const { state } = new JobDriver(aPlan()).gather(2).reportAll();
  const beat = {
    step: 4,
    metrics: {},
    phase: 'evaluate',
    done: 3,
    total: 10,
    samplesPerSecond: 50,
    usage: { revision: state.directive?.revision },
  };
  const { outlook, phaseDone, phaseTotal, samplesPerSecond } = received(state, [beat as unknown as Heartbeat__Output]);
  assert.deepEqual(
    [outlook?.operation, phaseDone, phaseTotal, samplesPerSecond],
    ['Validating', 3, state.plan.samples.validation, 0],
  );
});
