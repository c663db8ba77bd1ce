import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aHello, aPlan, aReady, aStage, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { membersOf } from '../../testing/driver-actions.ts';
import { directiveFor } from './directive.ts';
import { welcomeMessage } from './welcome.ts';

const trainers = [0, 1, 2].map(incarnationOf);

/** Three trainers, of which one trains the head. */
function inHead(lora = aStage({ name: 'lora', streamsCopies: true })): JobDriver {
  const stages = [aStage({ shards: 2 }), lora];
  const play = new JobDriver(aPlan({ replicas: 3, shards: 8, stages, stageSeconds: [[10, 20, 30]] })).gather(3);
  return play.kind() === 'halt' ? play.reportAll() : play;
}

const prefetches = ({ state }: JobDriver) => trainers.map((one) => directiveFor(state, one)?.prefetch);

function enterLora(play: JobDriver): void {
  while (play.state.cursor.stage === 0) play.reportAll().storeBest();
}

it('working and idle trainers are told their shards of the next stage, and join it at once with these', () => {
  const play = inHead();
  const told = prefetches(play);
  assert.deepEqual(membersOf(play), [0]);
  enterLora(play);
  const shardOwners = play.state.generation?.shardOwners;
  assert.deepEqual(
    told,
    [0, 1, 2].map((rank) => ({ stage: 1, rank, shardOwners })),
  );
  assert.deepEqual([play.state.prefetch, ...prefetches(play)], Array(4).fill(undefined));
});

it("the planned shards do not move when the head's group changes", () => {
  const play = inHead();
  const planned = play.state.prefetch;
  play.dispatch({ kind: 'groupMeasured', size: { stage: 0, trainers: 2, reason: 'measured' } });
  assert.deepEqual(membersOf(play.prepared(incarnationOf(1))), [0, 1]);
  assert.equal(play.state.prefetch, planned);
  play.reportAll();
  enterLora(play);
  assert.deepEqual(play.state.generation?.shardOwners, planned?.shardOwners);
});

it("the others keep their planned shards and divide a lost trainer's", () => {
  const play = inHead();
  const [before, revision = 0] = [play.state.prefetch?.shardOwners, play.state.idle?.revision];
  play.dispatch({ kind: 'lost', from: incarnationOf(2), reason: 'gone' });
  const now = prefetches(play)[1]?.shardOwners as number[];
  assert.ok(before?.every((owner, shard) => (owner === 2 ? now[shard] !== 2 : now[shard] === owner)));
  assert.ok(Number(play.state.idle?.revision) > revision);
});

it('trainers that start one after another are welcomed with the shards that they will own', () => {
  const stages = [aStage({ shards: 2 }), aStage({ name: 'lora', streamsCopies: true })];
  const play = new JobDriver(aPlan({ replicas: 3, shards: 9, stages, stageSeconds: [[10, 20, 30]] }));
  play.dispatch({ kind: 'started' });
  const shardsOf = (rank = -1, owners: readonly number[] = []) => [...owners.keys()].filter((i) => owners[i] === rank);
  const welcomed = new Map<number, number[]>();
  for (const i of [2, 0, 1]) {
    play.dispatch({ kind: 'hello', hello: aHello(i) });
    const { prefetch } = welcomeMessage(play.state, incarnationOf(i), '');
    welcomed.set(i, shardsOf(prefetch?.rank, prefetch?.shardOwners));
  }
  for (const from of trainers) play.dispatch({ kind: 'ready', from, ready: aReady() });
  enterLora(play);
  for (const [i, shards] of welcomed) assert.deepEqual(shards, shardsOf(i, play.state.generation?.shardOwners));
});

it('the shards of a replica that has not connected when the head begins are planned for the others', () => {
  const stages = [aStage({ shards: 2 }), aStage({ name: 'lora', streamsCopies: true })];
  const play = new JobDriver(aPlan({ replicas: 3, shards: 8, stages })).gather(2);
  assert.equal(play.state.prefetch?.members.length, 3);
  play.dispatch({ kind: 'scale', replicas: 2 });
  play.dispatch({ kind: 'scale', replicas: 3 });
  assert.notEqual(play.state.directive, null);
  assert.deepEqual(
    play.state.prefetch?.members.map(({ incarnation }) => incarnation),
    trainers.slice(0, 2),
  );
});

it('nothing is prefetched for a stage that does not stream copies', () => {
  assert.deepEqual(prefetches(inHead(aStage({ name: 'blocks' }))), Array(3).fill(undefined));
});
