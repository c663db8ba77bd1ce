// How a trainer advertises and serves the blobs in its cache.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { digestOf } from '@thaw/common/data/digest.ts';
import { connectPeerBlobs } from '@thaw/common/wire/client/connect.ts';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { HoldRequest } from '@thaw/proto/gen/thaw/v1/HoldRequest.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { blobCache } from './blob-cache.ts';
import { openBlobExchange } from './blob-exchange.ts';

const access = { job: '01TEST', certificates: null, token: 'the token of the job' };

/** A trainer whose cache has so many blobs from an earlier run. */
async function aTrainer(context: TestContext, blobs: number) {
  const cache = blobCache(await temporaryFolder(context));
  const texts = Array.from({ length: blobs }, (_, i) => `blob ${i}`);
  await Promise.all(texts.map((text) => writeFile(cache.fileOf(digestOf(text)), text)));
  const said: HoldRequest[] = [];
  const coordinator = { hold: (request: HoldRequest) => said.push(request) } as unknown as BlobsClient;
  const exchange = await openBlobExchange({
    coordinator,
    cache,
    access,
    incarnation: 'aa'.repeat(8),
    name: 'trainer-0',
    listen: '127.0.0.1:0',
    patienceSeconds: () => undefined,
    observer: { received() {}, served() {}, dropped() {}, unreachable() {} },
  });
  context.after(() => exchange.close());
  return { exchange, cache, said, digests: texts.map((text) => digestOf(text)) };
}

test('a trainer tells the coordinator about only the 32 blobs that it fetched most recently', async (context) => {
  const { exchange, said, digests } = await aTrainer(context, 33);
  for (const digest of digests) await exchange.fetch(digest);
  assert.deepEqual([said.at(-1)?.stored, said.at(-1)?.fetching], [digests.slice(1), []]);
});

test('a cached blob is served to peers only after this trainer has verified it', async (context) => {
  const { exchange, said, digests } = await aTrainer(context, 2);
  const [verified = '', other = ''] = digests;
  await exchange.fetch(verified);
  const client = connectPeerBlobs(said[0]?.holder?.address ?? assert.fail('nothing was said'), access);
  context.after(() => client.close());
  const [chunk] = await client.fetch({ digest: verified }).toArray();
  assert.equal(`${chunk.data}`, 'blob 0');
  await assert.rejects(client.fetch({ digest: other }).toArray(), { code: status.NOT_FOUND });
});

test('a trainer tells the coordinator every ten seconds which blobs the trainer can serve', async (context) => {
  context.mock.timers.enable({ apis: ['setInterval'] });
  const { exchange, said, digests } = await aTrainer(context, 1);
  const saidAfter = (milliseconds: number): number => {
    context.mock.timers.tick(milliseconds);
    return said.length;
  };
  assert.equal(saidAfter(10_000), 0);
  await exchange.fetch(digests[0] as string);
  assert.deepEqual([9999, 1].map(saidAfter), [1, 2]);
  await exchange.close();
  assert.equal(saidAfter(10_000), 2);
});

test("a trainer verifies a blob's digest even if another trainer on the same host downloaded the blob", async (context) => {
  const { exchange, cache, said } = await aTrainer(context, 0);
  const digest = digestOf('blob');
  cache.has = () => writeFile(cache.fileOf(digest), 'other').then(() => true);
  const message = new RegExp(`^${cache.fileOf(digest)} .*digest`);
  await assert.rejects(exchange.fetch(digest), { code: 'BlobCorrupt', message });
  assert.deepEqual(said, []);
});
