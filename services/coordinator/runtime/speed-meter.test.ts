import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import { aPlan, aStage, incarnationOf, JobDriver } from '../testing/builders.ts';
import { lose, membersOf, setSteps } from '../testing/driver-actions.ts';
import { speedMeter } from './speed-meter.ts';

function fourTrainers(changes: Partial<JobPlan> = {}) {
  const stages = [aStage({ steps: 1000, stepsPerEpoch: 1000, localSteps: 64 })];
  const play = new JobDriver(aPlan({ replicas: 4, trainersMax: 4, shards: 32, stages, ...changes })).gather(4);
  const meter = speedMeter();
  const busy = [0, 0, 0, 0];
  let count = 0;
  const loads = () =>
    busy.map((_, i) => play.state.generation?.shardOwners.filter((owner) => membersOf(play)[owner] === i).length ?? 0);
  /** Sends the heartbeats of some steps, or of blocks of the pass, with these seconds per shard. */
  const run = (steps: number, seconds: readonly number[]) => {
    for (const end = count + steps; count < end; ) {
      count += 1;
      const { directive, generation } = play.state;
      for (const i of membersOf(play)) {
        busy[i] = Number(busy[i]) + Number(seconds[i]) * Number(loads()[i]);
        const resourceSeconds = { compute: busy[i], exchange: 1000 * count - Number(busy[i]) };
        const beat = {
          generation: generation?.number,
          step: count,
          usage: { revision: directive?.revision, rows: count, resourceSeconds },
        };
        meter.observe(play.state, incarnationOf(i), beat as unknown as Heartbeat__Output);
      }
      const slowdowns = meter.tick(play.state, 1000 * count);
      if (slowdowns) play.dispatch({ kind: 'speedsMeasured', slowdowns });
      if (play.kind() === 'halt') setSteps(play, { 0: count, 1: count, 2: count, 3: count }).reportAll();
    }
    return loads();
  };
  return { play, run };
}

test('a trainer that is three times as slow gets a third of the shards, and its share back once it recovers', () => {
  const { run } = fourTrainers();
  assert.deepEqual(run(12, [1, 3, 1, 1]), [10, 3, 10, 9]);
  assert.deepEqual(run(30, [1, 1, 1, 1]), [8, 8, 8, 8]);
});

test('a stage starts with the speeds of the extraction pass', () => {
  const { play, run } = fourTrainers({ chunks: 4 });
  run(12, [1, 3, 1, 1]);
  play.reportAll();
  assert.deepEqual(run(1, [1, 3, 1, 1]), [10, 3, 10, 9]);
});

test('shards do not move for a small difference, a passing delay or a short stage', () => {
  const { play, run } = fourTrainers();
  run(20, [1, 1.1, 1, 0.95]);
  run(1, [1, 30, 1, 1]);
  run(20, [1, 1, 1, 1]);
  run(20, [1e-4, 3e-4, 1e-4, 1e-4]);
  assert.equal(play.state.generation?.number, 1);
});

test('a trainer that is too slow for one shard is idle until the others need it', () => {
  const { play, run } = fourTrainers();
  assert.deepEqual(run(12, [1, 1, 1, 14]), [11, 11, 10, 0]);
  assert.match(play.state.idle?.reason ?? '', /trainer-3.*14\.0 times/);
  assert.deepEqual(lose(play, 0).state.preparation?.joining, [incarnationOf(3)]);
});

test('an idle straggler is measured again after four minutes, and after eight if it is still slow', () => {
  const { play, run } = fourTrainers();
  const seconds = [1, 1, 1, 14];
  for (const idleSeconds of [240, 480]) {
    assert.equal(run(12, seconds)[3], 0);
    run(idleSeconds - 10, seconds);
    assert.ok(play.state.idle);
    run(10, seconds);
    const { revision, joining } = play.state.preparation ?? assert.fail();
    assert.deepEqual(joining, [incarnationOf(3)]);
    play.dispatch({ kind: 'report', from: incarnationOf(3), report: { revision, prepared: {} } as Report__Output });
    assert.deepEqual(run(1, seconds), [8, 8, 8, 8]);
  }
});

for (const [step, work] of [
  [70, 'halt'],
  [120, 'train'],
] as const) {
  test(`moving shards at step ${step} ${work === 'halt' ? 'restarts' : 'finishes'} the round of steps 65 to 128`, () => {
    const { play } = fourTrainers();
    play.dispatch({ kind: 'reached', step });
    play.dispatch({ kind: 'speedsMeasured', slowdowns: { [incarnationOf(1)]: 3 } });
    assert.deepEqual([play.kind(), play.state.syncPoint?.kind], [work, work === 'train' ? 'halt' : undefined]);
  });
}
