// Against a broker on loopback that says what a test wants, which a real one cannot be made to.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { connectOnce } from './connection.ts';

/** A connection to a broker that takes messages of 20,000 bytes, and answers the first ping alone. */
async function connected(context: TestContext) {
  context.mock.timers.enable({ apis: ['setInterval'] });
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const events = new EventEmitter();
  const connecting = connectOnce(parseServerAddress(`nats://127.0.0.1:${(server.address() as AddressInfo).port}`), {
    ...{ name: 'trainer-0', certificates: null, connectMilliseconds: 60_000, onMessage() {}, onDrain() {} },
    onLost: (error) => events.emit('lost', error),
  });
  const [broker] = (await once(server, 'connection')) as [Socket];
  const lost = once(events, 'lost').then(([error]) => error as ThawError);
  // The connection has to end while the clock is still that of this test.
  context.after(async () => {
    broker.destroy();
    server.close();
    await lost;
  });
  let heard = '';
  broker
    .on('error', () => undefined)
    .on('data', (bytes) => {
      heard += bytes;
    });
  /** Waits for these words, and returns all that has come since the last call. */
  const hear = async (last: string): Promise<string> => {
    while (!heard.endsWith(last)) await once(broker, 'data');
    const all = heard;
    heard = '';
    return all;
  };
  broker.write('INFO {"max_payload":20000}\r\n');
  await hear('PING\r\n');
  broker.write('PONG\r\n');
  return { connection: await connecting, broker, hear, lost };
}

test('messages of any length up to the limit of the broker are sent whole, and longer ones not at all', async (context) => {
  const { connection, hear } = await connected(context);
  const publish = (...parts: string[]) =>
    connection.publish(
      'to',
      parts.map((part) => Buffer.from(part)),
    );
  const long = 'x'.repeat(19_999);
  assert.throws(() => publish(long, 'yz'), { message: /^a message of 20001 bytes; this broker takes 20000/ });
  publish(long, 'y');
  publish('a', 'bc');
  assert.equal(await hear('abc\r\n'), `PUB to 20000\r\n${long}y\r\nPUB to 3\r\nabc\r\n`);
});

test('a ping is answered, and a broker that leaves two of them unanswered is lost', async (context) => {
  const { connection, broker, hear, lost } = await connected(context);
  broker.write('PING\r\n');
  assert.equal(await hear('\r\n'), 'PONG\r\n');
  for (let ping = 0; ping < 2; ping++) {
    context.mock.timers.tick(2000);
    assert.equal(await hear('\r\n'), 'PING\r\n');
  }
  context.mock.timers.tick(2000);
  assert.equal((await lost).message, 'no answer to a ping for 4000 ms');
  await assert.rejects(connection.flush(), { code: 'BrokerLost', message: 'the connection to NATS is closed' });
});

for (const [said, fatal] of [
  ['Authorization Violation', true],
  ['Permissions Violation for Publish to x', true],
  ['Authentication Timeout', false],
  ['Slow Consumer', false],
] as const) {
  test(`"${said}" is the reason of the loss, and ${fatal ? 'not ' : ''}worth another try`, async (context) => {
    const { connection, broker, lost } = await connected(context);
    const message = `the broker says -ERR '${said}'`;
    const flushing = assert.rejects(connection.flush(), { message });
    broker.end(`-ERR '${said}'\r\n`);
    assert.deepEqual([(await lost).message, (await lost).data], [message, { fatal }]);
    await flushing;
  });
}
