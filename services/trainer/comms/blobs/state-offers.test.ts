// How a trainer handles the coordinator's responses when it offers its state.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { digestOf } from '@thaw/common/data/digest.ts';
import { connectBlobs } from '@thaw/common/wire/client/connect.ts';
import { noBlobs } from '@thaw/coordinator/testing/no-blobs.ts';
import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import { coordinatorWith } from '@thaw/training/testing/loopback-coordinator.ts';
import { stateUploader } from './state-uploader.ts';

const state = Buffer.from('state');
const digest = digestOf(state);

async function aTrainer(context: TestContext, Pull: BlobsHandlers['Pull']) {
  const Store: BlobsHandlers['Store'] = (call, reply) => void call.resume().on('end', () => reply(null, { digest }));
  const coordinator = connectBlobs(await coordinatorWith(context, { Blobs: { ...noBlobs, Pull, Store } }));
  context.after(() => coordinator.close());
  const reasons: string[] = [];
  const unreachable = (reason: string): void => void reasons.push(reason);
  return { ...stateUploader({ coordinator, self: {}, patienceSeconds: () => undefined, unreachable }), reasons };
}

test('a checkpoint upload fails if the coordinator computes a different digest', async (context) => {
  const { store, offered } = await aTrainer(context, (_, reply) => reply(null, { digest: 'sha256:other' }));
  const storing = store(state);
  assert.equal(offered('offer:1')?.totalBytes, 5);
  const message = new RegExp(`5 bytes as ${digest}; .* sha256:other$`);
  await assert.rejects(storing, { code: 'BlobCorrupt', message });
  assert.equal(offered('offer:1'), null);
});

test('a trainer uploads checkpoints itself for ten minutes after the coordinator declines to download one', async (context) => {
  const declining = ['FAILED_PRECONDITION', 'UNIMPLEMENTED', 'PERMISSION_DENIED'] as const;
  const { store, reasons } = await aTrainer(context, (_, reply) => {
    const details = declining[reasons.length] ?? 'INVALID_ARGUMENT';
    reply({ code: status[details], details });
  });
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  const offers: number[] = [];
  for (now of [0, 599_999, 600_000, 1_200_000]) {
    assert.deepEqual(await store(state), { digest, bytes: 5 });
    offers.push(reasons.length);
  }
  assert.deepEqual([offers, reasons], [[1, 1, 2, 3], declining]);
});
