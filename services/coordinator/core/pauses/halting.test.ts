import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { aCheckpointReport, incarnationOf, sumsAfter } from '../../testing/builders.ts';
import { lose, setSteps, training } from '../../testing/driver-actions.ts';
import { directiveMessage, issueDirective } from '../membership/directive.ts';

it('the job fails if paused trainers disagree on the training metrics', () => {
  const haltedAfter = (appliedStep: number) => {
    const play = setSteps(lose(training(3), 1), { 0: appliedStep });
    play.positions.set(incarnationOf(2), { appliedStep, sums: sumsAfter(3) });
    return play.reportAll();
  };
  assert.equal(haltedAfter(0).work('train').train.firstStep, 1);
  const { failure } = haltedAfter(1).state;
  assert.equal(failure?.code, 'StateDiverged');
  assert.match(failure?.message ?? '', /step 1, .*differ: trainer-0: .*; trainer-2: /);
});

for (const [what, place] of [
  ['a step beyond its epoch', { appliedStep: 5, sums: sumsAfter(5) }],
  ['a step without its sums', { appliedStep: 3, sums: null }],
] as const) {
  it(`after a pause, a trainer that reports ${what} gets a peer's training state`, () => {
    const play = setSteps(lose(training(3), 1), { 0: 2 });
    play.positions.set(incarnationOf(2), place);
    const { firstStep, transfer } = play.reportAll().work('train').train;
    assert.deepEqual([firstStep, transfer?.from, transfer?.to], [3, incarnationOf(0), [incarnationOf(2)]]);
  });
}

it('a trainer is told again to reload its weights if training was interrupted before the first step', () => {
  const play = training(3);
  const train = { ...play.work('train').train, restoreDigest: 'sha256:held', restoring: [incarnationOf(2)] };
  play.state = issueDirective(play.state, { kind: 'train', train }).state;
  assert.deepEqual(setSteps(lose(play, 1), { 0: 0, 2: 0 }).reportAll().work('train').train, train);
});

it('a graceful shutdown saves no checkpoint if no trainer has the current weights', () => {
  const play = training(2).reportAll().reportAll();
  play.dispatch({ kind: 'stop', reason: 'SIGINT' });
  const { phase, restorePoints } = setSteps(play, { 0: 0, 1: 0 }).reportAll().state;
  assert.deepEqual([phase, restorePoints], ['Cancelled', []]);
});

it('after a trainer is lost, a step is repeated if no remaining trainer has its metrics', () => {
  const play = setSteps(lose(training(3), 1), { 0: 0 });
  play.positions.set(incarnationOf(2), { appliedStep: 1, sums: null });
  assert.equal(play.reportAll().work('train').train.firstStep, 1);
});

it('a graceful shutdown takes the checkpoint from the trainer that has completed the most steps', () => {
  const play = training(2);
  play.dispatch({ kind: 'stop', reason: 'SIGINT' });
  assert.deepEqual(directiveMessage(setSteps(play, { 0: 2, 1: 3 }).reportAll().state)?.store, { member: 1 });
  const [keep] = play.reportAll().state.pending.writing;
  assert.deepEqual([keep?.step, keep?.state.bytes, keep?.sums], [3, 10, sumsAfter(3)]);
});

it('a checkpoint in progress is still written when the job is suspended', () => {
  const play = training(2);
  const [first, second] = [0, 1].map((member) => ({
    kind: 'checkpointTaken' as const,
    from: incarnationOf(member),
    taken: aCheckpointReport(play.state, { step: 2, member }),
  }));
  assert.ok(first && second);
  for (const event of [first, { kind: 'suspend', reason: '' } as const, second]) play.dispatch(event);
  assert.deepEqual([play.kind(), play.state.pending.writing[0]?.step], ['halt', 2]);
});

describe('trainers in the middle of an epoch', () => {
  it('are told to stop at once when the job shuts down gracefully', () => {
    const play = training(2);
    play.dispatch({ kind: 'reached', step: 1 });
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    assert.deepEqual([play.kind(), play.state.syncPoint], ['halt', null]);
  });

  it('are told to pause for a scale-down even while a checkpoint request is pending', () => {
    const play = training(2);
    play.dispatch({ kind: 'reached', step: 1 });
    play.dispatch({ kind: 'checkpointDue' });
    play.dispatch({ kind: 'scale', replicas: 1 });
    assert.deepEqual(
      [play.state.syncPoint, play.state.syncPointsIssued],
      [{ number: 2, kind: 'halt', revision: 1, wanted: 2 }, 2],
    );
  });
});
