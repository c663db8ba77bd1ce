import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { scriptedBroker } from '../nats/testing/scripted-broker.ts';
import { collectiveClient } from './client.ts';
import { machineMemory } from './machine-memory.ts';
import { startCollectiveServer } from './server.ts';

const identity = { uid: 'job', runToken: 'ab'.repeat(8), incarnation: 'cd'.repeat(8), name: 'trainer-0' };

test('all collective clients are notified when the broker stays unreachable past the timeout', async (context) => {
  let attempts = 0;
  const broker = createServer((socket) => {
    attempts += 1;
    socket.destroy();
  });
  await once(broker.listen(0, '127.0.0.1'), 'listening');
  const channels = [new MessageChannel(), new MessageChannel()];
  context.after(() => {
    broker.close();
    for (const { port1 } of channels) port1.close();
  });
  const starting = startCollectiveServer(
    channels.map(({ port2 }) => port2),
    {
      natsUrl: `nats://127.0.0.1:${(broker.address() as AddressInfo).port}`,
      ...identity,
      reconnectMilliseconds: 0,
      onWaiting() {},
      onRefused() {},
    },
  );
  await assert.rejects(starting, { code: 'BrokerLost' });
  const told = channels.map(({ port1 }) => receiveMessageOnPort(port1)?.message.code);
  assert.deepEqual([attempts, told], [1, ['BrokerLost', 'BrokerLost']]);
});

/** A host with two collectives and a scripted broker, plus its reports of blocking members and dropped frames. */
async function aHost(context: TestContext, changes: { isMemoryShared?: boolean } = {}) {
  const broker = await scriptedBroker(context);
  const channels = [new MessageChannel(), new MessageChannel()] as const;
  const said: string[] = [];
  const starting = startCollectiveServer(
    channels.map(({ port2 }) => port2),
    {
      ...identity,
      ...changes,
      natsUrl: `nats://${broker.address}`,
      onWaiting: (who) => said.push(`waits for "${who}"`),
      onRefused: (reason, count) => said.push(`${count} ${reason}`),
    },
  );
  const line = await broker.next();
  /** Answers the next PING, and returns the lines before it. */
  const pong = async (): Promise<string[]> => {
    const lines = (await line.hear('PING\r\n')).split('\r\n').slice(0, -2);
    line.socket.write('PONG\r\n');
    return lines;
  };
  line.socket.write('INFO {"max_payload":1048576}\r\n');
  assert.match((await pong()).join(), /"name":"trainer-0"/);
  const host = await starting;
  context.after(() => host.close());
  return { ...line, host, said, pong, first: aCollective(channels[0], pong), second: aCollective(channels[1], pong) };
}

function aCollective({ port1, port2 }: MessageChannel, pong: () => Promise<string[]>) {
  const collective = collectiveClient(port1);
  const sizes = { layout: tensorLayout([{ name: 'bias', shape: [3] }]), tensorSet: 'ab'.repeat(32), shards: 2 };
  const opening = (number: number, name: string, incarnation = 'ef'.repeat(8)): Promise<void> => {
    const generation = { number, members: [identity, { name, incarnation }], shardOwners: [0, 1], firstStep: 1 };
    return collective.open({ ...sizes, generation, stage: 2, rank: 0 });
  };
  return {
    collective,
    port1,
    opening,
    /** Opens a generation with one other member, and returns what the broker has heard before each PING. */
    async open(number: number, name = 'trainer-1'): Promise<string[][]> {
      const opened = opening(number, name);
      const lines = [await pong(), await pong()];
      await opened;
      return lines;
    },
    /** Begins a step that nobody answers. */
    async begin(): Promise<void> {
      void collective.exchange({ step: 1, acknowledgedSyncPoint: 0, shards: [] });
      await once(port2, 'message');
      await turn();
    },
  };
}

test('a collective subscribes to its NATS subjects only while it is open', async (context) => {
  const { first, pong, host, socket } = await aHost(context);
  assert.deepEqual(await first.open(3), [
    [`SUB thaw.job.peer.${identity.incarnation} 1`],
    ['SUB thaw.job.3.2.all 2', 'SUB thaw.job.3.2.to.0 3'],
  ]);
  assert.deepEqual(await first.open(4), [
    ['UNSUB 2', 'UNSUB 3'],
    ['SUB thaw.job.4.2.all 4', 'SUB thaw.job.4.2.to.0 5'],
  ]);
  const [left] = await Promise.all([pong(), first.collective.close()]);
  assert.deepEqual(left, ['UNSUB 4', 'UNSUB 5']);
  await Promise.all([once(socket, 'close'), once(first.port1, 'close'), host.close(), pong()]);
});

test('the collective server reports which peers its all-reduces are waiting for', async (context) => {
  const { first, second, said, host, socket, hear, pong } = await aHost(context);
  await first.open(3, 'trainer-1');
  await second.open(4, 'trainer-2');
  socket.write('MSG thaw.job.3.2.all 2 3\r\nabc\r\nPING\r\n');
  await hear('PONG\r\n');
  for (const { begin } of [first, second]) await begin();
  context.mock.timers.tick(50);
  await Promise.all([host.close(), pong()]);
  const waiting = ['trainer-1', 'trainer-1, trainer-2', 'trainer-2', ''].map((who) => `waits for "${who}"`);
  assert.deepEqual(said, ['1 notAFrame', ...waiting]);
});

test('a protocol violation by one trainer fails the all-reduce for all trainers that share its comms thread', async (context) => {
  const { first, second, pong, hear } = await aHost(context);
  await first.open(3);
  const failure = { code: 'ProtocolViolation', message: /^the incarnation of trainer-2 is "odd"/ };
  await Promise.all([assert.rejects(second.opening(4, 'trainer-2', 'odd'), failure), pong()]);
  await hear('UNSUB 2\r\nUNSUB 3\r\n');
  await assert.rejects(first.opening(5, 'trainer-1'), failure);
});

for (const [what, changes, machine] of [
  ['its machine ID by default', {}, machineMemory()?.machine ?? 0n],
  ['no machine ID if shared memory is disabled', { isMemoryShared: false }, 0n],
] as const) {
  test(`an all-reduce member announces ${what}`, async (context) => {
    const { first } = await aHost(context, changes);
    const [[opened]] = await Promise.all([once(first.port1, 'message'), first.open(3)]);
    assert.deepEqual(opened, { kind: 'opened', opening: 1, machine });
  });
}
