// The server over real gRPC: a peer that sends more than the limit gets a named status, in both directions, and closing
// cuts nobody who is still reading.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, it } from 'node:test';
import { credentials, makeGenericClientConstructor, type ServiceError, status } from '@grpc/grpc-js';
import { channelOptions, connectJobs } from '@thaw/common/wire/client/connect.ts';
import { messageBytesMax } from '@thaw/common/wire/message-size.ts';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { loadHealthService } from '@thaw/proto/load-health.ts';
import { openAccess } from '../testing/open-access.ts';
import { quietServices } from '../testing/quiet-services.ts';
import { type GrpcServer, startGrpcServer } from './grpc-server.ts';

const tooLong = 'x'.repeat(messageBytesMax + 1);
let server: GrpcServer;
let cancelled = 0;
let client: JobsClient;

before(async () => {
  const services = quietServices({
    cancel: () => {
      cancelled += 1;
    },
  });
  server = await startGrpcServer('127.0.0.1:0', services, openAccess);
  client = connectJobs(`127.0.0.1:${server.port}`);
});
after(async () => {
  client.close();
  await server.close();
});

function cancelWith(jobs: JobsClient, reason: string): Promise<ServiceError | null> {
  return new Promise((resolve) => jobs.cancel({ reason }, (error) => resolve(error)));
}

it("Thaw's gRPC clients enforce the message size limit before sending", async () => {
  assert.equal(await cancelWith(client, 'short'), null);
  const error = await cancelWith(client, tooLong);
  assert.equal(error?.code, status.RESOURCE_EXHAUSTED);
  assert.match(error.details, /Attempted to send message/);
  assert.equal(cancelled, 1);
});

it('the gRPC server enforces the message size limit if a client ignores it', async () => {
  const careless = new (thawProto().Jobs)(`127.0.0.1:${server.port}`, credentials.createInsecure(), {
    ...channelOptions,
    'grpc.max_send_message_length': -1,
  });
  try {
    const error = await cancelWith(careless, tooLong);
    assert.equal(error?.code, status.RESOURCE_EXHAUSTED);
    assert.match(error.details, /Received message larger than max/);
    assert.equal(cancelled, 1);
  } finally {
    careless.close();
  }
});

it('the gRPC server lets a watcher read its last update before closing', async () => {
  const line = 'x'.repeat(2 ** 20);
  const services = quietServices({
    status: () => ({ state: 'Succeeded' }),
    events: (from) => ({ lines: from === 0 ? new Array<string>(20).fill(line) : [], next: 20 }),
    ended: () => true,
  });
  const closing = await startGrpcServer('127.0.0.1:0', services, openAccess);
  const watcher = connectJobs(`127.0.0.1:${closing.port}`);
  const stream = watcher.watch({});
  let lines = 0;
  let closed: Promise<void> | null = null;
  stream.on('metadata', () => {
    closed = closing.close();
  });
  stream.on('data', ({ events }) => {
    lines += events.length;
  });
  try {
    await once(stream, 'end');
    assert.equal(lines, 20);
    await closed;
  } finally {
    watcher.close();
  }
});

it('the gRPC server answers health checks', async (context) => {
  const answers = [true, false];
  const probed = await startGrpcServer(
    '127.0.0.1:0',
    { ...quietServices(), healthy: () => answers.shift() ?? false },
    openAccess,
  );
  const Health = makeGenericClientConstructor(loadHealthService(), 'Health');
  const probe = new Health(`127.0.0.1:${probed.port}`, credentials.createInsecure(), channelOptions);
  context.after(() => {
    probe.close();
    return probed.close();
  });
  const check = () =>
    new Promise((resolve) => probe.Check?.({}, (error: unknown, reply: unknown) => resolve(error ?? reply)));
  // These are SERVING and NOT_SERVING of grpc.health.v1.
  assert.deepEqual([await check(), await check()], [{ status: 1 }, { status: 2 }]);
});
