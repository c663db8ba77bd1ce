import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import type { SessionClient } from '@thaw/proto/gen/thaw/v1/Session.ts';
import { createSession } from './session.ts';
import { keepSessionOpen } from './session-stream.ts';

/** A stream with a five-second reconnect timeout and a mock clock. */
function aStream(context: TestContext, isReachable: boolean) {
  const world = { now: 0, isReachable, openedAt: [] as number[], said: [] as string[], call: new EventEmitter() };
  context.mock.timers.enable({ apis: ['setTimeout'] });
  context.mock.method(performance, 'now', () => world.now);
  const say = (what: string): void => void world.said.push(what);
  const client = {
    open() {
      world.openedAt.push(world.now);
      const write = (message: object): void => say(Object.keys(message).join());
      world.call = Object.assign(new EventEmitter(), { write, end: () => say('end') });
      return world.call;
    },
    waitForReady: (_: number, ready: (error?: Error) => void) =>
      ready(world.isReachable ? undefined : new Error('away')),
    close: () => say('close'),
  };
  const handlers = { welcome: () => say('welcome'), directive() {}, syncPoint() {}, chunks() {}, fatal() {} };
  const session = createSession({ incarnation: '00000000000000aa', name: 'trainer-0', pid: 1 }, handlers);
  const stream = keepSessionOpen(client as unknown as SessionClient, session, {
    patienceSeconds: () => 5,
    lost: (reason) => say(`lost: ${reason}`),
    givenUp: (seconds, reason) => say(`given up after ${seconds} s: ${reason}`),
    denied: (reason) => say(`denied: ${reason}`),
  });
  const pass = (milliseconds: number): void => {
    for (const until = world.now + milliseconds; world.now < until; context.mock.timers.tick(100)) world.now += 100;
  };
  return { world, stream, session, pass };
}

test('the stream to the coordinator reconnects with exponential backoff, capped at 1 s, until it times out', (context) => {
  const { world, pass } = aStream(context, false);
  pass(10_000);
  assert.deepEqual(world.openedAt, [0, 100, 300, 700, 1500, 2500, 3500, 4500, 5500]);
  assert.deepEqual(world.said, ['given up after 6 s: away']);
});

test('a broken stream to the coordinator is reported once and reopened', (context) => {
  const { world, session, pass } = aStream(context, false);
  pass(1000);
  world.isReachable = true;
  pass(9000);
  const broken = world.call;
  broken.emit('metadata');
  broken.emit('data', { welcome: { term: 1, runToken: 'a' } });
  broken.emit('error', { code: status.UNAVAILABLE, message: 'cut' });
  assert.equal(session.connected(), false);
  pass(100);
  broken.emit('end');
  broken.emit('error', { code: status.PERMISSION_DENIED, details: 'late' });
  world.call.emit('end');
  assert.deepEqual(world.openedAt.slice(-2), [1500, 10_100]);
  assert.deepEqual(world.said, ['hello', 'welcome', 'lost: cut', 'hello', 'lost: the coordinator ended the stream']);
});

for (const code of [status.UNAUTHENTICATED, status.PERMISSION_DENIED]) {
  test(`a trainer that is refused with ${status[code]} does not reconnect`, (context) => {
    const { world, pass } = aStream(context, true);
    world.call.emit('error', { code, details: 'wrong token' });
    world.call.emit('end');
    pass(2000);
    assert.deepEqual([world.openedAt, world.said], [[0], ['hello', 'denied: wrong token']]);
  });
}

for (const ending of ['end', 'error', 'a second']) {
  test(`a closed stream to the coordinator never reconnects (closing completes after: ${ending})`, async (context) => {
    const { world, stream, pass } = aStream(context, true);
    const closing = stream.close();
    pass(900);
    await turn();
    assert.deepEqual(world.said, ['hello', 'end']);
    if (ending === 'a second') pass(100);
    else world.call.emit(ending, { code: status.CANCELLED });
    await closing;
    pass(2000);
    assert.deepEqual([world.openedAt, world.said], [[0], ['hello', 'end', 'close']]);
  });
}

test('closing the coordinator stream between connection attempts cancels the next attempt', async (context) => {
  const { world, stream, pass } = aStream(context, false);
  await stream.close();
  pass(2000);
  assert.deepEqual([world.openedAt, world.said], [[0], ['close']]);
});
