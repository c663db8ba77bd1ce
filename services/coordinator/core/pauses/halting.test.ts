import assert from 'node:assert/strict';
import { it } from 'node:test';
import { incarnationOf, sumsAfter } from '../../testing/builders.ts';
import { lose, stand, training } from '../../testing/moves.ts';
import { issueDirective } from '../membership/directive.ts';

it('halted members have to agree on their sums from the first step on, and not before it', () => {
  const haltedAfter = (appliedStep: number) => {
    const play = stand(lose(training(3), 1), { 0: appliedStep });
    play.places.set(incarnationOf(2), { appliedStep, sums: sumsAfter(3) });
    return play.answer();
  };
  assert.equal(haltedAfter(0).work('train').train.firstStep, 1);
  const { failure } = haltedAfter(1).state;
  assert.match(
    failure?.message ?? '',
    /^where training halted after step 1, members differ: trainer-0: .*; trainer-2: /,
  );
});

for (const [what, place] of [
  ['a step beyond its epoch', { appliedStep: 5, sums: sumsAfter(5) }],
  ['a step without its sums', { appliedStep: 3, sums: null }],
] as const) {
  it(`a halted member that names ${what} gets the state from another`, () => {
    const play = stand(lose(training(3), 1), { 0: 2 });
    play.places.set(incarnationOf(2), place);
    const { firstStep, handOver } = play.answer().work('train').train;
    assert.deepEqual([firstStep, handOver?.from, handOver?.to], [3, incarnationOf(0), [incarnationOf(2)]]);
  });
}

it('members that were to restore a state which others hold are told so again after a halt', () => {
  const play = training(3);
  const train = { ...play.work('train').train, restoreDigest: 'sha256:held', restoring: [incarnationOf(2)] };
  play.state = issueDirective(play.state, { kind: 'train', train }).state;
  assert.deepEqual(stand(lose(play, 1), { 0: 0, 2: 0 }).answer().work('train').train, train);
});

it('an ordered end stores nothing where no halted member holds the state', () => {
  const play = training(2).answer().answer().answer();
  play.tell({ kind: 'stop', reason: 'SIGINT' });
  const { phase, restorePoints } = stand(play, { 0: 0, 1: 0 }).answer().state;
  assert.deepEqual([phase, restorePoints], ['Cancelled', []]);
});
