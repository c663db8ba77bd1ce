import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { formGeneration } from '../core/membership/generation.ts';
import { aPlan, aStage, JobDriver } from '../testing/builders.ts';
import { scaleAdvisor } from './scale-advisor.ts';

const extraction = { secondsLeft: 100, limit: null };

/** A job of 1000 steps on 8 shards, whose two trainers took 4 s to start. */
function aJob(plan: Partial<JobPlan> = {}): JobDriver {
  return new JobDriver(aPlan({ stages: [aStage({ stepsPerEpoch: 500, steps: 1000 })], ...plan })).gather(2);
}

/** The heartbeats of both at step 100, where a shard takes a second and the exchange nothing. */
function beats(changes: Partial<Heartbeat__Output> = {}): Heartbeat__Output[] {
  const usual = { phase: 'compute', generation: 1, step: 100, ownSeconds: 4, exchangeSeconds: 0, gradientBytes: 0 };
  return new Array(2).fill({ ...usual, total: 0, ...changes });
}

function adviceOn({ state }: Pick<JobDriver, 'state'>, observe: readonly Heartbeat__Output[], places?: number) {
  const advisor = scaleAdvisor(places);
  advisor.observe(state, observe, 0, extraction);
  return advisor.advice;
}

it('the advised number of trainers never exceeds the number of data shards or available trainer slots', () => {
  assert.deepEqual(adviceOn(aJob(), beats()), { trainers: 8, savedSeconds: 900 * (4 - 1) - 4, limit: 'computing' });
  assert.deepEqual(adviceOn(aJob(), beats(), 4), { trainers: 4, savedSeconds: 900 * (4 - 2) - 4, limit: 'computing' });
});

it('without trainers.max, the advised number of trainers is capped by the autoscaling limit', () => {
  assert.equal(adviceOn(aJob({ trainersMax: 4096, autoscaleMax: 4 }), beats())?.trainers, 4);
  assert.equal(adviceOn(aJob({ autoscaleMax: 1 }), beats()), null);
});

it('no scaling is advised until every requested trainer has reported a current step time', () => {
  const play = aJob();
  for (const observe of [beats().slice(1), beats({ generation: 0 }), beats({ ownSeconds: 0, exchangeSeconds: 1 })]) {
    assert.equal(adviceOn(play, observe), null);
  }
  assert.equal(adviceOn({ state: { ...play.state, wanted: 3 } }, beats()), null);
});

it('scaling down is not advised if it would lose features that trainers have cached locally', () => {
  const slow = beats({ ownSeconds: 0.004, exchangeSeconds: 10 });
  assert.equal(adviceOn({ state: { ...aJob().state, firstUnsharedStage: 0 } }, slow), null);
  assert.equal(adviceOn(aJob(), slow)?.trainers, 1);
});

it('scaling advice for feature extraction appears only after three seconds of measurements', () => {
  const play = aJob({ chunks: 10 });
  const passing = (phaseSeconds: number) => beats({ phase: 'features', done: 30, total: 1030, phaseSeconds });
  const advisor = scaleAdvisor();
  advisor.observe(play.state, passing(2.9), 0, extraction);
  assert.equal(advisor.advice, null);
  advisor.observe(play.state, passing(3), 0, extraction);
  // Each has 100 s left, of which eight would need a quarter once they have started.
  assert.deepEqual(advisor.advice, { trainers: 8, savedSeconds: 0.75 * (100 - 4), limit: 'frozen layers' });
  advisor.observe(aJob().state, [], 0, extraction);
  assert.equal(advisor.advice, null);
});

it('scaling advice remains visible during an evaluation, and is cleared when the job is suspended', () => {
  const play = aJob();
  const advisor = scaleAdvisor();
  advisor.observe(play.state, beats(), 0, extraction);
  advisor.observe(play.reportAll().state, beats({ phase: 'evaluate' }), 0, extraction);
  assert.equal(advisor.advice?.trainers, 8);
  advisor.observe({ ...play.state, suspended: 'asked for' }, beats(), 0, extraction);
  assert.equal(advisor.advice, null);
});

/** Heartbeats of which only the second one has these changes. */
const unlike = (changes: Partial<Heartbeat__Output>) => [...beats().slice(1), ...beats(changes).slice(1)];

it('scaling advice is unchanged if one trainer lags a few steps behind', () => {
  const play = aJob();
  for (const changes of [{ generation: 0 }, { ownSeconds: 0 }]) assert.equal(adviceOn(play, unlike(changes)), null);
  for (const changes of [{ step: 90 }, { total: 50 }, { phase: 'features' }]) {
    assert.deepEqual(adviceOn(play, unlike(changes)), adviceOn(play, beats()));
  }
  assert.equal(adviceOn(play, beats({ step: 999 })), null, 'the last step is over before another trainer has started');
});

it('scaling advice targets feature extraction while any trainer is still extracting features', () => {
  const observe = unlike({ phase: 'features', total: 1030, done: 30 }).map((beat) => {
    return { ...beat, done: beat.done ?? 0, phaseSeconds: 3 };
  });
  assert.deepEqual(adviceOn(aJob(), observe), {
    trainers: 8,
    savedSeconds: 0.75 * (100 - 4),
    limit: 'frozen layers',
  });
});

it('the advisor recommends returning to an earlier number of trainers that was measured to be faster', () => {
  const advisor = scaleAdvisor(4);
  advisor.observe(aJob().state, beats(), 0, extraction);
  const four = new JobDriver({ ...aJob().state.plan, replicas: 4 }).gather(4);
  const slower = beats({ generation: 2, ownSeconds: 8 });
  advisor.observe(formGeneration(four.state, four.state.members, 1), [...slower, ...slower], 0, extraction);
  assert.deepEqual(advisor.advice, { trainers: 2, savedSeconds: 900 * (8 - 4), limit: 'computing' });
});

it("scaling advice is recomputed for each new stage from that stage's remaining steps", () => {
  const play = aJob({
    stages: [aStage({ stepsPerEpoch: 500, steps: 500 }), aStage({ stepsPerEpoch: 500, steps: 1500 })],
  });
  const advisor = scaleAdvisor();
  const after = (observe: readonly Heartbeat__Output[]) => {
    advisor.observe(play.state, observe, 0, extraction);
    return advisor.advice?.savedSeconds;
  };
  assert.equal(after(beats()), 400 * (4 - 1) - 4);
  while (play.kind() !== 'train' || play.state.cursor.epoch < 2) play.reportAll();
  assert.deepEqual([after([]), after(beats({ step: 1100 }))], [undefined, 900 * (4 - 1) - 4]);
});

it('a gradient exchange is reported as slow only after it has been slow for ten seconds', () => {
  const { state } = aJob();
  const advisor = scaleAdvisor();
  const shareAt = (seconds: number, exchangeSeconds: number, step = 100 + seconds) => {
    advisor.observe(state, beats({ ownSeconds: 1, exchangeSeconds, step }), 1000 * seconds, extraction);
    return advisor.slowExchange?.share;
  };
  assert.deepEqual([shareAt(0, 3), shareAt(5, 0.9), shareAt(6, 3), shareAt(15, 3)], new Array(4).fill(undefined));
  assert.equal(shareAt(16, 3, 106), undefined, 'no step was taken');
  assert.deepEqual([shareAt(16, 3), shareAt(17, 9), shareAt(18, 0.9), shareAt(19, 0.5)], [0.75, 0.75, 0.75, undefined]);
  assert.deepEqual([shareAt(20, 3), shareAt(30, 3)], [undefined, 0.75]);
  const alone = new JobDriver({ ...state.plan, replicas: 1 }).gather(1);
  advisor.observe(alone.state, beats({ ownSeconds: 1, exchangeSeconds: 3 }).slice(1), 31_000, extraction);
  assert.equal(advisor.slowExchange, null);
});

it("the advice for a slow gradient exchange takes the job's current localSteps value into account", () => {
  const advised = (localSteps: number) => {
    const { state } = aJob({ stages: [aStage({ stepsPerEpoch: 512, steps: 5120, localSteps })] });
    const advisor = scaleAdvisor();
    for (const step of [1, 2])
      advisor.observe(state, beats({ ownSeconds: 0.5, exchangeSeconds: 0.75, step }), 1e4 * step, extraction);
    return advisor.slowExchange?.localSteps;
  };
  assert.deepEqual([advised(1), advised(2)], [32, 64]);
});

/** `train` observes one step per second, and returns the last proposal. */
function observing(play: JobDriver) {
  const advisor = scaleAdvisor();
  const train = (from: number, to: number, changes: Partial<Heartbeat__Output>) =>
    Array.from({ length: to - from + 1 }, (_, i) => {
      const observed = beats({ ...changes, step: from + i }).slice(0, play.state.generation?.members.length);
      return advisor.observe(play.state, observed, 1000 * (from + i), extraction);
    }).at(-1);
  return { play, advisor, train };
}

it('the advisor tries activating an idle trainer only after two minutes of training', () => {
  const { play, advisor, train } = observing(aJob({ stageSeconds: [[10, 100]] }).reportAll());
  const generation = play.state.generation?.number ?? 0;
  assert.deepEqual([train(1, 120, { generation }), advisor.advice], [null, null]);
  assert.equal(train(121, 121, { generation })?.trainers, 2);
});

it('one unusually fast step does not shrink the trainer group', () => {
  const { train } = observing(aJob());
  assert.deepEqual([train(1, 20, {}), train(21, 21, { ownSeconds: 1 })], [null, null]);
});

it('scaling down is advised only after the job has measured its speed with fewer active trainers', () => {
  const { play, advisor, train } = observing(aJob());
  const slow = { ownSeconds: 0.4, exchangeSeconds: 10 };
  const [early, size] = [train(1, 12, slow), train(13, 13, slow)];
  assert.deepEqual([early, size?.trainers], [null, 1]);
  play.dispatch({ kind: 'groupMeasured', size: size ?? assert.fail() });
  play.reportAll();
  const alone = { generation: 2, ownSeconds: 0.8 };
  assert.deepEqual([train(14, 15, alone), advisor.advice], [null, null]);
  assert.deepEqual([train(16, 26, alone), advisor.advice?.trainers], [null, 1]);
});

it('idle trainers are activated for feature extraction only if enough work remains', () => {
  const { state } = aJob({ stageSeconds: [[10, 100]] }).reportAll();
  const sizes = [5, 1000].map((secondsLeft) => {
    const filling = beats({ phase: 'features', done: 50, total: 100, phaseSeconds: 5 }).slice(1);
    return scaleAdvisor().observe(state, filling, 0, { secondsLeft, limit: null });
  });
  assert.deepEqual(
    sizes.map((size) => size?.trainers),
    [undefined, 8],
  );
});

it('scaling up is not advised after fewer trainers were measured to be faster', () => {
  const [advisor, { state }] = [scaleAdvisor(), aJob()];
  const eight = new JobDriver({ ...state.plan, replicas: 8 }).gather(8).state;
  advisor.observe(eight, new Array(4).fill(beats({ ownSeconds: 6 })).flat(), 0, extraction);
  const shrunk = {
    ...formGeneration(state, state.members, 1),
    groupSize: { stage: 0, trainers: 2, reason: 'measured' },
  };
  advisor.observe(shrunk, beats({ generation: 2 }), 0, extraction);
  assert.equal(advisor.advice, null);
});
