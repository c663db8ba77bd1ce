import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { withPeer } from './peer-client.ts';

test('a trainer that hangs up is not waited for, and no work is begun', async (context) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  context.after(() => void server.close());
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const working = withPeer(address, { certificates: null, token: null }, async () => 'done');
  await assert.rejects(working, { code: status.UNAVAILABLE, message: /failed/ });
});
