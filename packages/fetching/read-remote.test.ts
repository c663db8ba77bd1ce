import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { type ReadOptions, readRemote } from './read-remote.ts';
import { webServer } from './web-server.ts';

async function read(context: TestContext, answer: RequestListener, options: Partial<ReadOptions> = {}) {
  const url = new URL(`http://127.0.0.1:${await listeningPort(context, createServer(answer))}/a`);
  return readRemote({ server: webServer, url, shown: 'a.csv' }, 'data', { bytesMax: 5, ...options });
}

const answering =
  (status: number, headers = {}, body = ''): RequestListener =>
  (_, response) =>
    response.writeHead(status, headers).end(body);

test('a remote file that is exactly as large as the size limit can be read', async (context) => {
  assert.deepEqual(await read(context, answering(200, { etag: '"e"' }, '12345')), {
    bytes: Buffer.from('12345'),
    etag: '"e"',
    etags: ['"e"'],
  });
  const echo: RequestListener = ({ headers }, response) =>
    response.writeHead(206, { 'content-range': 'bytes 1-9/70' }).end(headers.range);
  assert.deepEqual(await read(context, echo, { bytesMax: 10, part: { offset: 1, bytes: 9 } }), {
    bytes: Buffer.from('bytes=1-9'),
    etag: null,
    etags: [''],
    fileBytes: 70,
  });
});

test('a compressed remote file is read in full although Content-Length gives only its compressed size', async (context) => {
  const packed = gzipSync('12345');
  const { bytes } = await read(context, (_, response) =>
    response.writeHead(200, { 'content-encoding': 'gzip', 'content-length': packed.length }).end(packed),
  );
  assert.equal(bytes.toString(), '12345');
});

test('a remote read that gets a 404 closes the connection without waiting for the response body', async (context) => {
  let closed: Promise<unknown> = Promise.resolve();
  const unfinished: RequestListener = (_, response) => {
    closed = once(response, 'close');
    response.writeHead(404).write('no, because');
  };
  await assert.rejects(read(context, unfinished), { code: 'SourceNotFound' });
  await closed;
});

const refusals: readonly (readonly [what: string, RequestListener, reason: string, Partial<ReadOptions>?])[] = [
  ['a file that is too large', answering(200, {}, '123456'), 'more than 5 bytes'],
  ['a missing file', answering(404), '404 Not Found'],
  ['a Retry-After of over five minutes', answering(503, { 'retry-after': '301' }), '503 Service Unavailable.* 301 s'],
  ['a redirect loop', answering(302, { location: '/a' }), 'redirects.*10'],
  [
    'a response with the wrong byte range',
    answering(206, { 'content-range': 'bytes 0-0/9' }, '1'),
    'range requests',
    { part: { offset: 1, bytes: 1 } },
  ],
];

for (const [what, answer, reason, options] of refusals) {
  test(`a remote read fails immediately for ${what}`, async (context) => {
    const listener = context.mock.fn(answer);
    await assert.rejects(read(context, listener, options), {
      code: 'SourceNotFound',
      message: new RegExp(`^data: a.csv .*${reason}`),
    });
    assert.equal(listener.mock.callCount(), what === 'a redirect loop' ? 11 : 1);
  });
}
