import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aHello, aPlan, aReady, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { training } from '../../testing/driver-actions.ts';
import { decide } from '../decide.ts';
import type { Member } from '../state/member.ts';
import type { JobState } from '../state/state.ts';
import { areAllLeaving, chosenMembers, isGeneration, surplusMembers, wantedMembers } from './choose-members.ts';

const namesOf = (members: readonly Member[]): string[] => members.map(({ name }) => name);

function greet(play: JobDriver, index: number, changes: Parameters<typeof aHello>[1]): void {
  play.dispatch({ kind: 'hello', hello: aHello(index, changes) });
  play.dispatch({ kind: 'ready', from: incarnationOf(index), ready: aReady() });
}

it('scaling down keeps the lowest-numbered trainers and all manually joined (guest) trainers', () => {
  const play = new JobDriver(aPlan({ replicas: 4 })).gather(0);
  for (const [index, name] of ['trainer-10', 'trainer-2', 'trainer-1'].entries()) greet(play, index, { name });
  greet(play, 3, { name: 'a-guest', isGuest: true });
  const fewer = { ...play.state, wanted: 2 };
  assert.deepEqual(namesOf(chosenMembers(fewer)), ['trainer-2', 'trainer-1', 'a-guest']);
  assert.deepEqual(namesOf(surplusMembers(fewer)), ['trainer-10']);
  assert.deepEqual(surplusMembers({ ...fewer, suspended: 'for the night' }), play.state.members);
});

it('during a shutdown, the current trainers stay and no new trainer joins', () => {
  const play = training(2);
  play.dispatch({ kind: 'scale', replicas: 3 });
  const state = { ...play.join(1, 5).state, stopping: { reason: 'SIGINT', next: 'end' } as const };
  assert.deepEqual(namesOf(wantedMembers(state)), ['trainer-0', 'trainer-1', 'trainer-5']);
  for (const wanted of [1, 3])
    assert.deepEqual(namesOf(chosenMembers({ ...state, wanted })), ['trainer-0', 'trainer-1']);
});

it('a list of trainers does not match the current training group if a trainer is missing or replaced', () => {
  const { state } = training(2);
  const [first, second] = state.members as [Member, Member];
  const other = { ...second, incarnation: incarnationOf(5) };
  assert.deepEqual(
    [[first, second], [first, other], [first]].map((members) => isGeneration(state, members)),
    [true, false, false],
  );
});

it('areAllLeaving returns false for an empty group and for a group in which one trainer stays', () => {
  const [staying] = training(1).state.members as [Member];
  const leaving = { ...staying, leaving: 'SIGTERM' };
  assert.deepEqual([[leaving], [leaving, staying], []].map(areAllLeaving), [true, false, false]);
});

/** Counts how often one decision reads a field of a member, or an entry of a list of incarnations. */
function readsOfDecision(state: JobState): number {
  let reads = 0;
  const counted = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    const entries = Object.entries(value).map(([key, part]) => [key, counted(part)] as const);
    const copy = Array.isArray(value) ? entries.map(([, part]) => part) : Object.fromEntries(entries);
    return new Proxy(copy, {
      get(target, key) {
        reads += 1;
        return Reflect.get(target, key);
      },
    });
  };
  const { members, generation, directive, preparation } = state;
  const parts = counted({ members, generation, directive, preparation }) as Partial<JobState>;
  decide({ ...state, ...parts }, { kind: 'published', sequence: 1 }, 0);
  return reads;
}

const situations: Record<string, (play: JobDriver, trainers: number) => JobDriver> = {
  'all trainers train': (play) => play,
  'an equal number of trainers prepare to join': doubled,
  'training halts for joining trainers': (play, trainers) => doubled(play, trainers).prepared(),
  'joining trainers receive the state': (play, trainers) => doubled(play, trainers).prepared().reportAll(),
};

function doubled(play: JobDriver, trainers: number): JobDriver {
  play.dispatch({ kind: 'scale', replicas: 2 * trainers });
  return play.join(trainers, trainers);
}

for (const [situation, reach] of Object.entries(situations)) {
  it(`the cost of a coordinator decision is linear in the number of trainers while ${situation}`, () => {
    const reads = (trainers: number) =>
      readsOfDecision(reach(training(trainers, { shards: 256, trainersMax: 256 }), trainers).state);
    const growth = reads(128) / reads(16);
    assert.ok(growth > 4 && growth < 9, `eight times the trainers take ${growth} times the reads`);
  });
}
