import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { Readable } from 'node:stream';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { FetchChunk__Output } from '@thaw/proto/gen/thaw/v1/FetchChunk.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { connectBlobs } from '../client/connect.ts';
import { drained, type FetchCall, sendChunks } from './send-chunks.ts';
import { startServer } from './start-server.ts';

const blob = Buffer.from('0123456789');

it('the blob server starts sending at the requested offset', async (context) => {
  const opened: number[] = [];
  let sent = 0;
  async function* data(offset: number): AsyncGenerator<Buffer> {
    opened.push(offset);
    for (let at = offset; at < blob.length; at += 4) yield blob.subarray(at, at + 4);
  }
  const chunks = {
    totalBytes: blob.length,
    data,
    sent(bytes: number): void {
      sent += bytes;
    },
  };
  const service: BlobsHandlers = {
    Fetch: (call) => void sendChunks(call, chunks),
    Store: (_call, reply) => reply(null, {}),
    Pull: (_call, reply) => reply(null, {}),
    Locate: (_call, reply) => reply(null, {}),
    Hold: (_call, reply) => reply(null, {}),
    Keep: (_call, reply) => reply(null, {}),
  };
  const access = { job: '01TEST', certificates: null, token: null, refused: () => undefined };
  const rules = { '/thaw.v1.Blobs/Fetch': { role: null, token: 'never' } } as const;
  const server = await startServer('127.0.0.1:0', { ...access, rules }, (one) =>
    one.addService(thawProto().Blobs.service, service),
  );
  context.after(() => server.close(0));
  const client = connectBlobs(`127.0.0.1:${server.port}`);
  context.after(() => client.close());
  const fetched = async (offset: number): Promise<string> => {
    let text = '';
    for await (const chunk of client.fetch({ digest: 'any', offset }) as AsyncIterable<FetchChunk__Output>) {
      assert.deepEqual([chunk.offset, chunk.totalBytes], [offset + text.length, blob.length]);
      text += chunk.data.toString();
    }
    return text;
  };
  assert.deepEqual([await fetched(0), await fetched(7)], ['0123456789', '789']);
  assert.deepEqual([await fetched(10), await fetched(99)], ['', '']);
  assert.deepEqual([opened, sent], [[0, 7], 13]);
});

it('the blob server respects backpressure, and stops when the call is cancelled', async () => {
  const call = Object.assign(new EventEmitter(), {
    request: { offset: 0 },
    cancelled: false,
    write: () => false,
    end: () => assert.fail('the call was ended'),
  });
  const sent: number[] = [];
  const data = () => Readable.from(['a', 'bb', 'ccc'].map((text) => Buffer.from(text)));
  const sending = sendChunks(call as unknown as FetchCall, { totalBytes: 6, data, sent: (bytes) => sent.push(bytes) });
  await nextTurn();
  assert.deepEqual(sent, [1]);
  call.emit('drain');
  await nextTurn();
  call.cancelled = true;
  call.emit('cancelled');
  await Promise.all([sending, drained(call)]);
  assert.deepEqual([sent, call.eventNames()], [[1, 2], []]);
});

it("the blob server sends only the blob's size if the client already has every byte", async () => {
  const told: unknown[] = [];
  const call = { request: { offset: 10 }, write: (chunk: object) => told.push(chunk), end: () => told.push('end') };
  await sendChunks(call as unknown as FetchCall, {
    totalBytes: 10,
    data: () => assert.fail('it was opened'),
    sent: () => undefined,
  });
  assert.deepEqual(told, [{ offset: 10, data: Buffer.alloc(0), totalBytes: 10 }, 'end']);
});
