import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { bucketClient, bufferedBytesMax, type Locate, readWeight, requestsMax } from './bucket-client.ts';

const content = '0123456789';

const healthy: RequestListener = ({ headers }, response) => {
  const [from = 0, last = 9] = (headers.range?.match(/\d+/g) ?? []).map(Number);
  response.writeHead(206, { 'content-range': `bytes ${from}-${last}/10` }).end(content.slice(from, last + 1));
};
const refusing =
  (status: number, code = ''): RequestListener =>
  (request, response) =>
    request.resume().on('end', () => response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`));

/** Each URL has a new signature, which is its number. */
async function aBucket(context: TestContext, listener: RequestListener) {
  const requests: string[] = [];
  const host = await serveHttp(context, (request, response) => {
    requests.push(`${request.url} ${request.headers.range ?? ''}`.trim());
    listener(request, response);
  });
  let signature = 0;
  const locate: Locate = async (isRetry) => `http://${host}/a?${isRetry ? ++signature : signature}`;
  const retries = instantRetries();
  const client = bucketClient(retries.deadline, retries.timing);
  const read = async (from = 2, to = 5) => String(Buffer.from(await client.read(locate, { from, to })));
  return { ...retries, client, locate, read, requests, shown: `http://${host}/a` };
}

const transientFaults: Readonly<Record<string, RequestListener>> = {
  '503 SlowDown': refusing(503, 'SlowDown'),
  '429': refusing(429),
  '400 RequestTimeout': refusing(400, 'RequestTimeout'),
  'expired credentials': refusing(400, 'ExpiredToken'),
  'connection resets': ({ socket }) => socket.destroy(),
};

for (const [name, fault] of Object.entries(transientFaults)) {
  test(`a bucket read survives five minutes of ${name} and reports the wait`, async (context) => {
    const bucket = await aBucket(context, (...call): void => (bucket.seconds() < 300 ? fault : healthy)(...call));
    assert.equal(await bucket.read(), '234');
    assert.deepEqual(
      bucket.changes.map((problem) => problem?.split(': ')[0]),
      [bucket.shown, undefined],
    );
  });
}

test('a failed DNS lookup is retried', async (context) => {
  const { read, deadline } = await aBucket(context, healthy);
  const cause = Object.assign(new Error('getaddrinfo EAI_AGAIN'), { code: 'EAI_AGAIN' });
  context.mock.method(globalThis, 'fetch', () => Promise.reject(new TypeError('fetch failed', { cause })), {
    times: 9,
  });
  assert.deepEqual([await read(), deadline.retries], ['234', 9]);
});

test('a bucket read gives up after 15 minutes of errors, and the next read tries again', async (context) => {
  let listener = refusing(500);
  const { read, seconds, client } = await aBucket(context, (...call) => listener(...call));
  await assert.rejects(read(), { code: 'BucketUnavailable', message: /\/a .* 500 .*spec\.bucket\.retrySeconds/ });
  listener = healthy;
  assert.deepEqual([seconds(), await read(), client.isBusy()], [900, '234', false]);
});

test('an expired URL is signed again', async (context) => {
  const { read, pauses } = await aBucket(context, (request, response) =>
    (request.url === '/a?0' ? refusing(403, 'AccessDenied') : healthy)(request, response),
  );
  assert.deepEqual([await read(), pauses], ['234', []]);
});

for (const status of [302, 403, 404]) {
  test(`a bucket request with HTTP status ${status} fails without retries or revealing the URL signature`, async (context) => {
    const { client, locate, read, pauses } = await aBucket(context, refusing(status));
    await assert.rejects(read(), { code: 'SourceNotFound', data: { status }, message: /\/a [^?]*s3:GetObject/ });
    await assert.rejects(client.write(locate, new Uint8Array(3)), { code: 'StorageFailed', message: /s3:PutObject/ });
    assert.deepEqual(pauses, []);
  });
}

test('an object shorter than the requested range is reported as corrupt', async (context) => {
  await assert.rejects((await aBucket(context, healthy)).read(8, 12), { code: 'BlobCorrupt' });
});

test('a broken download resumes at the same byte, unless the object has changed', async (context) => {
  for (const etag of ['"first"', '"second"']) {
    let cut = (): unknown => undefined;
    const { client, locate, requests } = await aBucket(context, (request, response) => {
      if (request.headers.range) return healthy(request, response.setHeader('etag', etag));
      response.writeHead(200, { 'content-length': 10, etag: '"first"' }).write('0123');
      cut = () => request.socket.destroy();
    });
    const chunks: Uint8Array[] = [];
    const downloading = client.download(locate, { offset: 0, write: (chunk) => chunks.push(chunk) && cut() });
    const found = await downloading.then(() => String(Buffer.concat(chunks))).catch(({ code }) => code);
    assert.deepEqual([found, requests], [etag === '"first"' ? content : 'DataInvalid', ['/a?0', '/a?0 bytes=4-']]);
  }
});

test('a bucket upload that fails with HTTP 503 is retried with the complete body', async (context) => {
  const bytes = Buffer.alloc(300_000, content);
  const received: unknown[] = [];
  const { client, locate } = await aBucket(context, async (request, response) => {
    received.push([request.method, request.headers['content-length'], bytes.equals(await buffer(request))]);
    response.writeHead(received.length < 3 ? 503 : 200).end();
  });
  await client.write(locate, bytes);
  assert.deepEqual(received, Array(3).fill(['PUT', '300000', true]));
});

test('bucket reads and writes share the limits on concurrent requests and buffered bytes', async (context) => {
  for (const [bytes, expected] of [
    [1, 1 + (requestsMax - 1) / readWeight],
    [bufferedBytesMax / 4, 4],
  ] as const) {
    const client = bucketClient(instantRetries().deadline);
    const locate = context.mock.fn(() => new Promise<string>(() => undefined));
    void client.write(locate, new Uint8Array(bytes));
    for (let i = 0; i < requestsMax / readWeight; i++) void client.read(locate, { from: 0, to: bytes });
    await turn();
    assert.deepEqual([locate.mock.callCount(), client.isBusy()], [expected, true]);
  }
});
