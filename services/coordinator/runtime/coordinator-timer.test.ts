// What the loop does as time passes: it repeats, renews, and gives up waiting.

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { aCheckpointReport, aPlan, aStage, incarnationOf, JobDriver } from '../testing/builders.ts';
import { aWorld, settled } from './testing/a-world.ts';

/** A coordinator that has just taken over two trainers, on a clock that has run for a while. */
async function takenOver(context: TestContext, plan = aPlan()) {
  context.mock.timers.enable({ apis: ['setInterval'] });
  let now = 100_000;
  const clock = { monotonic: () => now, wall: () => 5_000_000 + now };
  const world = aWorld({ ...new JobDriver(plan).gather(2).state, outbox: [] }, { clock }, { kind: 'tookOver' });
  const run = world.coordinator.run();
  context.after(() => {
    world.coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    return run;
  });
  await settled();
  world.journal.splice(0);
  const pass = async (milliseconds: number): Promise<void> => {
    for (const until = now + milliseconds; now < until; await settled()) {
      now += 250;
      context.mock.timers.tick(250);
    }
  };
  const says = (trainer: number, message: object): void =>
    world.coordinator.message(incarnationOf(trainer), message as TrainerMessage__Output);
  const stall = (milliseconds: number): void => {
    now += milliseconds;
  };
  return { ...world, pass, says, stall };
}

it('a trainer has ten seconds to reconnect after a coordinator failover', async (context) => {
  const { journal, pass, says } = await takenOver(context);
  const disconnected = () => journal.filter((line) => line.startsWith('disconnect'));
  await pass(9750);
  assert.deepEqual(disconnected(), []);
  says(0, {});
  await pass(250);
  assert.deepEqual(disconnected(), ['disconnect 1']);
});

it('a command is resent to a trainer every second until the trainer acknowledges it', async (context) => {
  const { coordinator, journal, pass, says } = await takenOver(context);
  says(0, { ack: { revision: coordinator.state.directive?.revision } });
  await pass(2500);
  assert.deepEqual(
    journal.filter((line) => line.includes(' to ')),
    ['directive to 1', 'directive to 1'],
  );
  assert.equal(coordinator.directivesResent, 2);
});

it('the checkpoint age metric stays at 0 until the first training step', async (context) => {
  const { coordinator, pass, says } = await takenOver(context);
  const ageAfter = async (seconds: number, heartbeat: object): Promise<number> => {
    for (let ticks = 0; ticks < seconds; ticks++) {
      for (const trainer of [0, 1]) says(trainer, { heartbeat: { ...heartbeat, ticks } });
      await pass(1000);
    }
    return coordinator.checkpointAgeSeconds;
  };
  assert.equal(await ageAfter(5, { phase: 'features', step: 0 }), 0);
  assert.equal(await ageAfter(3, { phase: 'compute', step: 1 }), 2);
});

it('the coordinator saves the job state every second, with the highest step that any trainer reported', async (context) => {
  const { coordinator, saved, pass, says } = await takenOver(context);
  const written = () => saved.splice(0).map(({ reachedStep }) => reachedStep);
  written();
  await pass(750);
  assert.deepEqual(written(), []);
  await pass(250);
  assert.deepEqual(written(), [0]);
  for (const [trainer, step] of [3, 2].entries()) says(trainer, { heartbeat: { phase: 'exchange', step } });
  await pass(750);
  assert.deepEqual([written(), coordinator.state.reachedStep], [[], 0]);
  await pass(250);
  assert.deepEqual([written(), coordinator.heartbeat(incarnationOf(1))?.step], [[3], 2]);
});

it('a recurring slow gradient exchange appears in the status each time, but in the event log only once', async (context) => {
  const plan = aPlan({ usesAllTrainers: true, stages: [aStage({ stepsPerEpoch: 10_000, steps: 10_000 })] });
  const { coordinator, saved, pass, says } = await takenOver(context, plan);
  const train = async (exchangeSeconds: number): Promise<void> => {
    for (let second = 0; second < 12; second++) {
      const step = coordinator.state.reachedStep + 1;
      const heartbeat = { phase: 'compute', generation: 1, step, ownSeconds: 1, exchangeSeconds, metrics: {} };
      for (const trainer of [0, 1]) says(trainer, { heartbeat });
      await pass(1000);
    }
  };
  const shares = [];
  for (const exchangeSeconds of [3, 0.1, 4]) {
    await train(exchangeSeconds);
    shares.push(coordinator.status().slowExchange?.share);
  }
  const logged = saved.flatMap(({ outbox }) => outbox).filter(({ entry }) => entry.kind === 'slowExchange');
  assert.deepEqual([shares, new Set(logged.map(({ id }) => id)).size], [[0.75, undefined, 0.8], 1]);
});

it('after the job ends, the coordinator waits at most 1.5 seconds for trainers to disconnect', async () => {
  for (const [leftAt, expected] of [
    [1000, 1000],
    [5000, 1500],
  ] as const) {
    let now = 0;
    const closedAt: number[] = [];
    const open = (): number => {
      now += 500;
      return now < leftAt ? 1 : 0;
    };
    const quiet = { send: () => undefined, disconnect: () => undefined, refuse: () => undefined };
    const sessions = { ...quiet, open, closeAll: () => void closedAt.push(now) };
    const { coordinator } = aWorld(new JobDriver(aPlan()).state, {
      sessions,
      clock: { monotonic: () => now, wall: () => 0 },
    });
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await coordinator.run();
    assert.deepEqual(closedAt, [expected]);
  }
});

it('a long stall of the coordinator does not cause trainers to be marked as lost', async (context) => {
  const { coordinator, pass, stall } = await takenOver(context);
  stall(60_000);
  await pass(500);
  assert.equal(coordinator.state.members.length, 2);
});

it('a trainer is recorded as lost one second after its connection closes', async (context) => {
  const { coordinator, pass } = await takenOver(context);
  coordinator.closed(incarnationOf(1));
  await pass(1000);
  const reason = /session closed.* 1 s$/;
  assertMatches(coordinator.departures, [{ trainer: 'trainer-1', how: 'lost', reason, count: 1 }]);
});

it('an unscheduled checkpoint postpones the next periodic checkpoint', async (context) => {
  const { coordinator, pass, says } = await takenOver(context, aPlan({ snapshotSeconds: 1 }));
  await pass(500);
  for (const member of [0, 1])
    says(member, { checkpointTaken: aCheckpointReport(coordinator.state, { step: 2, member }) });
  await settled();
  await pass(750);
  assert.equal(coordinator.state.syncPointsIssued, 0);
  await pass(250);
  assert.equal(coordinator.state.syncPoint?.kind, 'checkpoint');
});

it("the status includes scaling advice based on the trainers' heartbeats", async (context) => {
  const { coordinator, pass, says } = await takenOver(context);
  const heartbeat = { phase: 'compute', generation: 1, step: 1, ownSeconds: 400, exchangeSeconds: 0, gradientBytes: 0 };
  for (const trainer of [0, 1]) says(trainer, { heartbeat: { ...heartbeat, metrics: {} } });
  await pass(250);
  assert.equal(coordinator.status().advice?.trainers, 8);
});
