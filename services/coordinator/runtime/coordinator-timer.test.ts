// What the loop does as time passes: it repeats, renews, and gives up waiting.

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { aPlan, incarnationOf, Play } from '../testing/builders.ts';
import { aWorld, settled } from './testing/a-world.ts';

/** A coordinator that has just taken over two trainers, on a clock that has run for a while. */
async function takenOver(context: TestContext) {
  context.mock.timers.enable({ apis: ['setInterval'] });
  let now = 100_000;
  const clock = { monotonic: () => now, wall: () => 5_000_000 + now };
  const world = aWorld({ ...new Play(aPlan()).gather(2).state, outbox: [] }, { clock }, { kind: 'tookOver' });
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
  return { ...world, pass, says };
}

it('a trainer has ten seconds to come back to a coordinator that has taken over', async (context) => {
  const { journal, pass, says } = await takenOver(context);
  const disconnected = () => journal.filter((line) => line.startsWith('disconnect'));
  await pass(9750);
  assert.deepEqual(disconnected(), []);
  says(0, {});
  await pass(250);
  assert.deepEqual(disconnected(), ['disconnect 1']);
});

it('a directive is sent again every second to who has not acknowledged it, and no snapshot is due yet', async (context) => {
  const { coordinator, journal, pass, says } = await takenOver(context);
  says(0, { ack: { revision: coordinator.state.directive?.revision } });
  await pass(2500);
  assert.deepEqual(
    journal.filter((line) => line.includes(' to ')),
    ['directive to 1', 'directive to 1'],
  );
  assert.deepEqual([coordinator.directivesResent, coordinator.snapshotAgeSeconds], [2, 2.5]);
});

it('the state is written every second, with the newest step of any heartbeat', async (context) => {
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

it('sessions are closed when the last trainer has left, or after a second and a half', async () => {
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
    const { coordinator } = aWorld(new Play(aPlan()).state, {
      sessions,
      clock: { monotonic: () => now, wall: () => 0 },
    });
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await coordinator.run();
    assert.deepEqual(closedAt, [expected]);
  }
});
