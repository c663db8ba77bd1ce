// A job's life through the real core: gathering, epochs, stages, the best state, the test, and every way to fail.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';
import type { ClassifierMetrics } from '@thaw/tasks/evaluation/measurements.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import {
  aHello,
  aPlan,
  aReady,
  aStage,
  aTrained,
  incarnationOf,
  JobDriver,
  someEvaluated,
  someParts,
} from '../testing/builders.ts';
import { directiveMessage } from './membership/directive.ts';
import { encodeState, stateBytesMax } from './state/stored-form.ts';

describe('a job that waits for trainers', () => {
  it('starts training once the requested number of trainers is ready', () => {
    const play = new JobDriver(aPlan());
    play.dispatch({ kind: 'started' });
    assert.deepEqual(play.dispatch({ kind: 'hello', hello: aHello(0) }), [{ kind: 'welcome', to: incarnationOf(0) }]);
    play.dispatch({ kind: 'ready', from: incarnationOf(0), ready: aReady() });
    play.dispatch({ kind: 'hello', hello: aHello(1) });
    assert.equal(play.state.phase, 'Gathering');
    assert.match(play.state.reason, /^1 of 2 .*, 1 loading/);
    play.dispatch({ kind: 'ready', from: incarnationOf(1), ready: aReady() });
    assert.equal(play.state.phase, 'Training');
    assert.deepEqual(play.state.generation?.shardOwners, [0, 0, 0, 0, 1, 1, 1, 1]);
    assert.deepEqual(play.kinds(), [
      'jobStarted',
      'trainerJoined',
      'trainerReady',
      'trainerJoined',
      'trainerReady',
      'generationStarted',
      'stageStarted',
    ]);
  });

  it('rejects a trainer whose numerical results differ bitwise from those of the first trainer', () => {
    const play = new JobDriver(aPlan());
    for (const i of [0, 1]) play.dispatch({ kind: 'hello', hello: aHello(i) });
    play.dispatch({ kind: 'ready', from: incarnationOf(0), ready: aReady() });
    const [refusal] = play.dispatch({ kind: 'ready', from: incarnationOf(1), ready: aReady({ probeDigest: 'other' }) });
    assert.equal(refusal?.kind, 'refuse');
    assert.equal(refusal.code, 'EngineClassMismatch');
    assert.match(refusal.message, /trainer-1 .*digest other.*digest abc/);
    assert.equal(play.state.phase, 'Gathering');
    assert.deepEqual(
      play.state.members.map(({ name }) => name),
      ['trainer-0'],
    );
    play.dispatch({
      kind: 'failure',
      from: incarnationOf(1),
      failure: { code: 'Internal', message: 'x', stage: 0, step: 0, tensor: '' },
    });
    assert.equal(play.state.phase, 'Gathering');
  });

  for (const { name, hello, code } of [
    {
      name: 'another protocol version',
      hello: aHello(9, { protocolVersion: protocolVersion + 1 }),
      code: 'VersionUnknown',
    },
    { name: 'another job', hello: aHello(9, { jobDigest: 'sha256:other' }), code: 'ProtocolViolation' },
  ]) {
    it(`refuses a trainer with ${name}`, () => {
      const [refusal] = new JobDriver(aPlan()).dispatch({ kind: 'hello', hello });
      assert.equal(refusal?.kind === 'refuse' && refusal.code, code);
    });
  }

  it('keeps waiting if a trainer is lost, and starts as soon as enough others are ready', () => {
    const play = new JobDriver(aPlan()).gather(0).join(1);
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
    assert.deepEqual([play.state.reason, play.kinds().at(-1)], ['0 of 2 trainers ready', 'trainerLost']);
    play.join(2, 1);
    assert.equal(play.kind(), 'train');
  });

  it('starts when it is scaled down to the number of ready trainers', () => {
    const play = new JobDriver(aPlan()).gather(1);
    assert.equal(play.kind(), undefined);
    play.dispatch({ kind: 'scale', replicas: 1 });
    assert.equal(play.kind(), 'train');
  });

  it('is given up by its coordinator if a joining trainer knows of a newer coordinator', () => {
    const effects = new JobDriver(aPlan()).dispatch({ kind: 'hello', hello: aHello(0, { highestTerm: 2 }) });
    assert.deepEqual(effects, [{ kind: 'superseded', term: 2 }]);
  });
});

describe('an epoch', () => {
  it('is followed by validation and then by the next epoch', () => {
    const play = new JobDriver(aPlan()).gather(2);
    assert.deepEqual(play.work('train').train, {
      stage: 0,
      epoch: 0,
      firstStep: 1,
      lastStep: 4,
      stageFirstStep: 1,
      restoreDigest: 'source',
      resetOptimizer: false,
      epochFirstStep: 1,
      priorSums: null,
      checkpointMember: 0,
      transfer: null,
      restoring: [],
    });
    play.reportAll();
    assert.deepEqual(play.work('evaluate').partOwners, [0, 0, 1]);
    play.reportAll();
    assert.deepEqual([play.work('train').train.epoch, play.work('train').train.firstStep], [1, 5]);
    assert.equal(play.state.stages[0]?.best?.stored?.epoch, 0);
  });

  it('does not replace the best epoch if its metric only ties', () => {
    const play = new JobDriver(aPlan({ stages: [aStage({ steps: 12 })] })).gather(2);
    play.reportAll().reportAll();
    play.reportAll().reportAll([5]);
    assert.deepEqual(play.work('train').train.epoch, 2);
    assert.equal(play.state.stages[0]?.best?.epoch, 0);
  });

  it("waits for every trainer's report, and ignores duplicate and stale reports", () => {
    const play = new JobDriver(aPlan()).gather(2);
    const [first, second] = [...play.reports()];
    assert.ok(first && second);
    play.dispatch({ kind: 'report', from: first[0], report: first[1] });
    play.dispatch({ kind: 'report', from: first[0], report: first[1] });
    assert.equal(play.kind(), 'train');
    play.dispatch({ kind: 'report', from: second[0], report: second[1] });
    assert.equal(play.kind(), 'evaluate');
    play.dispatch({ kind: 'report', from: second[0], report: second[1] });
    assert.equal(play.kind(), 'evaluate');
    assert.equal(play.state.phase, 'Evaluating');
  });

  it('has identical validation metrics with 1, 2 and 4 trainers', () => {
    const metrics = [1, 2, 4].map((replicas) => {
      const play = new JobDriver(aPlan({ replicas })).gather(replicas).reportAll().reportAll([7]);
      return play.state.stages[0]?.epochs[0]?.validation;
    });
    // No sample is of the second class.
    const byClass = { balancedAccuracy: 0.7, macroF1: 14 / 17 / 2, auc: 0.5 };
    assert.deepEqual(metrics[0], { loss: 0.3, accuracy: 0.7, ...byClass, count: 30 });
    assert.deepEqual(metrics[1], metrics[0]);
    assert.deepEqual(metrics[2], metrics[0]);
  });
});

describe('training stages', () => {
  const twoStages = [
    aStage({ steps: 40, advanceOn: { metric: 'accuracy', mode: 'max', patience: 2, minDelta: 0 } }),
    aStage({ name: 'block', steps: 4, onEnter: 'restoreBest' }),
  ];

  it('end when accuracy plateaus, and the next stage starts from the best weights', () => {
    const play = new JobDriver(aPlan({ stages: twoStages })).gather(2);
    while (play.state.cursor.stage === 0) play.reportAll([5, 8, 7, 7, 9]);
    const train = play.work('train').train;
    assert.equal(train.epoch, 4);
    assert.equal(train.firstStep, 17);
    assert.equal(train.stageFirstStep, 17);
    assert.equal(train.resetOptimizer, true);
    assert.equal(train.restoreDigest, `sha256:${(1).toString(16).padStart(64, 'e')}`);
    assert.match(play.state.stages[0]?.ended ?? '', /accuracy has not improved/);
  });

  it('start without reloading weights if the previous stage ended on its best epoch', () => {
    const play = new JobDriver(aPlan({ stages: [aStage({ steps: 8 }), aStage({ onEnter: 'restoreBest' })] })).gather(2);
    while (play.state.cursor.stage === 0) play.reportAll([5, 8]);
    assert.equal(play.work('train').train.restoreDigest, '');
  });

  it('end mid-epoch if their step count is not a multiple of the epoch length', () => {
    const play = new JobDriver(aPlan({ stages: [aStage({ steps: 6 })] })).gather(2).reportAll().reportAll();
    assert.deepEqual([play.work('train').train.firstStep, play.work('train').train.lastStep], [5, 6]);
  });

  it('are followed by temperature calibration on the validation set', () => {
    const play = new JobDriver(aPlan({ stages: twoStages, calibrate: 'temperature' })).gather(2);
    while (play.kind() !== 'evaluate' || play.work('evaluate').temperatures.length === 0)
      play.reportAll([5, 8, 9, 8, 7]);
    const fit = play.work('evaluate');
    assertMatches([fit.split, fit.temperatures.length, play.state.reason], ['validation', 49, /temperature/]);
    const { split, temperatures, isForThresholds } = play.reportAll().work('evaluate');
    assert.deepEqual([split, temperatures, isForThresholds], ['validation', [2], true]);
    const test = play.reportAll().work('evaluate');
    assert.deepEqual([test.split, test.temperatures, test.restoreDigest], ['test', [2, 1], fit.restoreDigest]);
    assert.deepEqual([test.stage, test.isOfBest], [fit.stage, fit.isOfBest]);
    assert.deepEqual(play.state.calibration, { temperature: 2, samples: 30 });
    play.reportAll();
    assert.deepEqual(play.kinds().slice(-2), ['calibrated', 'tested']);
    assert.deepEqual(play.state.test?.crossEntropy, { tempered: 0, plain: 1 });
  });

  it('are followed by a test evaluation of the best weights and then the export', () => {
    const play = new JobDriver(aPlan({ stages: twoStages.map((stage) => ({ ...stage, steps: 8 })) })).gather(2);
    while (!(play.kind() === 'evaluate' && play.work('evaluate').split === 'test')) play.reportAll([5, 6, 9, 7]);
    assert.deepEqual([play.work('evaluate').isOfBest, directiveMessage(play.state)?.best?.epoch], [true, 2]);
    play.reportAll([8]).reportAll();
    assert.equal(play.state.phase, 'Exporting');
    assert.ok(play.effects.some(({ kind }) => kind === 'export'));
    assert.equal(play.state.test?.epoch, 2);
    assert.equal((play.state.test as unknown as ClassifierMetrics).accuracy, 0.8);
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'it left' });
    const effects = play.dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
    assert.equal(play.state.phase, 'Succeeded');
    assert.deepEqual(effects, [{ kind: 'ended' }]);
    assert.equal(play.kinds().at(-1), 'jobSucceeded');
  });

  it('each keep only the weights of their best epoch', () => {
    const play = new JobDriver(aPlan({ stages: twoStages.map((stage) => ({ ...stage, steps: 12 })) })).gather(2);
    play.runToEnd([1, 2, 3, 4, 5, 6]);
    const discarded = play.effects.flatMap((effect) => (effect.kind === 'discard' ? [effect.digest.slice(-1)] : []));
    assert.deepEqual(discarded, ['0', '1', '3', '4']);
  });

  it('do not push the job state over its size limit, even if the job has many long stages', () => {
    const stages = Array.from({ length: 64 }, (_, i) => aStage({ name: `stage-${i}`, steps: 80 }));
    const retention = { classes: 2, maxDrop: null, onExceed: 'stop' } as const;
    const samples = { train: 100, validation: 20, test: 20, retention: 10 };
    const parts = { validation: 3, test: 3, retention: 1 };
    const play = new JobDriver(aPlan({ stages, samples, parts, retention })).gather(2);
    for (let turns = 0; play.state.phase !== 'Exporting' && turns < 10_000; turns++) {
      play.reportAll([5, 6]);
      play.dispatch({ kind: 'published', sequence: play.state.eventSequence });
    }
    assert.equal(play.state.cursor.epoch, 64 * 20 - 1);
    assert.ok(encodeState(play.state).length < stateBytesMax);
  });
});

describe('a job fails', () => {
  it("if one trainer's weights differ from the others, and the error names that trainer", () => {
    const play = new JobDriver(aPlan({ replicas: 3 })).gather(3);
    for (const [i, [from, report]] of [...play.reports()].entries()) {
      const trained = i === 1 ? aTrained(4, { stateDigest: 'wrong' }) : report.trained;
      play.dispatch({ kind: 'report', from, report: { ...report, trained: trained ?? null } });
    }
    assert.equal(play.state.failure?.code, 'StateDiverged');
    assert.match(play.state.failure?.message ?? '', /after step 4, trainer-1 differs from the others: .*wrong/);
    assert.ok(!play.kinds().includes('stateStored'));
  });

  it('if a trainer finishes an epoch without reporting training metrics', () => {
    const play = new JobDriver(aPlan()).gather(2);
    const [[from, report] = assert.fail('no report')] = play.reports();
    play.dispatch({ kind: 'report', from, report: { ...report, trained: aTrained(4, { sums: null }) } });
    assert.match(play.state.failure?.message ?? '', /^trainer-0 .*without its sums$/);
  });

  it('if a trainer reports results for duplicate or unassigned evaluation samples', () => {
    for (const parts of [someParts([0, 0, 0], 0, 5), [...someParts([0], 0, 5), ...someParts([0], 0, 5)]]) {
      const play = new JobDriver(aPlan()).gather(2).reportAll();
      const [[from, report] = ['', undefined]] = play.reports();
      assert.ok(report);
      play.dispatch({ kind: 'report', from, report: { ...report, evaluated: { ...someEvaluated([], 0, 5), parts } } });
      assert.equal(play.state.failure?.code, 'ProtocolViolation');
    }
  });

  it('if a trainer reports an error, and records the error code, stage, step and tensor', () => {
    const play = new JobDriver(aPlan()).gather(2);
    const failure = { code: 'NonFinite', message: 'NaN', stage: 0, step: 3, tensor: 'head/output/kernel' };
    play.dispatch({ kind: 'failure', from: incarnationOf(0), failure });
    const { message: _, trainer, ...rest } = play.state.failure ?? { message: '' };
    assert.deepEqual(rest, { code: 'NonFinite', stage: 0, step: 3, tensor: 'head/output/kernel' });
    assert.equal(trainer, 'trainer-0');
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
    assert.equal(play.state.failure?.code, 'NonFinite');
  });

  it('when bad samples exceed the limit, and lists them', () => {
    const play = new JobDriver(aPlan()).gather(2);
    const bad = (id: string) => ({ split: 'train', id, reason: 'truncated' });
    play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples: [bad('a.png'), bad('b.png')] });
    assert.equal(play.state.phase, 'Training');
    play.dispatch({ kind: 'badSamples', from: incarnationOf(1), samples: [bad('c.png')] });
    assert.equal(play.state.failure?.code, 'TooManyBadSamples');
    assert.match(play.state.failure?.message ?? '', /3 of 100 train samples.*2 %:\n {2}a\.png: truncated\n/);
  });

  it('only while it is active, so an error after cancellation leaves it cancelled', () => {
    const play = new JobDriver(aPlan()).gather(2);
    play.dispatch({ kind: 'cancel', reason: 'Ctrl-C' });
    const { state } = play;
    assert.equal(state.phase, 'Cancelled');
    play.dispatch({ kind: 'broken', code: 'BrokerLost', message: 'gone' });
    play.dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
    play.reportAll();
    assert.equal(play.state, state);
  });
});
