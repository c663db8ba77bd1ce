import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { connectSamples } from '@thaw/common/wire/client/connect.ts';
import type { SampleAddress } from '@thaw/proto/gen/thaw/v1/SampleAddress.ts';
import type { SamplesHandlers } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { coordinatorWith } from '../testing/loopback-coordinator.ts';
import { bucketClient } from './bucket-client.ts';
import { presignedSamples } from './presigned-samples.ts';
import { sampleFetcher } from './sample-fetcher.ts';

const stamp = 'a'.repeat(32);

/** Samples at these locations on a server whose file has six letters. The coordinator returns its own name for each. */
async function samplesAt(context: TestContext, places: readonly SampleAddress[]) {
  const host = await serveHttp(context, ({ url, headers: { range }, socket }, response) => {
    const [from = 0, last = 0] = (range?.match(/\d+/g) ?? []).map(Number);
    response.setHeader('etag', `"${stamp}"`);
    if (url === '/cut') socket.destroy();
    else if (url === '/gone') response.writeHead(404).end();
    else if (url === '/expired') response.writeHead(400).end('<Error><Code>ExpiredToken</Code></Error>');
    else if (range && url === '/file')
      response.writeHead(206, { 'content-range': `bytes ${from}-${last}/6` }).end('abcdef'.slice(from, last + 1));
    else response.end('abcdef');
  });
  const asked: string[] = [];
  const samples: SamplesHandlers = {
    Fetch(call) {
      asked.push(`${call.request.wantsBytes ? 'bytes' : 'addresses'} ${call.request.rows}`);
      for (const row of call.request.rows) {
        const address = { stamp, ...places[row], url: `http://${host}${places[row]?.url ?? '/file'}` };
        const data = Buffer.from(`coordinator ${row}`);
        call.write({ parts: [call.request.wantsBytes ? { row, data, totalBytes: data.length } : { row, address }] });
      }
      call.end();
    },
  };
  const client = connectSamples(await coordinatorWith(context, { Samples: samples }));
  context.after(() => client.close());
  const unreachable: string[] = [];
  const { deadline, timing } = instantRetries();
  deadline.retrySeconds = 10;
  const bucket = bucketClient(deadline, timing);
  const presigned = presignedSamples(client, () => ({}));
  const fetch = sampleFetcher({
    presigned,
    client,
    bucket,
    retryWindow: () => ({}),
    onUnreachable: (reason) => unreachable.push(reason),
    onFetched() {},
  });
  const readOne = (row: number): Promise<string> => {
    const chunks: Uint8Array[] = [];
    return fetch({ dataDigest: 'data', set: 'train', row, write: (chunk) => chunks.push(chunk) }).then(
      () => String(Buffer.concat(chunks)),
      ({ code }) => code,
    );
  };
  return { read: (...rows: number[]) => Promise.all(rows.map(readOne)), unreachable, asked, presigned };
}

test('a sample is downloaded from its URL, or through the coordinator if the URL is gone, replaced or expired', async (context) => {
  const cases: readonly [place: SampleAddress, found: string][] = [
    [{}, 'abcdef'],
    [{ stamp: 'b'.repeat(32) }, 'coordinator 1'],
    [{ stamp: '' }, 'abcdef'],
    [{ offset: 2, bytes: 3 }, 'cde'],
    [{ url: '/without-ranges', offset: 2, bytes: 3 }, 'cde'],
    [{ offset: 2, bytes: 0 }, ''],
    [{ url: '/gone' }, 'coordinator 6'],
    [{ url: '/expired' }, 'coordinator 7'],
  ];
  const { read, unreachable } = await samplesAt(
    context,
    cases.map(([place]) => place),
  );
  assert.deepEqual(await read(...[...cases.keys()].reverse()), cases.map(([, found]) => found).reverse());
  assert.deepEqual(unreachable, []);
});

test('a trainer that has never reached the sample server uses the coordinator, and retries after a minute', async (context) => {
  const { read, unreachable, asked } = await samplesAt(context, [{ url: '/cut' }, { url: '/cut' }, {}]);
  let now = Math.ceil(performance.now());
  context.mock.method(performance, 'now', () => now);
  assert.deepEqual([await read(0, 1), unreachable.length], [['coordinator 0', 'coordinator 1'], 1]);
  now += 59_999;
  assert.deepEqual(await read(2), ['coordinator 2']);
  now += 1;
  assert.deepEqual(await read(2), ['abcdef']);
  assert.deepEqual(asked.sort(), ['addresses 0,1', 'addresses 2', 'addresses 2', 'bytes 0', 'bytes 1', 'bytes 2']);
});

test('a trainer does not switch to the coordinator for samples during an outage of a previously working server', async (context) => {
  const { read, asked } = await samplesAt(context, [{}, { url: '/cut' }]);
  assert.deepEqual([await read(0), await read(1), await read(0)], [['abcdef'], ['BucketUnavailable'], ['abcdef']]);
  assert.deepEqual(asked, ['addresses 0', 'addresses 1', 'addresses 0']);
});

test('a trainer that has had no answer from a previously working server for 20 s tries the coordinator', async (context) => {
  const { read } = await samplesAt(context, [{}, { url: '/cut' }]);
  let now = performance.now();
  context.mock.method(performance, 'now', () => now);
  assert.deepEqual([await read(0), await read(1)], [['abcdef'], ['BucketUnavailable']]);
  now += 20_001;
  assert.deepEqual(await read(1), ['coordinator 1']);
});

test('a presigned sample is downloaded without a call to the coordinator, until its URL is old', async (context) => {
  const { read, asked, presigned } = await samplesAt(context, [{}, {}]);
  await presigned.presign({ dataDigest: 'data', set: 'train', rows: [0, 1] });
  assert.deepEqual([await read(0, 1), asked], [['abcdef', 'abcdef'], ['addresses 0,1']]);
  const later = performance.now() + 3_600_000;
  context.mock.method(performance, 'now', () => later);
  assert.equal(presigned.find({ set: 'train', row: 0 }), undefined);
});
