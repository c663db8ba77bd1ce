// A trainer's own nats-server and its access control: peers publish with mutual TLS, and only the trainer subscribes.

import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { writeCertificates } from '@thaw/cli/certificates/write-certificates.ts';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { type ConnectionEvents, connectOnce } from '@thaw/training/nats/connection.ts';
import { startLocalServer } from '@thaw/training/nats/local-server.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { natsServerFile } from '../support/nats-server.ts';

const skip = natsServerFile() ? false : 'nats-server is missing: run ./thaw once, which sets it up';
if (skip && process.env.CI) throw new Error(skip);

const uid = '01JTESTSERVER';
const subject = `thaw.${uid}.1.0.all`;
/** Stands for the address that peers use. It differs from that of the trainer's own listener. */
const host = '127.0.0.2';
const secure = { uid, port: 0, env: process.env, isPlaintextAllowed: false };

async function certificatesIn(context: TestContext) {
  const folder = path.join(await temporaryFolder(context), 'certs');
  await writeCertificates(folder, { job: null, days: 1, renew: false, now: new Date() });
  return { folder, certificates: (await readCertificates(folder, 'trainer')) ?? assert.fail() };
}

async function aServer(context: TestContext) {
  const { folder, certificates } = await certificatesIn(context);
  const server = await startLocalServer({ ...secure, host, certificates: folder });
  context.after(server.stop);
  const peer = { user: `trainer-${uid}`, pass: server.peers.password };
  const owner = { user: `inbox-${uid}`, pass: server.inbox.password };
  const events: ConnectionEvents = {
    name: 'test',
    certificates,
    serverRole: 'trainer',
    connectMilliseconds: 20_000,
    onMessage() {},
    onDrain() {},
    onLost() {},
  };
  const toPeerPort = (credentials = peer, changes: Partial<ConnectionEvents> = {}, isSecured = true) =>
    connectOnce({ host, port: server.peers.port, isSecured, credentials }, { ...events, ...changes });
  const toInboxPort = (credentials = owner, changes: Partial<ConnectionEvents> = {}) =>
    connectOnce(
      { host: '127.0.0.1', port: server.inbox.port, isSecured: false, credentials },
      { ...events, isWebSocket: true, ...changes },
    );
  return { server, certificates, peer, owner, toPeerPort, toInboxPort };
}

test("a trainer's local NATS server delivers messages of any size from a TLS peer", {
  skip,
}, async (context) => {
  const { toPeerPort, toInboxPort, owner } = await aServer(context);
  const events = new EventEmitter();
  const received = on(events, 'message');
  const inbox = await toInboxPort(owner, { onMessage: (_, payload) => events.emit('message', Buffer.from(payload)) });
  inbox.send(`SUB ${subject} 1\r\n`);
  await inbox.flush();
  const sender = await toPeerPort();
  const payloads = [0, 1, 126, 524_336, 5000, 65_536, 524_336, 3].map((bytes) => Buffer.alloc(bytes, `${bytes}\r\n`));
  for (const payload of payloads) sender.publish(subject, [payload]);
  for (const payload of payloads) assert.ok(payload.equals((await received.next()).value[0]), `${payload.length}`);
});

test("a trainer's local NATS server requires the job's certificate and password from a peer", {
  skip,
}, async (context) => {
  const { toPeerPort, peer, certificates } = await aServer(context);
  const foreign = (await certificatesIn(context)).certificates;
  await assert.rejects(toPeerPort({ ...peer, pass: 'guess' }), /Authorization Violation/);
  for (const { cert, key } of [foreign, { cert: '', key: '' }]) {
    await assert.rejects(toPeerPort(peer, { certificates: { ca: certificates.ca, cert, key } }), {
      code: 'BrokerLost',
    });
  }
});

test("the local NATS server's peer port rejects plaintext connections, even with a valid password", {
  skip,
}, async (context) => {
  const { server, toPeerPort, peer, owner } = await aServer(context);
  for (const credentials of [peer, owner]) {
    // One client waits for the server's greeting, and the other does not.
    await assert.rejects(toPeerPort(credentials, { connectMilliseconds: 500 }, false), { code: 'BrokerLost' });
    const socket = net.connect(server.peers.port, host).on('error', () => undefined);
    socket.end(`CONNECT ${JSON.stringify(credentials)}\r\nPING\r\n`);
    const reply = await socket.toArray().catch(() => []);
    assert.doesNotMatch(reply.join(''), /INFO|PONG/);
  }
});

test("the local NATS server's trainer port and peer port reject each other's credentials", {
  skip,
}, async (context) => {
  const { toPeerPort, toInboxPort, peer, owner } = await aServer(context);
  for (const credentials of [peer, { ...owner, pass: peer.pass }, { user: '', pass: '' }]) {
    await assert.rejects(toInboxPort(credentials), /Authorization Violation/);
  }
  await assert.rejects(toPeerPort(owner), /Authorization Violation/);
});

test('the local NATS server binds its unencrypted port to 127.0.0.1 only', { skip }, async (context) => {
  const { server } = await aServer(context);
  const port = server.inbox.port.toString(16).toUpperCase().padStart(4, '0');
  // Linux lists each socket's local address, remote address and state in hexadecimal. 0A is LISTEN.
  const listening = readFileSync('/proc/net/tcp', 'utf8').match(new RegExp(`\\w+(?=:${port} \\S+ 0A )`, 'g')) ?? [];
  assert.deepEqual([...new Set(listening)], ['0100007F']);
});

test("a trainer's local NATS server restricts peers to sending gradients and the trainer to receiving them", {
  skip,
}, async (context) => {
  const { toPeerPort, toInboxPort } = await aServer(context);
  for (const [connect, line] of [
    [toPeerPort, `PUB thaw.${uid}.events 0\r\n`],
    [toPeerPort, `SUB ${subject} 1`],
    [toPeerPort, 'SUB > 1'],
    [toInboxPort, `PUB ${subject} 0\r\n`],
    [toInboxPort, `SUB thaw.${uid}.events 1`],
  ] as const) {
    const connection = await connect();
    connection.send(`${line}\r\n`);
    await assert.rejects(connection.flush(), /Permissions Violation/, line);
  }
});

test("a trainer's local NATS server defaults to one thread and a 64 MiB memory limit", async (context) => {
  // A server that fails to start reports its last log line.
  const folder = await temporaryFolder(context);
  const script = '#!/bin/sh\necho v2.99.0\necho "$GOMAXPROCS $GOGC $GOMEMLIMIT" >&2\n';
  await writeFile(path.join(folder, 'nats-server'), script, { mode: 0o755 });
  const start = (env: NodeJS.ProcessEnv) =>
    startLocalServer({ ...secure, host, certificates: folder, env: { PATH: folder, ...env } });
  await assert.rejects(start({}), { code: 'BrokerLost', message: / 1 off 64MiB$/ });
  await assert.rejects(start({ GOMAXPROCS: '3' }), { code: 'BrokerLost', message: / 3 off 64MiB$/ });
});

test('a local NATS server without certificates refuses by default to listen on a non-loopback address', async () => {
  await assert.rejects(startLocalServer({ ...secure, host: '0.0.0.0', certificates: null }), { code: 'AccessDenied' });
});
