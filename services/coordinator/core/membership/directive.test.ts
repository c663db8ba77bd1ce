import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aHello, aPlan, aStage, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { lose, training } from '../../testing/driver-actions.ts';
import { directiveFor, directiveMessage, issueDirective } from './directive.ts';

it('a training command lists the ranks of the trainers that must reload their weights', () => {
  const play = new JobDriver(aPlan({ replicas: 3 })).gather(3);
  const restoring = (...indices: number[]) => {
    const train = { ...play.work('train').train, restoring: indices.map(incarnationOf) };
    return directiveMessage(issueDirective(play.state, { kind: 'train', train }).state)?.train?.restoring;
  };
  assert.deepEqual(restoring(0, 2), [0, 2]);
  assert.throws(() => restoring(7), /not in generation 1/);
});

it('a command tells a trainer its work, the other trainers in its group and who owns each data shard', () => {
  const play = training(2, { shards: 3, stages: [aStage({ steps: 4 }), aStage({ name: 'block', ranked: 1 })] });
  const members = [0, 1].map((index) => ({ incarnation: incarnationOf(index), name: `trainer-${index}` }));
  const head = { term: 1, generation: { number: 1, members, shardOwners: [0, 0, 1], firstStep: 1 }, rankedBlocks: [] };
  const evaluate = {
    stage: 0,
    epoch: 0,
    split: 'validation',
    partOwners: [0, 0, 1],
    restoreDigest: '',
    temperatures: [],
    isForThresholds: false,
    prompts: [],
  };
  const works = [
    { train: play.work('train').train },
    { evaluate },
    { store: { member: 0 } },
    { rankBlocks: { restoreDigest: '' } },
  ];
  for (const [i, work] of works.entries()) {
    assert.deepEqual(directiveFor(play.state, incarnationOf(1)), { ...head, revision: i + 1, ...work });
    play.reportAll();
  }
  assert.deepEqual(directiveMessage(lose(play, 0).state)?.halt, { reason: 'without trainer-0' });
});

for (const [event, finish, failure] of [
  [
    { kind: 'cancel', reason: 'enough' },
    { outcome: 'Cancelled', reason: 'enough' },
    { code: 'Cancelled', message: 'enough' },
  ],
  [
    { kind: 'broken', code: 'BrokerLost', message: 'gone' },
    { outcome: 'Failed', reason: 'BrokerLost: gone' },
    { code: 'BrokerLost', message: 'gone' },
  ],
] as const) {
  it(`a job that ends as ${finish.outcome} sends the reason to every trainer, even one that has not started training`, () => {
    const play = training(1);
    play.dispatch({ kind: 'hello', hello: aHello(5) });
    assert.equal(directiveFor(play.state, incarnationOf(5)), null);
    assert.deepEqual(play.dispatch(event), [{ kind: 'direct', to: [0, 5].map(incarnationOf) }, { kind: 'ended' }]);
    assert.deepEqual([directiveFor(play.state, incarnationOf(5))?.finish, play.state.failure], [finish, failure]);
  });
}

it('an unanswered checkpoint request is not dropped when the epoch ends', () => {
  const play = training(2);
  play.dispatch({ kind: 'checkpointDue' });
  assert.equal(play.reportAll().state.syncPoint?.kind, 'checkpoint');
});
