import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aHello, aPlan, aReady, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { training } from '../../testing/driver-actions.ts';
import type { Member } from '../state/state.ts';
import { areAllLeaving, chosenMembers, isGeneration, surplusMembers, wantedMembers } from './choose-members.ts';

const namesOf = (members: readonly Member[]): string[] => members.map(({ name }) => name);

function greet(play: JobDriver, index: number, changes: Parameters<typeof aHello>[1]): void {
  play.dispatch({ kind: 'hello', hello: aHello(index, changes) });
  play.dispatch({ kind: 'ready', from: incarnationOf(index), ready: aReady() });
}

it('the lowest-numbered trainers stay regardless of incarnation, and a guest displaces none', () => {
  const play = new JobDriver(aPlan({ replicas: 4 })).gather(0);
  for (const [index, name] of ['trainer-10', 'trainer-2', 'trainer-1'].entries()) greet(play, index, { name });
  greet(play, 3, { name: 'a-guest', isGuest: true });
  const fewer = { ...play.state, wanted: 2 };
  assert.deepEqual(namesOf(chosenMembers(fewer)), ['trainer-2', 'trainer-1', 'a-guest']);
  assert.deepEqual(namesOf(surplusMembers(fewer)), ['trainer-10']);
  assert.deepEqual(surplusMembers({ ...fewer, suspended: 'for the night' }), play.state.members);
});

it('while training is stopped, all its members stay and nobody joins them', () => {
  const play = training(2);
  play.dispatch({ kind: 'scale', replicas: 3 });
  const state = { ...play.join(1, 5).state, stopping: { reason: 'SIGINT', next: 'end' } as const };
  assert.deepEqual(namesOf(wantedMembers(state)), ['trainer-0', 'trainer-1', 'trainer-5']);
  for (const wanted of [1, 3])
    assert.deepEqual(namesOf(chosenMembers({ ...state, wanted })), ['trainer-0', 'trainer-1']);
});

it('a group of the same size with a different member is not the generation', () => {
  const { state } = training(2);
  const [first, second] = state.members as [Member, Member];
  const other = { ...second, incarnation: incarnationOf(5) };
  assert.deepEqual(
    [[first, second], [first, other], [first]].map((members) => isGeneration(state, members)),
    [true, false, false],
  );
});

it('"all leaving" requires at least one member and none that stays', () => {
  const [staying] = training(1).state.members as [Member];
  const leaving = { ...staying, leaving: 'SIGTERM' };
  assert.deepEqual([[leaving], [leaving, staying], []].map(areAllLeaving), [true, false, false]);
});
