import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { aPlan, aStage, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { membersOf } from '../../testing/driver-actions.ts';
import { jobStatus } from '../progress/status.ts';
import { directiveFor } from './directive.ts';
import { fasterGroup } from './fastest-group.ts';

function started(changes: Partial<JobPlan> = {}): JobDriver {
  const stages = [aStage(), aStage({ name: 'blocks' })];
  const play = new JobDriver(
    aPlan({
      replicas: 3,
      stages,
      stageSeconds: [
        [10, 20, 30],
        [90, 50, 40],
      ],
      ...changes,
    }),
  ).gather(3);
  return play.kind() === 'halt' ? play.reportAll() : play;
}

for (const [what, changes, members] of [
  ['a stage starts on the number of trainers that is estimated to be fastest', {}, [0]],
  ['trainers.min limits the idle trainers', { trainersMin: 2 }, [0, 1]],
  ['no trainer is left idle for a small estimated gain', { stageSeconds: [[100, 102, 105]] }, [0, 1, 2]],
  ['a job that is set to use all trainers leaves none idle', { usesAllTrainers: true }, [0, 1, 2]],
] as const) {
  test(what, () => assert.deepEqual(membersOf(started(changes)), members));
}

test('idle trainers stay in the job and are counted in its status', () => {
  const { state } = started();
  const { idle, trainersReady, trainersWanted } = jobStatus(state, [], 0);
  assert.deepEqual([idle?.trainers, trainersReady, trainersWanted], [2, 3, 3]);
  assert.deepEqual(directiveFor(state, incarnationOf(2))?.wait, { reason: idle?.reason });
});

test('idle trainers join the training group when the next stage is faster with more trainers', () => {
  const play = started();
  while (play.state.cursor.stage === 0) play.reportAll().storeBest();
  assert.deepEqual([play.state.idle, play.state.preparation?.joining], [undefined, [1, 2].map(incarnationOf)]);
  assert.deepEqual(membersOf(play.prepared(...[1, 2].map(incarnationOf))), [0, 1, 2]);
});

test('idle trainers are activated if measurements show that a larger training group is faster', () => {
  const play = started();
  play.dispatch({ kind: 'groupMeasured', size: { stage: 0, trainers: 2, reason: 'measured' } });
  assert.deepEqual(
    [membersOf(play.prepared(incarnationOf(1))), play.state.idle?.members],
    [[0, 1], [incarnationOf(2)]],
  );
});

test('an idle trainer replaces a lost trainer', () => {
  const play = started();
  play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
  assert.deepEqual(membersOf(play.reportAll()), [1]);
  play.dispatch({ kind: 'scale', replicas: 1 });
  assert.deepEqual([membersOf(play), play.state.members.length, play.state.idle], [[1], 1, undefined]);
});

/** Lets trainers halt, prepare and receive the state until the group stays as it is. Returns its members. */
function settledGroup(seconds: number[], slowdowns: number[]) {
  const play = new JobDriver(aPlan({ replicas: slowdowns.length, shards: 8, stageSeconds: [seconds] }));
  play.gather(slowdowns.length);
  const byIncarnation = Object.fromEntries(slowdowns.map((slowdown, i) => [incarnationOf(i), slowdown]));
  play.dispatch({ kind: 'speedsMeasured', slowdowns: byIncarnation });
  for (let turn = 0; turn < 30; turn++) {
    const { generation, directive } = play.state;
    for (const { incarnation } of generation?.members ?? []) play.positions.set(incarnation, heldState);
    if (play.kind() === 'halt') play.reportAll();
    else play.stateReceived(...slowdowns.keys()).prepared();
    if (play.state.directive?.revision === directive?.revision) return membersOf(play);
  }
  assert.fail(`the group keeps changing: ${play.state.reason}`);
}

const heldState = { appliedStep: 1, sums: null };

test('the fastest trainer keeps training after a straggler becomes idle', () => {
  assert.deepEqual(settledGroup([10, 20, 5], [3, 50, 1]), [0, 2]);
});

test('the training group settles for any estimates and speeds', () => {
  const trainer = fc.tuple(fc.integer({ min: 1, max: 100 }), fc.constantFrom(0.5, 1, 1, 3, 50));
  fc.assert(
    fc.property(fc.array(trainer, { minLength: 2, maxLength: 6 }), (trainers) => {
      const [seconds, slowdowns] = [trainers.map(([one]) => one), trainers.map(([, slowdown]) => slowdown)];
      assert.notDeepEqual(settledGroup(seconds, slowdowns), []);
    }),
  );
});

for (const [what, { trainers, own, exchange = 0, left = 10_000, tried = [] }, expected] of [
  ['shrinks if the exchange dominates', { trainers: 4, own: 0.001, exchange: 0.1 }, 1],
  ['grows if computing dominates', { trainers: 1, own: 1 }, 4],
  ['does not try another size near the end of a stage', { trainers: 1, own: 1, left: 20 }, undefined],
  ['returns to a size that measured faster', { trainers: 4, own: 1, left: 20, tried: [[1, 0.5]] }, 1],
  ['stays after a larger group measured slower', { trainers: 1, own: 1, tried: [[4, 1.2]] }, undefined],
  ['stops growing after growth did not help', { trainers: 2, own: 1, tried: [[1, 0.8]] }, 1],
  ['stays if the gain is within the noise', { trainers: 4, own: 1, tried: [[1, 0.95]] }, undefined],
] as [
  string,
  { trainers: number; own: number; exchange?: number; left?: number; tried?: [number, number][] },
  number?,
][]) {
  test(`the automatically chosen number of active trainers ${what}`, () => {
    const beats = Array.from({ length: trainers }, () => ({
      ownSeconds: own,
      exchangeSeconds: exchange,
      gradientBytes: 1e5,
    }));
    const steps = {
      shards: 8,
      left,
      exchangesPerStep: 1,
      nodes: [],
      tried: new Map([...tried, [trainers, own + exchange]]),
    };
    assert.equal(fasterGroup(beats, { min: 1, max: 4, isOneMachine: false }, steps)?.trainers, expected);
  });
}

for (const [trainersMin, members] of [
  [1, [0]],
  [2, [0, 1]],
] as const) {
  test(`a stage with one shard trains on ${members.length} of three trainers if trainers.min is ${trainersMin}`, () => {
    const play = started({ stages: [aStage({ shards: 1 })], stageSeconds: [], trainersMin });
    play.dispatch({ kind: 'groupMeasured', size: { stage: 0, trainers: 3, reason: 'measured' } });
    assert.deepEqual([membersOf(play), play.state.preparation], [members, null]);
  });
}
