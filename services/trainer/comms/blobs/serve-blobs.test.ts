import assert from 'node:assert/strict';
import { once } from 'node:events';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { connectPeerBlobs } from '@thaw/common/wire/client/connect.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { GrowingBlob } from './growing-blob.ts';
import { serveBlobs, servedCallsMax } from './serve-blobs.ts';

/** A trainer with a blob that it holds, one whose file was removed, one that is half there, and one that it offers. */
async function aServer(context: TestContext) {
  const folder = await folderWith(context, { held: 'abcdef' });
  const growth = new AbortController();
  const grown = once(growth.signal, 'abort');
  async function* halves() {
    yield Buffer.from('a');
    await grown;
    yield Buffer.from('b');
  }
  async function* state() {
    yield Buffer.from('state');
  }
  const sent: number[] = [];
  const access = { job: '01TEST', certificates: null, token: 'the token of the job' };
  const server = await serveBlobs('127.0.0.1:0', access, {
    fileOf: (digest) => (['held', 'removed'].includes(digest) ? path.join(folder, digest) : null),
    growing: (digest) =>
      digest === 'half' ? { blob: { read: halves } as unknown as GrowingBlob, totalBytes: 2 } : null,
    offered: (name) => (name === 'offered' ? { totalBytes: 5, data: state, sent() {} } : null),
    sent: (bytes) => sent.push(bytes),
  });
  const client = connectPeerBlobs(`127.0.0.1:${server.port}`, access);
  context.after(() => {
    client.close();
    return server.close(0);
  });
  const fetch = async (digest: string, offset = 0): Promise<string> =>
    (await client.fetch({ digest, offset }).toArray()).map(({ data }) => data).join('');
  return { client, fetch, sent, grow: () => growth.abort() };
}

test('a blob is served from any offset, and an unknown or deleted blob gives NOT_FOUND', async (context) => {
  const { fetch, sent } = await aServer(context);
  assert.deepEqual([await fetch('held', 2), sent], ['cdef', [4]]);
  await assert.rejects(fetch('other'), { code: status.NOT_FOUND, details: /other is not / });
  await assert.rejects(fetch('removed'), { code: status.NOT_FOUND, details: /removed is no longer / });
});

test("each streamed chunk of a blob includes its offset and the blob's total size", async (context) => {
  const { client } = await aServer(context);
  const [{ offset, totalBytes }] = await client.fetch({ digest: 'held', offset: 2 }).toArray();
  assert.deepEqual({ offset, totalBytes }, { offset: 2, totalBytes: 6 });
});

test('a trainer that is serving blobs to four peers refuses a fifth, but still serves the coordinator', async (context) => {
  const { client, fetch, grow } = await aServer(context);
  const calls = Array.from({ length: servedCallsMax }, () => client.fetch({ digest: 'half' }));
  await Promise.all(calls.map((call) => once(call, 'data')));
  await assert.rejects(fetch('held'), { code: status.UNAVAILABLE, details: / 4 peers/ });
  assert.equal(await fetch('offered'), 'state');
  grow();
  await Promise.all(calls.map((call) => once(call, 'end')));
  assert.equal(await fetch('held'), 'abcdef');
});
