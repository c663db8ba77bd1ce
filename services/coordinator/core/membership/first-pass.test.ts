import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aHello, aPlan, aReady, aStage, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { membersOf } from '../../testing/driver-actions.ts';
import { jobStatus } from '../stages/progress.ts';
import { directiveMessage } from './directive.ts';

const sharing: Partial<JobPlan> = {
  artifacts: { ...aPlan().artifacts, sharedFolder: '/features' },
  shards: 1,
  trainersMax: 4,
};

function gathered(replicas: number, changes: Partial<JobPlan> = {}): JobDriver {
  return new JobDriver(aPlan({ ...sharing, replicas, ...changes })).gather(replicas);
}

const wantedOf = ({ state }: JobDriver): number => jobStatus(state, [], 0).trainersWanted;

describe('the first pass', () => {
  it('is assigned to all trainers; afterward one trainer per shard trains and the others are released', () => {
    const play = gathered(3);
    assert.deepEqual([play.kind(), membersOf(play), wantedOf(play)], ['pass', [0, 1, 2], 3]);
    assert.equal(directiveMessage(play.state)?.prepare?.isFirstPass, true);
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play), wantedOf(play)], ['halt', [0], 1]);
    assertMatches(
      play.effects.flatMap((effect) => (effect.kind === 'release' ? [[effect.to, effect.reason]] : [])),
      [1, 2].map((index) => [incarnationOf(index), /shard \(1\)$/]),
    );
    play.reportAll();
    const { train } = play.work('train');
    assert.deepEqual([train.firstStep, train.restoreDigest], [1, 'source']);
    assert.equal(jobStatus(play.state, [], 0).trainersAsked, 3);
    play.runToEnd();
    assert.equal(play.kind(), 'finish');
  });

  it('is made without a halt after it where all of them train on', () => {
    const play = gathered(2, { shards: 8 });
    assert.equal(play.kind(), 'pass');
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['train', [0, 1]]);
  });

  it('is reassigned when trainers join or leave', () => {
    const play = gathered(1);
    play.dispatch({ kind: 'scale', replicas: 3 });
    play.join(2, 1).reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['pass', [0, 1, 2]]);
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['pass', [1, 2]]);
    play.dispatch({ kind: 'leaving', from: incarnationOf(1), reason: 'SIGTERM' });
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['pass', [2]]);
    play.reportAll();
    assert.deepEqual([play.kind(), membersOf(play)], ['train', [2]]);
  });

  it('starts again where it was stopped, and is made once', () => {
    const play = gathered(2);
    play.dispatch({ kind: 'suspend', reason: 'asked' });
    play.reportAll();
    assert.deepEqual([play.state.phase, play.state.isPassOver], ['Suspended', undefined]);
    const passed = gathered(2).reportAll().reportAll();
    assert.equal(passed.work('train').train.firstStep, 1);
    passed.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
    assert.deepEqual([passed.state.phase, passed.state.isPassOver, wantedOf(passed)], ['Gathering', true, 1]);
  });

  it('waits for block ranking, which uses at most one trainer per shard', () => {
    const stages = [aStage(), aStage({ name: 'block', ranked: 1 })];
    const kept = gathered(1, { stages }).runToEnd().cachedStages().slice(0, 1);
    const play = new JobDriver(aPlan({ ...sharing, replicas: 3, stages }), kept).gather(3);
    assert.deepEqual([play.kind(), membersOf(play)], ['rankBlocks', [0]]);
  });

  it('is skipped without a shared cache', () => {
    const play = new JobDriver(aPlan({ replicas: 2 })).gather(2);
    assert.equal(play.kind(), 'train');
  });

  it('is repeated by a guest that joins without a shared cache, which its event records', () => {
    const unfrozen = { stages: [{ passSeconds: 0, shardSeconds: 1 }], testSeconds: 1 };
    const cases: readonly (readonly [Partial<JobPlan>, boolean])[] = [
      [{}, true],
      [{ artifacts: sharing.artifacts as JobPlan['artifacts'] }, false],
      [{ usualTimes: unfrozen }, false],
    ];
    for (const [changes, isApart] of cases) {
      const play = new JobDriver(aPlan({ replicas: 1, ...changes })).gather(1);
      play.dispatch({ kind: 'hello', hello: aHello(1, { isGuest: true }) });
      play.dispatch({ kind: 'ready', from: incarnationOf(1), ready: aReady() });
      const ready = play.state.outbox.findLast(({ entry }) => entry.kind === 'trainerReady')?.entry;
      assert.equal(ready !== undefined && 'computesApart' in ready, isApart);
    }
  });
});
