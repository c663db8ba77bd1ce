import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { type ConnectionEvents, connectOnce } from './connection.ts';
import { scriptedBroker } from './testing/scripted-broker.ts';

function connectTo(url: string, changes: Partial<ConnectionEvents>) {
  const unheard = { onMessage() {}, onDrain() {}, onLost() {} };
  const usual = { name: 'trainer-0', certificates: null, connectMilliseconds: 60_000 };
  return connectOnce(parseServerAddress(url), { ...usual, ...unheard, ...changes });
}

/** A connection to a broker that takes messages of 20,000 bytes, and answers the first ping alone. */
async function connected(context: TestContext) {
  const { address, next } = await scriptedBroker(context);
  const events = new EventEmitter();
  const connecting = connectTo(`nats://me:secret@${address}`, { onLost: (error) => events.emit('lost', error) });
  const { socket: broker, hear, greet } = await next();
  const lost = once(events, 'lost').then(([error]) => error as ThawError);
  // The connection has to end while the clock is still that of this test.
  context.after(() => lost);
  // However long a broker takes for its greeting, it gets no ping before it.
  context.mock.timers.tick(6000);
  const hello = await greet();
  return { connection: await connecting, broker, hear, lost, hello };
}

test('the NATS client sends its name and credentials once per connection', async (context) => {
  const { broker, hear, hello } = await connected(context);
  const [, fields = '{}'] = /^CONNECT (.+)\r\nPING\r\n$/.exec(hello) ?? [];
  const { name, user, pass, verbose, echo } = JSON.parse(fields);
  assert.deepEqual([name, user, pass, verbose, echo], ['trainer-0', 'me', 'secret', false, false]);
  broker.write('INFO {}\r\nPING\r\n');
  assert.equal(await hear('PONG\r\n'), 'PONG\r\n');
});

test("messages up to the broker's max_payload are sent whole, and larger ones are rejected", async (context) => {
  const { connection, hear } = await connected(context);
  const publish = (...parts: string[]) =>
    connection.publish(
      'to',
      parts.map((part) => Buffer.from(part)),
    );
  const long = 'x'.repeat(19_999);
  assert.throws(() => publish(long, 'yz'), { message: /20001 bytes .* 20000/ });
  publish(long, 'y');
  publish('a', 'bc');
  assert.equal(await hear('abc\r\n'), `PUB to 20000\r\n${long}y\r\nPUB to 3\r\nabc\r\n`);
});

test('the client answers pings and drops a broker that leaves two pings unanswered', async (context) => {
  const { connection, broker, hear, lost } = await connected(context);
  broker.write('PING\r\n');
  assert.equal(await hear('\r\n'), 'PONG\r\n');
  for (let ping = 0; ping < 2; ping++) {
    context.mock.timers.tick(2000);
    assert.equal(await hear('\r\n'), 'PING\r\n');
  }
  context.mock.timers.tick(2000);
  assert.match((await lost).message, /ping .*4000 ms/);
  await assert.rejects(connection.flush(), { code: 'BrokerLost', message: /is closed/ });
});

for (const [response, fatal] of [
  ['Authorization Violation', true],
  ['Permissions Violation for Publish to x', true],
  ['Authentication Timeout', false],
  ['Slow Consumer', false],
] as const) {
  test(`the broker error "${response}" is reported as the reason for disconnecting and is ${fatal ? 'not ' : ''}retryable`, async (context) => {
    const { connection, broker, lost } = await connected(context);
    const message = new RegExp(`-ERR '${response}'$`);
    const flushing = assert.rejects(connection.flush(), { message });
    broker.end(`-ERR '${response}'\r\n`);
    assert.match((await lost).message, message);
    assert.deepEqual((await lost).data, { fatal });
    await flushing;
  });
}

test('the connection closes on a fatal NATS error and stays open on a non-fatal one', async (context) => {
  const { connection, broker } = await connected(context);
  const flushedAfter = (response: string): Promise<void> => {
    const flushing = connection.flush();
    broker.write(`-ERR '${response}'\r\nPONG\r\n`);
    return flushing;
  };
  await flushedAfter('Invalid Subject');
  await assert.rejects(flushedAfter('Authorization Violation'), { data: { fatal: true } });
});

for (const [response, code, message] of [
  ['MSG to 1 1048577', 'BrokerLost', /limit is 1048576$/],
  ['INFO no JSON', 'Internal', /^SyntaxError: /],
] as const) {
  test(`the invalid broker message "${response}" closes the connection`, async (context) => {
    const { broker, lost } = await connected(context);
    broker.end(`${response}\r\n`);
    assert.equal((await lost).code, code);
    assert.match((await lost).message, message);
  });
}

test('a reset NATS connection is reported as a retryable error', async (context) => {
  const { broker, lost } = await connected(context);
  broker.resetAndDestroy();
  assert.deepEqual([(await lost).code, (await lost).data.fatal], ['BrokerLost', undefined]);
});

test("the NATS client refuses a server that identifies itself with a trainer's TLS certificate", async (context) => {
  const validity = { from: new Date(), days: 1 };
  const authority = await makeAuthority(validity);
  const keys = await makeCertificate(authority, { role: 'trainer', job: null }, validity);
  const { address } = await scriptedBroker(context, keys);
  await assert.rejects(connectTo(`tls://${address}`, { certificates: { ...keys, ca: authority.cert } }), {
    code: 'BrokerLost',
    message: /trainer.*certificate.*broker/,
    data: { fatal: true },
  });
});
