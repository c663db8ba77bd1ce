import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aHello, aPlan, aReady, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { assertIgnored, logged, membersOf, training } from '../../testing/driver-actions.ts';
import type { CoreEvent } from '../state/events.ts';
import { failureOf } from './members.ts';

const failure = { code: 'EngineUnavailable', message: 'no addon', stage: 0, step: 0, tensor: '' };

/** All events that concern one trainer. */
function newsOf(index: number): CoreEvent[] {
  const [from, { name, pid }] = [incarnationOf(index), aHello(index)];
  return [
    { kind: 'ready', from, ready: aReady() },
    { kind: 'leaving', from, reason: 'SIGTERM' },
    { kind: 'goodbye', from, reason: 'done' },
    { kind: 'failure', from, failure },
    { kind: 'lost', from, reason: 'silent' },
    { kind: 'exited', name, pid, reason: 'SIGKILL' },
  ];
}

describe('a joining trainer', () => {
  it('is admitted if it runs the same job and knows of no newer coordinator', () => {
    const play = new JobDriver(aPlan());
    const known = { jobDigest: play.state.plan.jobDigest, highestTerm: play.state.term };
    for (const index of [2, 0, 1]) play.dispatch({ kind: 'hello', hello: aHello(index, known) });
    assert.deepEqual(
      play.state.members.map(({ pid }) => pid),
      [100, 101, 102],
    );
  });

  it('cannot become ready twice, or without naming its compute engine', () => {
    const play = new JobDriver(aPlan()).gather(1);
    play.dispatch({ kind: 'hello', hello: aHello(1) });
    assertIgnored(
      play,
      { kind: 'ready', from: incarnationOf(0), ready: aReady({ metricsPort: 1 }) },
      { kind: 'ready', from: incarnationOf(1), ready: aReady({ engineClass: null }) },
    );
  });

  it('is refused if it uses a different engine or device than the other trainers', () => {
    const play = new JobDriver(aPlan()).gather(1);
    const engineClass = {
      engine: 'tensorflow',
      version: '2',
      device: 'GPU',
      cpuFeatures: 'fma',
      threads: 4,
      gpu: 'T4',
    };
    play.dispatch({ kind: 'hello', hello: aHello(1) });
    const effects = play.dispatch({ kind: 'ready', from: incarnationOf(1), ready: aReady({ engineClass }) });
    const message = /^trainer-1 .*different engine class.*tensorflow 2 on T4, 4 .*abc.*cpu 1 on cpu \[avx2\], 1 .*abc$/;
    assertMatches(effects, [{ kind: 'refuse', to: incarnationOf(1), code: 'EngineClassMismatch', message }]);
    assert.match(play.state.reason, /^refused: trainer-1 .*different engine class/);
  });

  it('is refused if its protocol version differs, and the log names the trainer and both versions', () => {
    const play = training(1);
    play.dispatch({ kind: 'hello', hello: aHello(5, { protocolVersion: 999 }) });
    const message = new RegExp(`^trainer-5 .* 999;.* ${protocolVersion}$`);
    assertMatches(logged(play, 'trainerRefused'), [
      { kind: 'trainerRefused', trainer: 'trainer-5', code: 'VersionUnknown', message },
    ]);
    assert.equal(play.state.reason, 'stage "head", epoch 1 of at most 2');
  });

  it('causes the job to fail by reporting an error before training has started', () => {
    const play = new JobDriver(aPlan()).gather(1);
    play.dispatch({ kind: 'failure', from: incarnationOf(0), failure });
    assert.deepEqual(play.state.failure, { code: failure.code, message: 'trainer-0: no addon', trainer: 'trainer-0' });
  });

  it('that was started manually never delays the start of training', () => {
    const play = new JobDriver(aPlan()).gather(1);
    for (const index of [7, 8]) play.dispatch({ kind: 'hello', hello: aHello(index, { isGuest: true }) });
    play.dispatch({ kind: 'ready', from: incarnationOf(7), ready: aReady() });
    assert.deepEqual([play.state.phase, play.state.reason], ['Gathering', '1 of 2 trainers ready']);
    assert.deepEqual(membersOf(play.join(1, 1)), [0, 1, 7]);
  });
});

describe('a departing trainer', () => {
  it('is marked as lost when a process with its name and PID exits, but not when other processes exit', () => {
    const play = training(2);
    const exited = { kind: 'exited', name: 'trainer-1', pid: 101, reason: 'SIGKILL' } as const;
    assertIgnored(play, { ...exited, pid: 100 }, { ...exited, name: 'trainer-7' });
    assert.deepEqual(play.dispatch(exited)[0], { kind: 'disconnect', to: incarnationOf(1) });
    assert.deepEqual(logged(play, 'trainerLost'), [
      { kind: 'trainerLost', trainer: 'trainer-1', pid: 101, reason: 'SIGKILL' },
    ]);
  });

  it('that exits gracefully is logged as having left, and the others continue', () => {
    const play = training(2);
    play.dispatch({ kind: 'goodbye', from: incarnationOf(0), reason: 'done' });
    assert.deepEqual(logged(play, 'trainerLeft'), [
      { kind: 'trainerLeft', trainer: 'trainer-0', pid: 100, reason: 'done' },
    ]);
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [1]]);
  });

  for (const code of ['CoordinatorLost', 'TermSuperseded', 'BlobNotFound']) {
    it(`that reports ${code} is marked as lost, and does not fail the job`, () => {
      const play = training(2);
      play.dispatch({ kind: 'failure', from: incarnationOf(1), failure: { ...failure, code } });
      assert.deepEqual([play.state.failure, logged(play, 'trainerLost')[0]?.reason], [null, `${code}: no addon`]);
    });
  }

  it('is logged with the first reason that it gave for leaving', () => {
    const play = training(2).reportAll();
    play.dispatch({ kind: 'leaving', from: incarnationOf(0), reason: 'SIGTERM' });
    assertIgnored(play, { kind: 'leaving', from: incarnationOf(0), reason: 'SIGINT' });
    assert.equal(logged(play.reportAll().reportAll(), 'trainerLeft')[0]?.reason, 'SIGTERM');
  });

  it('that is not ready yet is released immediately', () => {
    const play = training(1);
    play.dispatch({ kind: 'hello', hello: aHello(5) });
    const effects = play.dispatch({ kind: 'leaving', from: incarnationOf(5), reason: 'SIGTERM' });
    assert.deepEqual(effects, [{ kind: 'release', to: incarnationOf(5), revision: 2, reason: 'SIGTERM' }]);
  });
});

it('events from a trainer that was never admitted are ignored', () => {
  assertIgnored(training(2), ...newsOf(7));
});

it('a scale request for the current or an out-of-range number of trainers is ignored', () => {
  assertIgnored(training(2), ...[2, 0, 9].map((replicas) => ({ kind: 'scale', replicas }) as const));
});

it('after training has finished, new trainers are refused and trainer events are ignored', () => {
  const play = training(2);
  play.dispatch({ kind: 'hello', hello: aHello(5) });
  assertIgnored(play.runToEnd(), ...newsOf(0), ...newsOf(5), { kind: 'scale', replicas: 3 });
  const { state } = play;
  const refusal = {
    kind: 'refuse',
    to: incarnationOf(6),
    code: 'ProtocolViolation',
    message: /ended: Exporting/,
  };
  assertMatches([play.dispatch({ kind: 'hello', hello: aHello(6) }), play.state], [[refusal], state]);
});

it('a run that has lost its samples neither admits nor refuses a trainer', () => {
  const play = training(1);
  play.state = { ...play.runToEnd().state, plan: { ...play.state.plan, lacksSamples: 'gone' } };
  assertIgnored(play, { kind: 'hello', hello: aHello(6) });
});

it('a trainer that joins a running job has its metrics port recorded', () => {
  const play = training(1);
  play.dispatch({ kind: 'scale', replicas: 2 });
  assert.equal(play.join(1, 5).state.members[1]?.metricsPort, 9000);
});

it("a trainer's failure record omits the stage, step or tensor if the trainer did not report it", () => {
  const failure = { code: 'NonFinite', message: 'NaN', stage: 1, step: 7, tensor: '' };
  const member = { name: 'trainer-1' } as Parameters<typeof failureOf>[0];
  const named = { code: 'NonFinite', message: 'trainer-1: NaN', trainer: 'trainer-1' };
  assert.deepEqual(failureOf(member, failure), { ...named, stage: 1, step: 7 });
  assert.deepEqual(failureOf(member, { ...failure, tensor: 'a' }), { ...named, stage: 1, step: 7, tensor: 'a' });
  assert.deepEqual(failureOf(member, { ...failure, stage: 0, step: 0 }), named);
  assert.deepEqual(failureOf(member, { ...failure, step: 0, tensor: 'a' }), {
    ...named,
    stage: 1,
    step: 0,
    tensor: 'a',
  });
});
