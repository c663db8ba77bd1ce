import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createServer, type OutgoingHttpHeaders } from 'node:http';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { folderWith } from '../../test/support/fixtures/temporary-folder.ts';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { type DownloadOptions, download } from './download.ts';
import { parseSourceUrl } from './source-url.ts';

type Answer = readonly [status: number, headers?: OutgoingHttpHeaders, body?: string];

/** Resumes a file of the maximum size from the bytes `begun`. Returns its content and the requested ranges. */
async function continued(
  context: TestContext,
  begun: string,
  answers: readonly Answer[],
  options: Partial<DownloadOptions> = {},
) {
  const ranges: string[] = [];
  const server = createServer(({ headers: { range = 'all', 'if-range': etag } }, response) => {
    const [status, headers, body] = answers[ranges.push(etag === undefined ? range : `${range} of ${etag}`) - 1] ?? [
      404,
    ];
    response.writeHead(status, headers).end(body);
  });
  const address = parseSourceUrl(`http://127.0.0.1:${await listeningPort(context, server)}/net.h5`);
  const folder = await folderWith(context, { part: begun, 'part.etag': '"a"' });
  const part = path.join(folder, 'part');
  await download(address, { part, known: null, limits: { bytesMax: 7, pauseMilliseconds: 0 }, ...options });
  return [await readFile(part, 'utf8'), ...ranges];
}

const whole: Answer = [200, { 'content-length': 7 }, 'weights'];

test('a partial download resumes even if the server sends neither an ETag nor the total length', async (context) => {
  for (const length of [{ 'content-length': 4 }, {}]) {
    const rest: Answer = [206, { 'content-range': 'bytes 3-6/*', ...length }, 'ghts'];
    assert.deepEqual(await continued(context, 'wei', [rest]), ['weights', 'bytes=3- of "a"']);
  }
});

test('a download restarts if the partial file is empty or the server rejects the range', async (context) => {
  assert.deepEqual(await continued(context, '', [whole]), ['weights', 'all']);
  for (const status of [412, 416]) {
    assert.deepEqual(await continued(context, 'old', [[status], whole]), ['weights', 'bytes=3- of "a"', 'all']);
  }
});

test("a partial download of a mutable file starts over if the file's ETag has changed", async (context) => {
  const rest: Answer = [206, { 'content-range': 'bytes 3-6/7', etag: '"b"' }, 'ghts'];
  assert.deepEqual(await continued(context, 'old', [rest, whole]), ['weights', 'bytes=3- of "a"', 'all']);
  assert.deepEqual(await continued(context, 'wei', [rest], { isFixed: true }), ['weights', 'bytes=3-']);
});

test('a download requests the rest of a range if the server sends only part of it', async (context) => {
  const parts: Answer[] = [
    [206, { 'content-range': 'bytes 3-4/7', etag: '"a"' }, 'gh'],
    [206, { 'content-range': 'bytes 5-6/7', etag: '"a"' }, 'ts'],
  ];
  assert.deepEqual(await continued(context, 'wei', parts), ['weights', 'bytes=3- of "a"', 'bytes=5- of "a"']);
});

test('a resumed download restarts from the beginning if the server responds with 304', async (context) => {
  assert.deepEqual(await continued(context, 'wei', [[304], whole], { known: '"old"' }), [
    'weights',
    'bytes=3- of "a"',
    'all',
  ]);
});
