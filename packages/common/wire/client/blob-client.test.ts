// Over a real gRPC server on loopback that misbehaves the way networks and disks do.

import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import { Writable } from 'node:stream';
import { afterEach, it } from 'node:test';
import timers from 'node:timers/promises';
import { type handleServerStreamingCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import type { BlobsClient, BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { FetchChunk } from '@thaw/proto/gen/thaw/v1/FetchChunk.ts';
import type { FetchRequest__Output } from '@thaw/proto/gen/thaw/v1/FetchRequest.ts';
import type { StoreChunk__Output } from '@thaw/proto/gen/thaw/v1/StoreChunk.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { digestOf } from '../../data/digest.ts';
import { retry } from '../../errors/retry.ts';
import { blobChunkBytes, fetchBlob, keepBlob, storeBlob } from './blob-client.ts';
import { callRetries } from './calls.ts';
import { connectBlobs } from './connect.ts';

const closing: (() => void)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

type Fetch = handleServerStreamingCall<FetchRequest__Output, FetchChunk>;

const noFetch: Fetch = (call) => call.end();

interface Misbehaviour {
  readonly fetch?: Fetch;
  /** The digest that an upload returns. */
  readonly answer?: string;
  /** Asked before each store; null lets it through. */
  readonly refuse?: () => { readonly code: status; readonly details: string } | null;
  /** Digests that are there to be kept. */
  readonly held?: readonly string[];
}

async function clientOf({ fetch = noFetch, answer, refuse, held = [] }: Misbehaviour): Promise<BlobsClient> {
  const server = new Server({ 'grpc.max_receive_message_length': -1 });
  const handlers: BlobsHandlers = {
    Locate: (_call, reply) => reply({ code: status.UNIMPLEMENTED }),
    Hold: (_call, reply) => reply({ code: status.UNIMPLEMENTED }),
    Pull: (_call, reply) => reply({ code: status.UNIMPLEMENTED }),
    Keep({ request }, reply) {
      const refusal = refuse?.() ?? null;
      if (refusal) reply(refusal);
      else reply(null, { isThere: held.includes(request.digest) });
    },
    Fetch: fetch,
    Store: async (call, reply) => {
      const refusal = refuse?.() ?? null;
      if (refusal) return reply(refusal);
      const chunks: Buffer[] = [];
      for await (const { data } of call as AsyncIterable<StoreChunk__Output>) chunks.push(data);
      const bytes = Buffer.concat(chunks);
      reply(null, { digest: answer ?? digestOf(bytes), bytes: bytes.length });
    },
  };
  server.addService(thawProto().Blobs.service, handlers);
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    );
  });
  const client = connectBlobs(`127.0.0.1:${port}`);
  closing.push(
    () => client.close(),
    () => server.forceShutdown(),
  );
  return client;
}

const blob = Buffer.from(Array.from({ length: 3000 }, (_, i) => i % 251));

it('an interrupted blob download resumes at the first missing byte', async () => {
  const offsets: number[] = [];
  const client = await clientOf({
    fetch(call) {
      const { offset } = call.request;
      offsets.push(offset);
      const data = blob.subarray(offset, offset + 1000);
      call.write({ offset, data, totalBytes: blob.length });
      if (offset + 1000 < blob.length) call.emit('error', { code: status.UNAVAILABLE, details: 'cut' });
      else call.end();
    },
  });
  assert.deepEqual(Buffer.from(await fetchBlob(client, digestOf(blob))), blob);
  assert.deepEqual(offsets, [0, 1000, 2000]);
});

it('a fetched blob with the wrong digest is rejected', async () => {
  const client = await clientOf({
    fetch(call) {
      call.write({ offset: 0, data: blob, totalBytes: blob.length });
      call.end();
    },
  });
  await assert.rejects(fetchBlob(client, digestOf('another')), {
    code: 'BlobCorrupt',
    message: `fetched 3000 bytes for ${digestOf('another')}, but they have digest ${digestOf(blob)}`,
  });
});

it('fetching a missing blob fails with BlobNotFound, without a retry', async () => {
  let calls = 0;
  const client = await clientOf({
    fetch(call) {
      calls += 1;
      call.emit('error', { code: status.NOT_FOUND, details: 'sha256:x is not in the store' });
    },
  });
  await assert.rejects(fetchBlob(client, digestOf('x')), { code: 'BlobNotFound', message: /is not in the store/ });
  assert.equal(calls, 1);
});

it('the blob client downloads an empty blob', async () => {
  const client = await clientOf({
    fetch(call) {
      call.write({ offset: 0, data: Buffer.alloc(0), totalBytes: 0 });
      call.end();
    },
  });
  assert.equal((await fetchBlob(client, digestOf(''))).length, 0);
});

it('the blob client correctly uploads a multi-chunk blob and a slice of a larger buffer', async () => {
  const client = await clientOf({});
  const large = new Uint8Array(blobChunkBytes * 3 + 17).map((_, i) => i % 256);
  assert.deepEqual(await storeBlob(client, large), { digest: digestOf(large), bytes: large.length });
  const view = large.subarray(5, 105);
  assert.equal((await storeBlob(client, view)).digest, digestOf(view));
});

it('an interrupted upload is restarted, and fails after five attempts', async () => {
  for (const { failures, stored, calls: expected } of [
    { failures: 3, stored: true, calls: 4 },
    { failures: 100, stored: false, calls: 5 },
  ]) {
    let calls = 0;
    const client = await clientOf({
      refuse: () => (++calls <= failures ? { code: status.UNAVAILABLE, details: 'going down' } : null),
    });
    if (stored) assert.equal((await storeBlob(client, blob)).digest, digestOf(blob));
    else await assert.rejects(storeBlob(client, blob), { code: 'CoordinatorLost', message: /going down/ });
    assert.equal(calls, expected);
  }
});

it("an upload is not retried if the server's disk is full", async () => {
  let calls = 0;
  const client = await clientOf({
    refuse() {
      calls += 1;
      return { code: status.RESOURCE_EXHAUSTED, details: 'no space' };
    },
  });
  await assert.rejects(storeBlob(client, blob), { code: 'StorageFailed' });
  assert.equal(calls, 1);
});

it('a blob upload fails if the server reports a different digest than that of the uploaded bytes', async () => {
  const client = await clientOf({ answer: digestOf('another') });
  await assert.rejects(storeBlob(client, blob), {
    code: 'BlobCorrupt',
    message: new RegExp(`3000 bytes .*${digestOf(blob)}.*${digestOf('another')}$`),
  });
});

it("a request to extend a blob's retention is retried if the server is unavailable", async () => {
  let calls = 0;
  const client = await clientOf({
    held: ['sha256:held'],
    refuse: () => (++calls === 1 ? { code: status.UNAVAILABLE, details: 'going down' } : null),
  });
  assert.equal(await keepBlob(client, 'sha256:held'), true);
  assert.equal(await keepBlob(client, 'sha256:other'), false);
  assert.equal(calls, 3);
});

it('verifying a large blob yields to the event loop between chunks', async () => {
  const slices = 40;
  const bytes = new Uint8Array(slices * blobChunkBytes);
  let turns = 0;
  let turnsBefore = 0;
  let next = setImmediate(function count() {
    turns += 1;
    next = setImmediate(count);
  });
  closing.push(() => clearImmediate(next));
  async function* arrived() {
    yield { offset: 0, data: bytes, totalBytes: bytes.length };
    turnsBefore = turns;
  }
  const fetch = () => Object.assign(arrived(), { cancel: () => undefined });
  await fetchBlob({ fetch } as unknown as BlobsClient, digestOf(bytes));
  assert.ok(turns - turnsBefore >= slices - 1, `${turns - turnsBefore} turns`);
});

for (const [what, chunk, code] of [
  ['at the wrong offset', { offset: 1, totalBytes: 3001 }, 'ProtocolViolation'],
  ['beyond the end of its blob', { offset: 0, totalBytes: 2999 }, 'ProtocolViolation'],
  ['that ends the stream before the blob is complete', { offset: 0, totalBytes: 3001 }, 'BlobCorrupt'],
] as const) {
  it(`a blob fetch rejects a chunk ${what}`, async () => {
    const client = await clientOf({
      fetch(call) {
        call.write({ ...chunk, data: blob });
        call.end();
      },
    });
    await assert.rejects(fetchBlob(client, digestOf(blob)), {
      code,
      message:
        /a chunk of 3000 bytes at (1; expected 0 of 3001|0; expected 0 of 2999)$|ended after 3000 of 3001 bytes$/,
    });
  });
}

it('the blob client retries longer for an unavailable server than for other errors', async (context) => {
  const pause = context.mock.method(timers, 'setTimeout', async () => undefined);
  syncBuiltinESMExports();
  context.after(() => {
    pause.mock.restore();
    syncBuiltinESMExports();
  });
  for (const [failure, patienceSeconds, bringingBytes, code, expected] of [
    [status.UNAVAILABLE, 4, 0, 'CoordinatorLost', 20],
    [status.UNAVAILABLE, 0, 0, 'CoordinatorLost', 5],
    [status.INTERNAL, 4, 0, 'CoordinatorLost', 5],
    [status.CANCELLED, 4, 7, 'CoordinatorLost', 7 + 5],
    [status.DATA_LOSS, 4, 0, 'BlobCorrupt', 1],
    [status.UNAUTHENTICATED, 4, 0, 'AccessDenied', 1],
    [status.PERMISSION_DENIED, 4, 0, 'AccessDenied', 1],
  ] as const) {
    let attempts = 0;
    const attempt = () => Promise.reject({ code: failure, details: `attempt ${++attempts}` });
    const received = () => Math.min(attempts, bringingBytes);
    await assert.rejects(retry(attempt, callRetries('asking', { patienceSeconds }, received)), {
      code,
      message: `asking: attempt ${expected}`,
    });
  }
});

it('an upload respects backpressure, sending one chunk at a time', async () => {
  const bytes = new Uint8Array(2 * blobChunkBytes + 1);
  const waiting: number[] = [];
  const store = (answer: (error: null, reply: object) => void) =>
    new Writable({
      objectMode: true,
      highWaterMark: 1,
      write(_chunk, _encoding, taken) {
        setImmediate(() => {
          waiting.push(this.writableLength);
          taken();
        });
      },
    }).on('finish', () => answer(null, { digest: digestOf(bytes) }));
  await storeBlob({ store } as unknown as BlobsClient, bytes);
  assert.deepEqual(waiting, [1, 1, 1]);
});

it('a blob upload that the server rejects stops sending chunks and fails with a storage error', async () => {
  let chunks = 0;
  const store = (answer: (error: object) => void) => {
    const call = new Writable({ objectMode: true });
    call.write = () => {
      chunks += 1;
      answer({ code: status.RESOURCE_EXHAUSTED, details: 'no space' });
      return call.emit('error', new Error('no space'));
    };
    return call;
  };
  const storing = storeBlob({ store } as unknown as BlobsClient, new Uint8Array(blobChunkBytes + 1));
  await assert.rejects(storing, { code: 'StorageFailed', message: 'storing 524289 bytes: no space' });
  assert.equal(chunks, 1);
});
