import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { startCollectiveHost } from './host.ts';

test('a broker that hangs up is tried for as long as was said, and then every port is told', async (context) => {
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
  const starting = startCollectiveHost(
    channels.map(({ port2 }) => port2),
    {
      natsUrl: `nats://127.0.0.1:${(broker.address() as AddressInfo).port}`,
      ...{ uid: 'job', runToken: 'ab'.repeat(8), incarnation: 'cd'.repeat(8), name: 'trainer-0' },
      ...{ reconnectMilliseconds: 0, onWaiting() {}, onRefused() {} },
    },
  );
  await assert.rejects(starting, { code: 'BrokerLost' });
  const told = channels.map(({ port1 }) => receiveMessageOnPort(port1)?.message.code);
  assert.deepEqual([attempts, told], [1, ['BrokerLost', 'BrokerLost']]);
});
