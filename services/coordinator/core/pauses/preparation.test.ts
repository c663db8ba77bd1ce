import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import { aHello, aPlan, aStage, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { lose, setSteps, training } from '../../testing/driver-actions.ts';
import { directiveFor, revisionsToSend } from '../membership/directive.ts';

/** A job in which one trainer trains, and this many are wanted. */
function growing(wanted: number, changes: Partial<JobPlan> = {}): JobDriver {
  const play = new JobDriver(aPlan({ replicas: 1, ...changes })).gather(1);
  play.dispatch({ kind: 'scale', replicas: wanted });
  return play;
}

function trainersOf(play: JobDriver): number {
  return play.state.generation?.members.length ?? 0;
}

describe('trainers that join while others train', () => {
  it('are admitted together, once all of them have warmed up their feature caches', () => {
    const play = growing(3).join(2, 1);
    assert.deepEqual([play.kind(), trainersOf(play)], ['train', 1]);
    play.prepared(incarnationOf(1));
    assert.deepEqual([play.kind(), trainersOf(play)], ['train', 1], 'one is missing');
    play.prepared(incarnationOf(2));
    assert.deepEqual([play.kind(), trainersOf(play)], ['halt', 3]);
    assert.equal(play.state.preparation, null);
  });

  it('are told in advance which data shards they will train on', () => {
    const play = growing(3).join(2, 1);
    const told = directiveFor(play.state, incarnationOf(2));
    play.prepared();
    const { generation } = play.state;
    assert.deepEqual(told?.generation?.shardOwners, generation?.shardOwners);
    assert.deepEqual(told?.generation?.members, generation?.members);
    const { train } = play.work('halt');
    assert.deepEqual([told?.prepare?.train?.firstStep, told?.prepare?.train?.lastStep], [1, train.lastStep]);
    assert.ok(Number(told?.revision) < Number(play.state.directive?.revision), 'so that the halt replaces it');
  });

  it('are told to warm up their feature caches only once they have finished loading', () => {
    const play = growing(3).join(1, 1);
    play.dispatch({ kind: 'hello', hello: aHello(2) });
    assert.deepEqual(Object.fromEntries(revisionsToSend(play.state)), { [incarnationOf(0)]: 1, [incarnationOf(1)]: 2 });
    assert.equal(directiveFor(play.state, incarnationOf(2)), null);
  });

  it('count as ready only once they confirm that their feature caches are warmed up', () => {
    const play = growing(3)
      .join(2, 1)
      .prepared(...[1, 1, 7].map(incarnationOf));
    const report = { revision: play.state.preparation?.revision, result: 'finished', finished: {} } as Report__Output;
    play.dispatch({ kind: 'report', from: incarnationOf(2), report });
    assert.deepEqual(play.state.preparation?.prepared, [incarnationOf(1)]);
  });

  it('are told again to warm up their feature caches when one more trainer joins', () => {
    const play = growing(3).join(1, 1);
    const before = play.state.preparation;
    play.join(1, 2).prepared(incarnationOf(2));
    assert.notEqual(play.state.preparation?.revision, before?.revision);
    assert.deepEqual([play.kind(), trainersOf(play)], ['train', 1]);
    play.prepared(incarnationOf(1));
    assert.deepEqual([play.kind(), trainersOf(play)], ['halt', 3]);
  });

  it('are still admitted if one of them is lost while the rest are ready', () => {
    const play = growing(3).join(2, 1).prepared(incarnationOf(1));
    play.dispatch({ kind: 'lost', from: incarnationOf(2), reason: 'gone' });
    assert.deepEqual([play.kind(), trainersOf(play)], ['halt', 2]);
  });

  it('warm up their feature caches for the new stage if the stage changes while they wait', () => {
    const stages = [aStage({ steps: 4 }), aStage({ name: 'block', steps: 4 })];
    const play = growing(2, { stages }).join(1, 1);
    while (play.state.stages.length < 2) play.reportAll();
    assert.equal(play.state.preparation?.train.stage, 1);
    play.prepared();
    assert.equal(play.kind(), 'halt');
  });

  it('skip the feature cache warm-up if the job urgently needs them to replace lost trainers', () => {
    const alone = growing(2).join(1, 1);
    alone.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
    assert.deepEqual([alone.kind(), trainersOf(alone), alone.state.preparation], ['halt', 1, null]);
    assert.equal(alone.reportAll().work('train').train.restoreDigest, sourceState, 'nobody else has trained anything');
    const few = new JobDriver(aPlan({ replicas: 2, trainersMin: 2 })).gather(2);
    few.dispatch({ kind: 'lost', from: incarnationOf(1), reason: 'gone' });
    few.reportAll().join(1, 5);
    assert.deepEqual([few.kind(), trainersOf(few)], ['halt', 2]);
  });

  it('are released if the job is scaled back down', () => {
    const play = growing(2).join(1, 1);
    const effects = play.dispatch({ kind: 'scale', replicas: 1 });
    assert.ok(effects.some((effect) => effect.kind === 'release' && effect.to === incarnationOf(1)));
    assert.deepEqual([play.kind(), play.state.preparation], ['train', null]);
  });
});

it('a trainer that joins mid-epoch warms up its feature cache for the whole epoch', () => {
  const play = training(2, { stages: [aStage({ steps: 4 }), aStage({ name: 'block' })] });
  while (play.state.stages.length < 2) play.reportAll();
  const { train } = play.work('train');
  setSteps(lose(play, 1), { 0: 6 }).reportAll().join(1, 5);
  assert.deepEqual(directiveFor(play.state, incarnationOf(5))?.prepare, { train: { ...train, resetOptimizer: false } });
  assert.equal(play.state.directivesIssued, play.state.preparation?.revision);
});

it('a joining trainer gets no cache warm-up request during a shutdown', () => {
  const play = growing(2).join(1, 1);
  play.dispatch({ kind: 'stop', reason: 'SIGINT' });
  assert.equal(directiveFor(play.state, incarnationOf(1)), null);
});
