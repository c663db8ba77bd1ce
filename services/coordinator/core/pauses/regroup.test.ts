import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { StateTransfer } from '@thaw/proto/gen/thaw/v1/StateTransfer.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import {
  aCheckpointReport,
  aHello,
  aReady,
  aStage,
  incarnationOf,
  JobDriver,
  stateAfter,
  sumsAfter,
} from '../../testing/builders.ts';
import { logged, lose, membersOf, setSteps, training } from '../../testing/driver-actions.ts';
import { syncPointMessage } from '../checkpoints/checkpoints.ts';
import { chosenMembers } from '../membership/choose-members.ts';
import { directiveMessage } from '../membership/directive.ts';
import { scaleProblem } from '../membership/members.ts';
import type { Effect } from '../state/events.ts';

const gone = 'gone';

/** The state transfer in the members' directive. */
function stateTransferIn({ state }: JobDriver): StateTransfer | null | undefined {
  return directiveMessage(state)?.train?.transfer;
}

/** Why each generation started. */
function reasonsOf({ state }: JobDriver): string[] {
  return state.outbox.flatMap(({ entry }) => (entry.kind === 'generationStarted' ? [entry.reason] : []));
}

describe('losing a trainer during training', () => {
  it('halts the others, which then continue after their last common step', () => {
    const play = lose(training(3), 1);
    assert.equal(play.kind(), 'halt');
    assert.deepEqual(membersOf(play), [0, 2]);
    assert.equal(play.state.generation?.number, 2);
    setSteps(play, { 0: 2, 2: 2 }).reportAll();
    const { train } = play.work('train');
    assert.deepEqual(
      [train.firstStep, train.lastStep, train.epochFirstStep, train.restoreDigest, train.priorSums],
      [3, 4, 1, '', sumsAfter(2)],
    );
    assert.equal(play.state.cursor.step, 2);
    assert.deepEqual(reasonsOf(play), ['every trainer is ready', 'without trainer-1']);
  });

  it("reassigns only the lost trainer's shards", () => {
    const play = training(3);
    const before = play.state.generation;
    lose(play, 1);
    const after = play.state.generation;
    for (const [shard, owner] of (before?.shardOwners ?? []).entries()) {
      const { name = '' } = before?.members[owner] ?? {};
      const { name: now } = after?.members[after.shardOwners[shard] as number] ?? {};
      if (name !== 'trainer-1') assert.equal(now, name);
    }
  });

  it('makes a remaining trainer that is one step behind copy the training state from a peer', () => {
    const play = setSteps(lose(training(3), 1), { 0: 2, 2: 3 }).reportAll();
    const next = play.work('train').train;
    assert.deepEqual([next.firstStep, next.priorSums, next.restoreDigest, next.restoring], [4, sumsAfter(3), '', []]);
    const { member, receiving, bytes } = stateTransferIn(play) ?? {};
    assert.deepEqual([member, receiving, bytes], [1, [0], 300], 'trainer-2 is the second member');
  });

  it('makes the others start from the first step if no step was completed yet', () => {
    const play = training(2);
    const { train } = play.work('train');
    setSteps(lose(play, 0), { 1: 0 }).reportAll();
    assert.deepEqual(play.work('train').train, train);
  });

  it('causes no repeated steps if the other trainer had already finished the epoch', () => {
    const play = setSteps(lose(training(2), 0), { 1: 4 }).reportAll();
    assert.deepEqual([play.work('train').train.firstStep, play.work('train').train.lastStep], [5, 4]);
    play.reportAll();
    assert.equal(play.kind(), 'evaluate');
  });

  it('does not reset the optimizer again once the stage has completed a step', () => {
    const stages = [aStage({ steps: 4 }), aStage({ name: 'block', steps: 4, optimizerState: 'reset' })];
    for (const applied of [4, 5, 7]) {
      const play = training(3, { stages });
      while (play.state.stages.length < 2) play.reportAll();
      setSteps(lose(play, 1), { 0: applied, 2: Math.max(4, applied - 1) }).reportAll();
      const { train } = play.work('train');
      assert.deepEqual([train.firstStep, train.resetOptimizer], [applied + 1, applied === 4]);
    }
  });

  it('halts the others again if a second trainer is lost during the recovery', () => {
    const play = lose(training(4), 1);
    setSteps(play, { 0: 2, 2: 3, 3: 3 });
    lose(play, 3);
    assert.deepEqual([play.kind(), play.state.generation?.number], ['halt', 3]);
    play.reportAll();
    assert.deepEqual(stateTransferIn(play)?.receiving, [0]);
    lose(play, 2);
    assert.equal(play.kind(), 'halt');
    play.reportAll();
    assert.deepEqual(
      play.effects.filter(({ kind }) => kind === 'takeUp'),
      [{ kind: 'takeUp' }],
      'whoever is a step behind was not told to hold what was to come next',
    );
  });

  it('abandons the checkpoint in progress, and later checkpoints involve only the remaining trainers', () => {
    const play = training(2);
    play.dispatch({ kind: 'checkpointDue' });
    const taken = aCheckpointReport(play.state, { step: 2, member: 0, syncPoint: 1 });
    play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken });
    const effects = play.dispatch({ kind: 'lost', from: incarnationOf(1), reason: gone });
    const isDropped = (effect: Effect): boolean => effect.kind === 'discard' && effect.digest === taken.digest;
    assert.ok(!effects.some(isDropped), 'who trains the step again may store the same bytes again');
    assert.equal(play.state.syncPoint, null);
    setSteps(play, { 0: 2 }).reportAll();
    const [plan] = play.dispatch({ kind: 'checkpointDue' });
    assert.deepEqual(plan, { kind: 'syncPoint', to: [incarnationOf(0)] });
    const next = aCheckpointReport(play.state, { step: 3, member: 0, syncPoint: 2 });
    const [keep] = play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken: next });
    assert.ok(keep?.kind === 'storeCheckpoint');
    const { checkpoint } = keep;
    assert.ok(
      play.dispatch({ kind: 'checkpointStored', digest: stateAfter(99) as Digest, checkpoint }).some(isDropped),
    );
  });

  it('pauses the job below trainers.min, until another trainer joins', () => {
    const play = setSteps(lose(training(2, { trainersMin: 2 }), 0), { 1: 3 }).reportAll();
    assert.deepEqual([play.kind(), play.kinds().at(-1)], ['halt', 'trainingPaused']);
    assert.match(play.state.reason, /^paused: .*1 of .*2 trainers/);
    play.join(1, 5).reportAll();
    assert.deepEqual(stateTransferIn(play)?.receiving, [1]);
    assert.equal(play.work('train').train.firstStep, 4);
  });
});

describe('losing a trainer outside of training steps', () => {
  it("reassigns the lost trainer's evaluation chunks to the other trainers", () => {
    const play = training(3).reportAll();
    const [[from, report] = ['', undefined]] = play.reports();
    assert.ok(report);
    play.dispatch({ kind: 'report', from, report });
    lose(play, 2);
    const { partOwners } = play.work('evaluate');
    assert.ok(partOwners.every((owner) => owner < 2));
    assert.equal(play.reportAll().work('train').train.epoch, 1);
  });

  it('abandons an end-of-epoch checkpoint that the lost trainer had not reported', () => {
    const play = training(2);
    const taken = aCheckpointReport(play.state, { step: 4, member: 0 });
    play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken });
    lose(play.reportAll(), 1);
    assert.equal(play.kind(), 'evaluate');
    assert.deepEqual(play.state.pending.checkpoints, []);
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    assert.equal(play.reportAll().kind(), 'halt');
    setSteps(play, { 0: 4 }).reportAll();
    assert.equal(play.kind(), 'storeHalted', 'where it stands is stored once more');
  });

  it('makes another trainer take over its upload of the training state', () => {
    const play = training(2, { stages: [aStage({ steps: 4 }), aStage()] })
      .reportAll()
      .reportAll();
    assert.equal(play.kind(), 'store');
    lose(play, 0).reportAll();
    assert.equal(play.state.latestState?.epoch, 0);
    assert.equal(play.kind(), 'train');
  });

  it('rolls the job back to its newest checkpoint if no trainer is left to evaluate', () => {
    const play = lose(training(2).reportAll(), 0, 1);
    assert.deepEqual(
      [play.state.phase, play.kind(), play.effects.at(-1)],
      ['Gathering', undefined, { kind: 'takeUp' }],
    );
  });

  it('does not affect a job that has finished training', () => {
    const play = training(2).runToEnd();
    lose(play, 0, 1);
    play.dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
    assert.equal(play.state.phase, 'Succeeded');
  });

  it('rolls the job back to its newest checkpoint if no trainer is left', () => {
    const play = training(2);
    const effects = play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: gone });
    assert.ok(!effects.some(({ kind }) => kind === 'takeUp'));
    lose(play, 1);
    assert.equal(play.effects.at(-1)?.kind, 'takeUp');
    assert.deepEqual([play.state.phase, play.kind()], ['Gathering', undefined]);
    play.join(2, 5);
    assert.equal(play.state.phase, 'Gathering', 'nothing begins before it is known where');
    const { plan, runToken } = play.state;
    const nothing = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
    play.dispatch({ kind: 'restored', plan, runToken, isSameProcess: true, ...nothing });
    assert.deepEqual([play.kind(), membersOf(play)], ['train', [5, 6]]);
    assert.ok((play.state.generation?.number ?? 0) > 1, 'frames of before belong to no generation of now');
    play.runToEnd();
    assert.equal(play.state.phase, 'Exporting');
  });

  it('ends a graceful shutdown at once if no trainer is left to save a checkpoint', () => {
    const play = training(1);
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    lose(play, 0);
    assert.deepEqual([play.state.phase, play.state.failure?.message], ['Cancelled', 'SIGINT']);
    const { plan, runToken } = play.state;
    const nothing = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
    play.dispatch({ kind: 'restored', plan, runToken, isSameProcess: true, ...nothing });
    assert.equal(play.state.phase, 'Cancelled', 'what was under way comes too late');
  });
});

describe('a job that was stopped at a stage boundary', () => {
  for (const optimizerState of ['reset', 'keep'] as const) {
    it(`starts the next stage normally when resumed, with optimizerState: ${optimizerState}`, () => {
      const stages = [aStage({ steps: 4 }), aStage({ name: 'block', steps: 4, optimizerState })];
      const play = training(1, { stages });
      while (play.kind() !== 'store') play.reportAll();
      play.dispatch({ kind: 'stop', reason: 'SIGINT' });
      play.reportAll();
      setSteps(play, { 0: 4 }).reportAll().reportAll();
      const keep = play.effects.findLast((effect) => effect.kind === 'storeCheckpoint');
      assert.ok(keep?.kind === 'storeCheckpoint');
      assert.equal(keep.checkpoint.schedule.cursor.stage, 1);
      const again = new JobDriver(play.state.plan);
      const digest = stateAfter(99) as Digest;
      again.dispatch({
        kind: 'restored',
        plan: play.state.plan,
        runToken: 'b'.repeat(16),
        isSameProcess: false,
        checkpoint: keep.checkpoint,
        restorePoints: [{ digest, stage: 1, epoch: 1, step: 4, states: [] }],
        badSamples: [],
        damaged: [],
      });
      const { train } = again.join(1, 7).work('train');
      assert.deepEqual([train.firstStep, train.resetOptimizer], [5, optimizerState === 'reset']);
    });
  }
});

describe('a trainer that joins a running job', () => {
  it('receives the current state and trains from the next step', () => {
    const play = lose(training(2), 1);
    setSteps(play, { 0: 2 }).reportAll();
    play.join(1, 5).prepared();
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [0, 5]]);
    setSteps(play, { 0: 3 }).reportAll();
    const { member, receiving } = stateTransferIn(play) ?? {};
    assert.deepEqual([member, receiving, play.work('train').train.firstStep], [0, [1], 4]);
  });

  it("receives the job's current weights even if its own step number is higher", () => {
    const play = lose(training(2), 1);
    setSteps(play, { 0: 2 }).reportAll();
    play.join(1, 5).prepared();
    setSteps(play, { 0: 2, 5: 3 }).reportAll();
    assert.deepEqual([stateTransferIn(play)?.receiving, play.work('train').train.firstStep], [[1], 3]);
  });

  it('waits while the others evaluate', () => {
    const play = lose(training(2), 1);
    setSteps(play, { 0: 4 }).reportAll().reportAll();
    assert.equal(play.kind(), 'evaluate');
    play.join(1, 5);
    assert.deepEqual([play.kind(), membersOf(play)], ['evaluate', [0]]);
    play.reportAll().prepared();
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [0, 5]]);
  });

  it('replaces an existing trainer that has the same name', () => {
    const play = training(2);
    play.dispatch({ kind: 'hello', hello: aHello(5, { name: 'trainer-1' }) });
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [0]]);
    assert.deepEqual(play.effects.at(-1), { kind: 'direct', to: [incarnationOf(0)] });
    play.dispatch({ kind: 'ready', from: incarnationOf(5), ready: aReady() });
    setSteps(play, { 0: 0 }).reportAll().prepared();
    assert.deepEqual(membersOf(play), [0, 5]);
  });

  const failureOf = (code: string) => ({ code, message: 'no addon', stage: 0, step: 0, tensor: '' });

  it('is dropped if it reports an error, and training continues', () => {
    const play = training(2);
    play.dispatch({ kind: 'hello', hello: aHello(5) });
    play.dispatch({ kind: 'failure', from: incarnationOf(5), failure: failureOf('EngineUnavailable') });
    assert.deepEqual([play.kind(), play.state.failure, play.kinds().at(-1)], ['train', null, 'trainerLost']);
  });

  it('is dropped if it reports an error, and the job keeps waiting even if no other trainer is left', () => {
    const play = lose(training(2), 0, 1).join(1, 1);
    assert.equal(play.state.phase, 'Gathering');
    play.dispatch({ kind: 'failure', from: incarnationOf(1), failure: failureOf('Internal') });
    assert.deepEqual([play.state.phase, play.kinds().at(-1)], ['Gathering', 'trainerLost']);
  });

  it('is removed without failing the job if it later reports a CoordinatorLost error', () => {
    const play = training(2);
    play.dispatch({ kind: 'failure', from: incarnationOf(1), failure: failureOf('CoordinatorLost') });
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [0]]);
  });
});

describe('a planned change in the number of trainers', () => {
  /** A job whose trainers have started to take steps. */
  function stepping(trainers: number): JobDriver {
    const play = training(trainers);
    play.dispatch({ kind: 'reached', step: 1 });
    return play;
  }

  /** Lets members halt after this step, as planned: those with these numbers, or all. */
  function endStep(play: JobDriver, step: number, names?: readonly number[]): JobDriver {
    const { directive, generation, term } = play.state;
    const revision = directive?.revision ?? 0;
    const halted = { appliedStep: step, sums: sumsAfter(step), stateBytes: 100 * step };
    const all = generation?.members.map(({ incarnation }) => incarnation) ?? [];
    for (const from of names?.map(incarnationOf) ?? all) {
      play.positions.set(from, halted);
      play.dispatch({ kind: 'report', from, report: { term, revision, result: 'halted', halted } as Report__Output });
    }
    return play;
  }

  it('waits for a step boundary that all trainers agree on', () => {
    const play = stepping(3);
    const { directive } = play.state;
    const effects = play.dispatch({ kind: 'scale', replicas: 2 });
    assert.deepEqual(effects, [{ kind: 'syncPoint', to: [0, 1, 2].map(incarnationOf) }]);
    const halt = { revision: directive?.revision, nextShards: [4, 4, 0] };
    assert.deepEqual(syncPointMessage(play.state), { term: 1, number: 1, halt });
    assert.deepEqual([play.state.directive, membersOf(play)], [directive, [0, 1, 2]], 'they train on, all of them');
    assert.deepEqual(play.dispatch({ kind: 'checkpointDue' }), [], 'no other plan follows');
    endStep(play, 2);
    assert.ok(play.effects.some((effect) => effect.kind === 'release' && effect.to === incarnationOf(2)));
    assert.deepEqual([membersOf(play), play.state.syncPoint], [[0, 1], null]);
    const { train } = play.work('train');
    assert.deepEqual([train.firstStep, train.priorSums], [3, sumsAfter(2)]);
    assert.equal(reasonsOf(play).at(-1), 'without trainer-2 (2 requested)');
  });

  it('takes effect without waiting for the departing trainers to pause', () => {
    const play = stepping(3);
    play.dispatch({ kind: 'scale', replicas: 2 });
    assert.deepEqual(membersOf(endStep(play, 2, [0])), [0, 1, 2], 'one who stays is still at it');
    endStep(play, 2, [1]);
    assert.deepEqual([membersOf(play), play.work('train').train.firstStep], [[0, 1], 3]);
    assert.ok(play.effects.some((effect) => effect.kind === 'release' && effect.to === incarnationOf(2)));
  });

  it('removes no trainer if a scale-down is reverted before it takes effect', () => {
    const play = stepping(2);
    play.dispatch({ kind: 'scale', replicas: 1 });
    play.dispatch({ kind: 'scale', replicas: 2 });
    endStep(play, 2);
    assert.deepEqual([membersOf(play), play.work('train').train.firstStep], [[0, 1], 3]);
    assert.equal(reasonsOf(play).at(-1), 'with the same trainers');
  });

  it('sends the current weights to new trainers after the running step has finished', () => {
    const play = stepping(1);
    play.dispatch({ kind: 'scale', replicas: 3 });
    play.join(2, 1).prepared();
    assert.deepEqual([play.kind(), play.state.syncPoint?.kind], ['train', 'halt']);
    endStep(play, 2);
    const { member, receiving, bytes } = stateTransferIn(play) ?? {};
    assert.deepEqual([membersOf(play), member, receiving, bytes], [[0, 1, 2], 0, [1, 2], 200]);
    assert.equal(play.work('train').train.firstStep, 3);
  });

  it('takes effect after validation if the epoch ends before the trainers can pause', () => {
    const play = stepping(2);
    play.dispatch({ kind: 'scale', replicas: 1 });
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play), play.state.syncPoint], ['evaluate', [0, 1], null]);
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [0]]);
  });

  it('no longer waits for a step boundary once a trainer is lost or asks to leave', () => {
    const lost = stepping(3);
    lost.dispatch({ kind: 'scale', replicas: 2 });
    assert.deepEqual([lose(lost, 0).kind(), membersOf(lost)], ['halt', [1, 2]]);
    const left = stepping(3);
    left.dispatch({ kind: 'scale', replicas: 2 });
    left.dispatch({ kind: 'leaving', from: incarnationOf(1), reason: 'SIGTERM' });
    assert.deepEqual([left.kind(), membersOf(left)], ['halt', [0, 2]]);
  });

  it('survives a coordinator failover', () => {
    const play = stepping(2);
    play.dispatch({ kind: 'scale', replicas: 1 });
    play.dispatch({ kind: 'tookOver' });
    assert.equal(play.state.syncPoint?.kind, 'halt');
    assert.deepEqual(membersOf(endStep(play, 2)), [0]);
  });
});

describe('scaling a job', () => {
  it('admits new trainers when scaling up, and releases the highest-numbered ones when scaling down', () => {
    const play = training(1);
    play.dispatch({ kind: 'scale', replicas: 3 });
    assert.equal(play.kind(), 'train', 'nobody is there yet');
    play.join(2, 1).prepared();
    setSteps(play, { 0: 1 }).reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['train', [0, 1, 2]]);
    const effects = play.dispatch({ kind: 'scale', replicas: 2 });
    const released = effects.flatMap((effect) => (effect.kind === 'release' ? [effect] : []));
    assertMatches(
      released.map(({ to, reason }) => [to, reason]),
      [[incarnationOf(2), /scaled to 2 trainers/]],
    );
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [0, 1]]);
    assert.ok((released[0]?.revision ?? 0) < (play.state.directive?.revision ?? 0));
    assert.ok(chosenMembers(play.state).every(({ name }) => name !== 'trainer-2'));
  });

  it('releases a joining trainer if the job already has the requested number of trainers', () => {
    const play = training(2, { trainersMax: 2 }).join(1, 5);
    assertMatches(logged(play, 'trainerLeft')[0]?.reason, /scaled to 2 trainers/);
    assert.ok(play.effects.some((effect) => effect.kind === 'release' && effect.to === incarnationOf(5)));
    assert.equal(play.kind(), 'train');
    assert.deepEqual(membersOf(play), [0, 1]);
  });

  it('during an evaluation takes effect when the evaluation has finished', () => {
    const play = training(2).reportAll();
    play.dispatch({ kind: 'scale', replicas: 1 });
    assert.deepEqual([play.kind(), membersOf(play)], ['evaluate', [0, 1]]);
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['halt', [0]]);
  });

  it('admits manually joined (guest) trainers up to trainers.max, and keeps them when scaling down', () => {
    const play = training(1, { trainersMax: 3 });
    const greet = (index: number): void => {
      const guest = { name: `a-guest-${index}`, isGuest: true };
      play.dispatch({ kind: 'hello', hello: aHello(index, guest) });
      play.dispatch({ kind: 'ready', from: incarnationOf(index), ready: aReady() });
    };
    greet(7);
    play.prepared();
    assert.deepEqual([play.kind(), membersOf(play), play.state.wanted], ['halt', [0, 7], 1]);
    play.dispatch({ kind: 'scale', replicas: 2 });
    play.join(1, 1);
    setSteps(play, { 0: 2 }).reportAll().prepared();
    assert.deepEqual(membersOf(play), [0, 7], 'the guest takes the state over first');
    play.stateReceived(7);
    assert.deepEqual(membersOf(play), [0, 1, 7]);
    play.dispatch({ kind: 'scale', replicas: 1 });
    assert.deepEqual(membersOf(play), [0, 7]);
    greet(8);
    greet(9);
    const released = play.effects.flatMap((effect) => (effect.kind === 'release' ? [[effect.to, effect.reason]] : []));
    assertMatches(released.at(-1), [incarnationOf(9), /limit.* 3$/]);
  });

  it('is refused outside trainers.min to trainers.max, and after the job has ended', () => {
    const { state } = training(2, { trainersMin: 2 });
    assert.equal(
      scaleProblem(state, 9),
      'found 9 trainers; expected 2 to 8 (trainers.min and trainers.max of the job)',
    );
    assert.match(scaleProblem(state, 1) ?? '', /^found 1 trainer; expected 2 to 8/);
    assert.equal(scaleProblem(state, 8), null);
    assert.match(scaleProblem(state, 2.5) ?? '', /^found 2\.5 trainers/);
    assertMatches(scaleProblem({ ...state, phase: 'Exporting' }, 3), /ended: Exporting/);
  });
});
