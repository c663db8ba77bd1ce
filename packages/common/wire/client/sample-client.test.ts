// Over a real gRPC server on loopback that breaks off and gets things wrong.

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { type handleServerStreamingCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import type { SamplesClient } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import type { SamplesChunk } from '@thaw/proto/gen/thaw/v1/SamplesChunk.ts';
import type { SamplesRequest__Output } from '@thaw/proto/gen/thaw/v1/SamplesRequest.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { connectSamples } from './connect.ts';
import { fetchSamples, type SampleReceiver } from './sample-client.ts';

type Fetch = handleServerStreamingCall<SamplesRequest__Output, SamplesChunk>;

const bytesOf = new Map([
  [7, Buffer.from('seven')],
  [3, Buffer.from('a long three')],
  [5, Buffer.alloc(0)],
]);

async function fetchedFrom(context: TestContext, fetch: Fetch): Promise<unknown[]> {
  const server = new Server();
  server.addService(thawProto().Samples.service, { Fetch: fetch });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    );
  });
  const client = connectSamples(`127.0.0.1:${port}`);
  context.after(() => {
    client.close();
    server.forceShutdown();
  });
  return fetchAll(client);
}

/** Each sample's text, URL or error. */
async function fetchAll(client: SamplesClient, wantsBytes = true): Promise<unknown[]> {
  const found: unknown[] = [];
  const receivers = [...bytesOf.keys()].map((row): SampleReceiver => {
    const chunks: Uint8Array[] = [];
    return {
      row,
      write: (chunk) => chunks.push(chunk),
      end: ({ unreadable, address }) => found.push(unreadable ?? address ?? String(Buffer.concat(chunks))),
    };
  });
  await fetchSamples(client, { dataDigest: 'sha256:d', set: 'train', receivers, wantsBytes });
  return found;
}

test('an interrupted sample fetch resumes at the same byte', async (context) => {
  const asked: unknown[] = [];
  const samples = await fetchedFrom(context, (call) => {
    const { rows, offset, set, dataDigest } = call.request;
    asked.push([dataDigest, set, rows, offset]);
    // Six bytes a call, whatever they belong to.
    let left = 6;
    for (const [i, row] of rows.entries()) {
      const bytes = bytesOf.get(row) as Buffer;
      const data = bytes.subarray(i === 0 ? offset : 0).subarray(0, left);
      call.write({ parts: [{ row, totalBytes: bytes.length, data }] });
      left -= data.length;
      if (left === 0) return void call.emit('error', { code: status.UNAVAILABLE, details: 'cut' });
    }
    call.end();
  });
  assert.deepEqual(samples, ['seven', 'a long three', '']);
  assert.deepEqual(asked, [
    ['sha256:d', 'train', [7, 3, 5], 0],
    ['sha256:d', 'train', [3, 5], 1],
    ['sha256:d', 'train', [3, 5], 7],
  ]);
});

test('an unreadable sample does not affect the other samples in the same fetch', async (context) => {
  const unreadable = { code: 'SourceNotFound', message: 'gone', isTransient: false };
  const samples = await fetchedFrom(context, (call) => {
    call.write({ parts: [{ row: 7, unreadable }] });
    call.write({ parts: [{ row: 3, totalBytes: 12, data: Buffer.from('a lo') }] });
    call.write({
      parts: [
        { row: 3, unreadable },
        { row: 5, totalBytes: 4, data: Buffer.from('five') },
      ],
    });
    call.end();
  });
  assert.deepEqual(samples, [unreadable, unreadable, 'five']);
});

const aPart = (row: number, totalBytes: number, text: string) => ({ row, totalBytes, data: Buffer.from(text) });

for (const [what, parts, message] of [
  ['a row out of order', [aPart(3, 1, 'x')], /^found 1 of 1 bytes of row 3 .*train.*; expected row 7/],
  ['more bytes than the declared length', [aPart(7, 1, 'xy')], /^found 2 of 1 bytes of row 7 .*expected row 7/],
  ['a length that changes', [aPart(7, 3, 'x'), aPart(7, 2, 'y')], /^found 2 of 2 bytes of row 7 .*expected row 7/],
  ['too few samples', [aPart(7, 1, 'x')], / 2 .*missing$/],
] as const) {
  test(`a sample fetch rejects a response with ${what}`, async (context) => {
    const fetching = fetchedFrom(context, (call) => {
      call.write({ parts: [...parts] });
      call.end();
    });
    await assert.rejects(fetching, { code: 'ProtocolViolation', message });
  });
}

/** A fake coordinator that returns these parts and records its calls. */
function answering(...parts: object[]) {
  const told: unknown[] = [];
  const empty = { totalBytes: 0, data: Buffer.alloc(0), unreadable: null, address: null };
  const fetch = ({ wantsBytes }: SamplesRequest__Output) => {
    told.push({ wantsBytes });
    const chunks = Readable.from([{ parts: parts.map((part) => ({ ...empty, ...part })) }]);
    return Object.assign(chunks, { cancel: () => told.push('cancelled') });
  };
  return { client: { fetch } as unknown as SamplesClient, told };
}

test('samples may arrive as a mix of URLs and bytes', async () => {
  const address = { url: 'bucket/seven', stamp: 'x', offset: 2, bytes: 5 };
  const { client, told } = answering({ row: 7, totalBytes: 5, address }, aPart(3, 2, 'ab'), { row: 5, address });
  assert.deepEqual(await fetchAll(client, false), [address, 'ab', address]);
  assert.deepEqual(told[0], { wantsBytes: false });
});

test('a sample fetch cancels its gRPC call on a protocol violation', async () => {
  const { client, told } = answering(aPart(3, 1, 'x'));
  await assert.rejects(fetchAll(client), { code: 'ProtocolViolation' });
  assert.deepEqual(told, [{ wantsBytes: true }, 'cancelled']);
});
