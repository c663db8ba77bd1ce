import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { withoutPauses } from '@thaw/cli/testing/scripted-processes.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { natsServerFile, startNatsServer } from '../../../test/support/nats-server.ts';
import { connectNats } from './nats-client.ts';
import { scriptedBroker } from './testing/scripted-broker.ts';

const file = natsServerFile();
const skip = file ? false : 'nats-server is missing: run ./thaw doctor';

it('the NATS client reconnects after an authentication timeout', { skip }, async (context) => {
  const folder = await temporaryFolder(context);
  const config = path.join(folder, 'nats.conf');
  await writeFile(config, 'authorization: { user: trainer, password: right, timeout: 0.2 }\n');
  const server = await startNatsServer(file as string, ['-c', config]);
  const { port, connections } = await holdingWire(context, Number(new URL(server.url).port));
  const lost: string[] = [];
  const client = await connectNats({
    url: `nats://trainer:right@127.0.0.1:${port}`,
    name: 'trainer-0',
    onLost: ({ message }) => lost.push(message),
    onDrain: () => undefined,
  });
  await client.flush();
  assert.equal(connections(), 2);
  await client.close();
  await server.stop();
  assert.deepEqual(lost, []);
});

it('the NATS client lengthens its connection timeout on each retry until a slow broker responds', {
  skip,
}, async (context) => {
  const server = await startNatsServer(file as string, []);
  const { port, connections } = await holdingWire(context, Number(new URL(server.url).port), 400);
  const client = await connectNats({
    url: `nats://127.0.0.1:${port}`,
    name: 'trainer-0',
    connectMilliseconds: 100,
    reconnectMilliseconds: 60_000,
    onLost: ({ message }) => assert.fail(message),
    onDrain: () => undefined,
  });
  await client.flush();
  assert.ok(connections() > 2, `${connections()} connections`);
  await client.close();
  await server.stop();
});

/** A client that begins to connect to a scripted broker, and that tries again for so long, without pauses. */
async function connecting(context: TestContext, reconnectMilliseconds = 60_000) {
  withoutPauses(context);
  const { address, next } = await scriptedBroker(context);
  const [told, events] = [[] as string[], new EventEmitter()];
  const client = connectNats({
    url: `nats://${address}`,
    name: 'trainer-0',
    connectMilliseconds: 60_000,
    reconnectMilliseconds,
    onLost: ({ message }) => events.emit('lost', told.push(message)),
    onDrain: () => told.push('drained'),
  });
  return { client, address, next, told, lost: once(events, 'lost'), first: await next() };
}

async function connected(context: TestContext, reconnectMilliseconds?: number) {
  const { client, ...rest } = await connecting(context, reconnectMilliseconds);
  await rest.first.greet();
  return { ...rest, client: await client };
}

it('the NATS client resubscribes after reconnecting, but drops messages published while offline', async (context) => {
  const { client, first, next, told } = await connected(context);
  const unsubscribe = client.subscribe('old', () => told.push('old'));
  client.subscribe('kept', (payload) => told.push(`kept ${Buffer.from(payload)}`));
  unsubscribe();
  assert.equal(client.publish('to', [Buffer.from('a')]), true);
  assert.equal(await first.hear('a\r\n'), 'SUB old 1\r\nSUB kept 2\r\nUNSUB 1\r\nPUB to 1\r\na\r\n');
  first.socket.destroy();
  (await next()).socket.destroy();
  const third = await next();
  assert.deepEqual([client.publish('to', [Buffer.from('b')]), told], [false, []]);
  const flushing = client.flush();
  await third.greet();
  assert.equal(await third.hear('PING\r\n'), 'SUB kept 2\r\nPING\r\n');
  third.socket.write('MSG old 1 1\r\nc\r\nMSG kept 2 1\r\nd\r\nPONG\r\n');
  await flushing;
  third.socket.destroy();
  await client.close();
  assert.deepEqual(told, ['drained', 'kept d']);
});

const goneForGood = { code: 'BrokerLost', message: 'no connection to NATS' };

it('the NATS client reports why the connection was lost and why reconnecting failed', async (context) => {
  const { client, address, first, next, told, lost } = await connected(context, 0);
  first.socket.end();
  (await next()).socket.end("-ERR 'Too Many'\r\n");
  await lost;
  assert.match(told.join('\n'), new RegExp(`^NATS at ${address}: .*closed.* \\d+\\.\\d s: .*-ERR 'Too Many'$`));
  await assert.rejects(client.flush(), goneForGood);
});

it('the NATS client does not reconnect after the broker revokes access', async (context) => {
  const { client, first, told, lost } = await connected(context);
  first.socket.end("-ERR 'Authorization Violation'\r\n");
  await lost;
  assert.match(told.join('\n'), /^[^:\n]*-ERR 'Authorization Violation'$/);
  await assert.rejects(client.flush(), goneForGood);
});

it('the NATS client does not retry if the broker denies access on the first connection', async (context) => {
  const { client, first } = await connecting(context);
  first.socket.end("-ERR 'Authorization Violation'\r\n");
  await assert.rejects(client, {
    message: /^NATS at [\d.:]+: not reachable for \d+\.\d s: .+Authorization Violation'$/,
  });
});

it('a NATS client that is closed while reconnecting stays closed', async (context) => {
  const { client, first, next, told } = await connected(context);
  client.subscribe('subject', () => undefined);
  first.socket.destroy();
  const second = await next();
  await client.close();
  await second.greet();
  assert.equal(await second.hear('\r\n'), 'PING\r\n');
  await once(second.socket.end('PONG\r\n'), 'close');
  assert.deepEqual([client.publish('to', []), told], [false, []]);
});

/** A proxy that drops the first connection's data. With `milliseconds`, it delays all connections instead. */
async function holdingWire(context: TestContext, port: number, milliseconds?: number) {
  let connections = 0;
  const wire = createServer((near) => {
    connections += 1;
    const far = connect(port, '127.0.0.1');
    far.pipe(near);
    if (milliseconds !== undefined) setTimeout(() => near.pipe(far), milliseconds);
    else if (connections > 1) near.pipe(far);
    for (const socket of [near, far]) socket.on('error', () => socket.destroy());
    far.on('close', () => near.destroy());
    near.on('close', () => far.destroy());
  });
  wire.listen(0, '127.0.0.1');
  await once(wire, 'listening');
  context.after(() => void wire.close());
  return { port: (wire.address() as AddressInfo).port, connections: () => connections };
}

it('the NATS client reports its unsent bytes and notifies senders when the socket drains', async (context) => {
  const { client, first, told } = await connected(context);
  first.socket.removeAllListeners('data').resume();
  assert.deepEqual([client.maxPayload, client.pendingBytes()], [20_000, 0]);
  // The broker shares this thread, so that it reads nothing meanwhile.
  const payload = new Uint8Array(client.maxPayload);
  for (let i = 0; i < 10_000 && client.pendingBytes() < 2 ** 17; i++) client.publish('to', [payload]);
  assert.ok(client.pendingBytes() >= 2 ** 17);
  while (client.pendingBytes() > 0) await new Promise(setImmediate);
  assert.deepEqual(told, ['drained']);
  first.socket.destroy();
  await client.close();
});
