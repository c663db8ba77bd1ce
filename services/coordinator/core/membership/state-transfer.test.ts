import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { StateTransfer } from '@thaw/proto/gen/thaw/v1/StateTransfer.ts';
import { aPlan, incarnationOf, JobDriver, sumsAfter } from '../../testing/builders.ts';
import { lose, membersOf, training } from '../../testing/driver-actions.ts';
import { directiveMessage } from './directive.ts';

const partBytes = 1000;

/** Member 0 has trained alone up to this step, and those numbered from 5 on join it. */
function joined(count: number, { stateBytes = 3500, step = 2, shards = 8 } = {}): JobDriver {
  const play = training(1 + count, { transferPartBytes: partBytes, shards });
  for (let index = 1; index <= count; index++)
    play.dispatch({ kind: 'lost', from: incarnationOf(index), reason: 'gone' });
  stand(play, 0, step, stateBytes);
  play.reportAll().join(count, 5).prepared();
  return play.reportAll();
}

function stand(play: JobDriver, index: number, appliedStep: number, stateBytes = 3500): void {
  const sums = sumsAfter(1);
  play.positions.set(incarnationOf(index), { appliedStep, sums, stateBytes });
}

function told({ state }: JobDriver): StateTransfer {
  const { transfer } = directiveMessage(state)?.train ?? {};
  assert.ok(transfer, `found ${state.directive?.work.kind}; expected a state that is handed over`);
  return transfer;
}

describe('a training state transfer to joining trainers', () => {
  it('is announced with the sending trainer, the receiving trainers and the size in bytes', () => {
    const play = joined(2);
    assert.equal(play.work('train').train.firstStep, 3);
    assert.deepEqual(told(play), { member: 0, receiving: [1, 2], bytes: 3500, partBytes });
  });

  it('switches to another sender that already has the state if the first sender is lost', () => {
    const play = joined(2);
    const before = directiveMessage(play.state);
    play.stateReceived(5);
    assert.deepEqual(directiveMessage(play.state), before);
    lose(play, 0);
    stand(play, 5, 4);
    stand(play, 6, 4);
    play.reportAll();
    assert.deepEqual([play.work('train').train.firstStep, told(play).member, told(play).receiving], [5, 0, [1]]);
  });

  it('records each receiving trainer as done once, and ignores confirmations from other trainers', () => {
    assert.deepEqual(joined(2).stateReceived(0, 5, 5).work('train').train.transfer?.done, [incarnationOf(5)]);
    assert.equal(training(2).stateReceived(1).work('train').train.transfer, null);
  });

  it('keeps the sending trainer in the job, while a receiving trainer may leave at once', () => {
    const play = joined(2);
    for (const index of [0, 5]) play.dispatch({ kind: 'leaving', from: incarnationOf(index), reason: 'SIGTERM' });
    assert.deepEqual(membersOf(play), [0, 6]);
  });

  it('does not let the trainer group grow beyond the number of data shards', () => {
    const play = joined(1, { shards: 2 });
    play.dispatch({ kind: 'leaving', from: incarnationOf(0), reason: 'SIGTERM' });
    assert.deepEqual(membersOf(play.join(1, 7).prepared()), [0, 5]);
  });

  it('falls back to the newest checkpoint if the only trainer that has the state is lost', () => {
    const play = lose(joined(1), 0);
    stand(play, 5, 4);
    play.reportAll();
    assert.equal(play.effects.at(-1)?.kind, 'takeUp', 'rolls back to the newest checkpoint');
  });

  it('must complete before the next trainer may join', () => {
    const play = joined(1);
    play.dispatch({ kind: 'scale', replicas: 3 });
    play.join(1, 7).prepared();
    assert.deepEqual([play.kind(), play.state.generation?.members.length], ['train', 2]);
    play.stateReceived(5);
    assert.equal(play.state.generation?.members.length, 3);
  });

  it('must finish before the sending trainer may leave', () => {
    const play = joined(1);
    play.dispatch({ kind: 'leaving', from: incarnationOf(0), reason: 'SIGTERM' });
    assert.deepEqual([play.kind(), membersOf(play)], ['train', [0, 5]]);
    assert.deepEqual(membersOf(play.stateReceived(5)), [5]);
  });

  it('keeps the only trainer with the current weights in the job, even if the job is scaled down', () => {
    const play = new JobDriver(aPlan({ replicas: 2, trainersMin: 1, transferPartBytes: partBytes })).gather(2);
    lose(play, 0);
    stand(play, 1, 2);
    play.reportAll().join(1, 0).prepared().reportAll();
    assert.deepEqual(told(play).receiving, [0]);
    play.dispatch({ kind: 'scale', replicas: 1 });
    assert.deepEqual(
      play.state.generation?.members.map(({ name }) => name),
      ['trainer-1'],
    );
  });
});
