import assert from 'node:assert/strict';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { hangingUpServer } from '../../../../test/support/loopback-server.ts';
import { withPeer } from './peer-client.ts';

test('a call to a peer trainer that closes the connection fails with UNAVAILABLE before any work starts', async (context) => {
  const address = await hangingUpServer(context);
  const work = context.mock.fn(async () => 'done');
  const working = withPeer(address, { certificates: null, token: null }, work);
  await assert.rejects(working, { code: status.UNAVAILABLE, message: /failed/ });
  assert.equal(work.mock.callCount(), 0);
});
