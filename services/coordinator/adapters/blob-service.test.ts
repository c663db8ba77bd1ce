import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { it, type TestContext } from 'node:test';
import { status } from '@grpc/grpc-js';
import { digestOf } from '@thaw/common/data/digest.ts';
import { connectBlobs } from '@thaw/common/wire/client/connect.ts';
import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { LocateReply } from '@thaw/proto/gen/thaw/v1/LocateReply.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { holdMilliseconds } from '../runtime/blob-holders.ts';
import { noBlobs } from '../testing/no-blobs.ts';
import { openAccess } from '../testing/open-access.ts';
import { quietServices } from '../testing/quiet-services.ts';
import { createBlobService } from './blob-service.ts';
import { startGrpcServer } from './grpc-server.ts';

const digest = digestOf('hello blob');
const peer = (name: string, address: string) => ({ incarnation: name, name, address });

async function aService(context: TestContext, monotonic = () => 0) {
  const folder = await temporaryFolder(context);
  const store = diskBlobStore(path.join(folder, 'blobs'));
  const traffic: string[] = [];
  const note = (what: string) => (bytes: unknown) => void traffic.push(what === 'failed' ? what : `${what} ${bytes}`);
  const noted = { served: note('served'), stored: note('stored'), failed: note('failed') };
  const blobs = createBlobService(store, noted, { monotonic, access: openAccess });
  /** Hands the service a call as if it came from an address. */
  const ask = <Reply>(method: 'Locate' | 'Hold' | 'Pull' | 'Keep', request: object, from = '127.0.0.1:1') =>
    new Promise<Reply>((resolve, reject) => {
      const reply = (error: unknown, value: unknown) => (error ? reject(error) : resolve(value as Reply));
      blobs[method]({ request, getPeer: () => from } as never, reply);
    });
  const listen = async (): Promise<string> => {
    const server = await startGrpcServer('127.0.0.1:0', { ...quietServices(), blobs }, openAccess);
    context.after(() => server.close());
    return `127.0.0.1:${server.port}`;
  };
  return { folder, store, traffic, blobs, ask, listen };
}

async function storeAt(address: string, ...chunks: string[]): Promise<unknown> {
  const client = connectBlobs(address);
  return new Promise((resolve, reject) => {
    const call = client.store((error, reply) => (error ? reject(error) : resolve(reply)));
    for (const chunk of chunks) call.write({ data: Buffer.from(chunk) });
    call.end();
  }).finally(() => client.close());
}

it('an uploaded blob can be downloaded by its digest, starting at an offset', async (context) => {
  const { traffic, ask, listen } = await aService(context);
  const address = await listen();
  const client = connectBlobs(address);
  try {
    await assert.rejects(client.fetch({ digest }).toArray(), { code: status.NOT_FOUND });
    assert.deepEqual(await ask('Keep', { digest }), { isThere: false });
    assert.deepEqual(await storeAt(address, 'hello ', 'blob'), { digest, bytes: 10 });
    assert.deepEqual(await ask('Keep', { digest }), { isThere: true });
    const chunks = await client.fetch({ digest, offset: 6 }).toArray();
    assert.deepEqual(chunks, [{ offset: 6, data: Buffer.from('blob'), totalBytes: 10 }]);
    assert.deepEqual(traffic, ['stored 10', 'served 4']);
  } finally {
    client.close();
  }
});

it('the coordinator stores nothing if downloading a blob from a trainer fails', async (context) => {
  const [trainer, { folder, store, traffic, ask }] = [await aService(context), await aService(context)];
  const request = { name: digest, holder: peer('a', await trainer.listen()) };
  await assert.rejects(ask('Pull', request), { code: status.FAILED_PRECONDITION });
  assert.deepEqual(await readdir(path.join(folder, 'blobs')), []);
  await trainer.store.put('hello blob');
  await assert.rejects(ask('Pull', request, '192.0.2.1:1'), { details: /its own machine/ });
  assert.deepEqual(await ask('Pull', request), { digest, bytes: 10 });
  assert.deepEqual([await store.has(digest), traffic], [true, ['stored 10']]);
});

it('a failure to write a blob to disk is reported as RESOURCE_EXHAUSTED', async (context) => {
  const { folder, traffic, ask, listen } = await aService(context);
  await writeFiles(folder, { blobs: 'a file in place of the folder' });
  const address = await listen();
  await assert.rejects(storeAt(address, 'hello'), { code: status.RESOURCE_EXHAUSTED });
  await assert.rejects(ask('Pull', { name: digest, holder: peer('a', address) }), { code: status.RESOURCE_EXHAUSTED });
  assert.deepEqual(traffic, ['failed', 'failed']);
});

for (const [said, from, caller, address] of [
  [':7002', 'ipv4:192.0.2.1:5', '192.0.2.9:5', '192.0.2.1:7002'],
  [':7002', '[::ffff:192.0.2.1]:5', '192.0.2.9:5', '192.0.2.1:7002'],
  [':7002', 'ipv6:[2001:db8::1]:5', '192.0.2.9:5', '[2001:db8::1]:7002'],
  ['192.0.2.7:7002', '127.0.0.1:5', '192.0.2.9:5', '192.0.2.7:7002'],
  [':7002', '127.0.0.1:5', '127.0.0.1:6', '127.0.0.1:7002'],
  [':7002', '127.0.0.1:5', '192.0.2.9:5', undefined],
] as const) {
  it(`a trainer at ${caller} is referred to ${address ?? 'no peer'} for a blob that ${from} advertises as ${said}`, async (context) => {
    const { store, ask } = await aService(context);
    await store.put('hello blob');
    await ask('Hold', { holder: peer('a', said), stored: [digest], fetching: [] }, from);
    const { source } = await ask<LocateReply>('Locate', { digest, caller: peer('b', ':7003'), failed: [] }, caller);
    assert.equal(source?.address, address);
  });
}

it('a peer that advertises more than 64 blobs in one request is rejected', async (context) => {
  const { store, ask } = await aService(context);
  const hold = (fetching: number, holder: object | null = peer('a', ':7002')) =>
    ask('Hold', { holder, stored: [digest], fetching: new Array(fetching).fill(digestOf('other')) });
  const locate = () => ask<LocateReply>('Locate', { digest, caller: peer('b', ':7003'), failed: [] });
  await hold(63);
  await assert.rejects(hold(64), { details: /^found 65 digests .*; expected at most 64$/ });
  await assert.rejects(hold(0, null), { details: /calling trainer/ });
  await assert.rejects(locate(), { code: status.NOT_FOUND });
  await store.put('hello blob');
  const pieceDigests = createHash('sha256').update('hello blob').digest();
  assert.deepEqual(await locate(), { totalBytes: 10, pieceDigests, source: null });
});

it('a blob downloaded from a trainer is discarded if it has missing or extra bytes', async (context) => {
  const { folder, ask } = await aService(context);
  const chunks = { gap: [1, 4], long: [0, 2], short: [0, 4] } as const;
  const blobs: BlobsHandlers = {
    ...noBlobs,
    Fetch(call) {
      const [offset, totalBytes] = chunks[call.request.digest as keyof typeof chunks];
      call.write({ offset, totalBytes, data: Buffer.from('abc') });
      call.end();
    },
  };
  const trainer = await startGrpcServer('127.0.0.1:0', { ...quietServices(), blobs }, openAccess);
  context.after(() => trainer.close());
  for (const [name, details] of [
    ['gap', /a chunk of 3 bytes at 1; expected 0 of 4/],
    ['long', /a chunk of 3 bytes at 0; expected 0 of 2/],
    ['short', /ended after 3 of 4 bytes/],
  ] as const) {
    await assert.rejects(ask('Pull', { name, holder: peer('a', `:${trainer.port}`) }), { details });
  }
  assert.deepEqual(await readdir(path.join(folder, 'blobs')), []);
});

it('an interrupted upload leaves no file in the blob store', async (context) => {
  const { folder, traffic, blobs } = await aService(context);
  async function* chunks() {
    yield { data: Buffer.from('half') };
    throw new Error('cut off');
  }
  const refusal = await new Promise((reply) => blobs.Store(chunks() as never, reply));
  assert.match((refusal as Error).message, /cut off/);
  assert.deepEqual([await readdir(path.join(folder, 'blobs')), traffic], [[], []]);
});

it('a cancelled upload is not stored as a complete blob', async (context) => {
  const { store, blobs } = await aService(context);
  const call = Object.assign(Readable.from([{ data: Buffer.from('half') }]), { cancelled: true });
  const refusal = await new Promise((resolve) => blobs.Store(call as never, resolve));
  assert.deepEqual([(refusal as Error).name, await store.has(digestOf('half'))], ['ThawError(Cancelled)', false]);
});

it("a blob's chunk hashes are cached after the first successful computation", async (context) => {
  const { store, ask } = await aService(context);
  await store.put('hello blob');
  const reading = context.mock.method(store, 'stream');
  reading.mock.mockImplementationOnce(() => Readable.from([0]).map(() => assert.fail('the disk is busy')));
  const locate = () => ask<LocateReply>('Locate', { digest, caller: peer('b', ':7003'), failed: [] });
  await assert.rejects(locate(), { details: /the disk is busy/ });
  assert.deepEqual([await locate(), reading.mock.callCount()], [await locate(), 2]);
});

it('a trainer is not referred again to a peer from which its blob download has failed', async (context) => {
  const { store, ask } = await aService(context);
  await store.put('hello blob');
  await ask('Hold', { holder: peer('a', ':7002'), stored: [digest], fetching: [] });
  const { source } = await ask<LocateReply>('Locate', { digest, caller: peer('b', ':7003'), failed: ['a'] });
  assert.equal(source, null);
});

it('a peer is no longer offered as a download source once its advertisement of the blob has expired', async (context) => {
  let now = 5 * holdMilliseconds;
  const { store, ask } = await aService(context, () => now);
  await store.put('hello blob');
  const sourceAfter = async (milliseconds: number) => {
    await ask('Hold', { holder: peer('a', ':7002'), stored: [digest], fetching: [] });
    now += milliseconds;
    return (await ask<LocateReply>('Locate', { digest, caller: peer('b', ':7003'), failed: [] })).source?.name;
  };
  assert.deepEqual([await sourceAfter(holdMilliseconds), await sourceAfter(holdMilliseconds + 1)], ['a', undefined]);
});
