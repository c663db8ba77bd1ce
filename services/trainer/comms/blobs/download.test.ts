import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile, truncate } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { connectBlobs } from '@thaw/common/wire/client/connect.ts';
import { noBlobs } from '@thaw/coordinator/testing/no-blobs.ts';
import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import { coordinatorWith } from '@thaw/training/testing/loopback-coordinator.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { download } from './download.ts';
import { type GrowingBlob, growingBlob } from './growing-blob.ts';

const data = Buffer.from('blob');
const located = { totalBytes: data.length, pieceDigests: createHash('sha256').update(data).digest() };
const holding: BlobsHandlers = {
  ...noBlobs,
  Fetch(call) {
    call.write({ offset: 0, data });
    call.end();
  },
};

async function aGrowingBlob(context: TestContext) {
  const folder = await temporaryFolder(context);
  const place = { part: path.join(folder, 'part'), file: path.join(folder, 'whole') };
  const blob = await growingBlob(place);
  context.after(() => blob.abandon('the test is over'));
  return { ...place, folder, blob };
}

/** Downloads with a coordinator that has the blob and locates it as given. Returns why trainers were dropped. */
async function downloaded(context: TestContext, blob: GrowingBlob, Locate: BlobsHandlers['Locate']): Promise<string[]> {
  const coordinator = connectBlobs(await coordinatorWith(context, { Blobs: { ...holding, Locate } }));
  context.after(() => coordinator.close());
  const dropped: string[] = [];
  await download('sha256:blob', blob, {
    coordinator,
    self: { name: 'trainer-0' },
    access: { certificates: null, token: null },
    patienceSeconds: undefined,
    received() {},
    located() {},
    dropped: ({ incarnation }, reason) => dropped.push(`${incarnation} ${reason}`),
  });
  return dropped;
}

/** Names one trainer after the other, all of which answer as `handlers` do. */
async function namingTrainers(context: TestContext, handlers: BlobsHandlers): Promise<BlobsHandlers['Locate']> {
  const address = await coordinatorWith(context, { Blobs: handlers });
  return ({ request: { failed } }, reply) =>
    reply(null, { ...located, source: failed.length < 10 ? { incarnation: `${failed.length}`, address } : null });
}

test('a download falls back to the coordinator after eight peers have failed', async (context) => {
  const { blob, file } = await aGrowingBlob(context);
  const dropped = await downloaded(context, blob, await namingTrainers(context, noBlobs));
  const eight = Array.from({ length: 8 }, (_, trainer) => `${trainer} damaged`);
  assert.deepEqual([dropped, await readFile(file)], [eight, data]);
});

test('a full local disk fails the download instead of trying another peer', async (context) => {
  const { blob } = await aGrowingBlob(context);
  const full = new ThawError('StorageFailed', 'no space left');
  const append = context.mock.method(blob, 'append', () => Promise.reject(full));
  await assert.rejects(downloaded(context, blob, await namingTrainers(context, holding)), full);
  assert.equal(append.mock.callCount(), 1);
});

test('a download fails if the coordinator does not know the blob or omits piece digests', async (context) => {
  const { blob } = await aGrowingBlob(context);
  await assert.rejects(
    downloaded(context, blob, (_, reply) => reply({ code: status.NOT_FOUND, details: 'unknown' })),
    { code: 'BlobNotFound', message: /sha256:blob: unknown$/ },
  );
  await assert.rejects(
    downloaded(context, blob, (_, reply) => reply(null, { ...located, totalBytes: 2 ** 20 + 1 })),
    {
      code: 'ProtocolViolation',
      message: /^found 32 bytes .* 1048577 bytes of sha256:blob;/,
    },
  );
});

test('abandoning a blob download fails its waiting readers and deletes the partial file', async (context) => {
  const { blob, folder } = await aGrowingBlob(context);
  await blob.append(data);
  const reading = blob.read(1, 10);
  assert.equal(`${(await reading.next()).value}`, 'lob');
  const waiting = assert.rejects(reading.next(), { code: 'BlobNotFound', message: 'its source is gone' });
  await blob.abandon('its source is gone');
  await waiting;
  assert.deepEqual(await readdir(folder), []);
});

test('reading a partly downloaded file that was truncated fails instead of hanging', async (context) => {
  const { blob, part } = await aGrowingBlob(context);
  await blob.append(data);
  await truncate(part, 3);
  await assert.rejects(blob.read(3, 4).next(), { code: 'BlobCorrupt', message: new RegExp(`^${part} .* 3 bytes`) });
});
