import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { connectSamples } from '@thaw/common/wire/client/connect.ts';
import type { SampleUrl } from '@thaw/common/wire/client/sample-client.ts';
import type { SamplesHandlers } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { coordinatorWith } from '../testing/loopback-coordinator.ts';
import { sampleFetcher } from './sample-fetcher.ts';

const stamp = 'a'.repeat(32);

/** Samples at these locations on a server whose file has six letters. The coordinator returns its own name for each. */
async function samplesAt(context: TestContext, places: readonly Partial<SampleUrl>[]) {
  const host = await serveHttp(context, ({ url, headers: { range }, socket }, response) => {
    const [from = 0, last = 0] = (range?.match(/\d+/g) ?? []).map(Number);
    response.setHeader('etag', `"${stamp}"`);
    if (url === '/cut') socket.destroy();
    else if (url === '/gone') response.writeHead(404).end();
    else if (range && url === '/file') response.writeHead(206).end('abcdef'.slice(from, last + 1));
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
  const fetch = sampleFetcher(client, { unreachable: (name) => unreachable.push(name) });
  const read = async (...rows: number[]): Promise<string[]> =>
    (await fetch({ dataDigest: 'data', set: 'train', rows })).map((one) => `${Buffer.from(one as Uint8Array)}`);
  return { read, unreachable, host, asked };
}

test('a sample is read from its URL, unless the response does not match the request', async (context) => {
  const cases: readonly [place: Partial<SampleUrl>, found: string][] = [
    [{}, 'abcdef'],
    [{ stamp: 'b'.repeat(32) }, 'coordinator 1'],
    [{ stamp: '' }, 'abcdef'],
    [{ offset: 2, bytes: 3 }, 'cde'],
    [{ url: '/without-ranges', offset: 2, bytes: 3 }, 'coordinator 4'],
    [{ offset: 2, bytes: 0 }, ''],
    [{ url: '/gone' }, 'coordinator 6'],
  ];
  const { read, unreachable } = await samplesAt(
    context,
    cases.map(([place]) => place),
  );
  assert.deepEqual(await read(...[...cases.keys()].reverse()), cases.map(([, found]) => found).reverse());
  assert.deepEqual(unreachable, []);
});

test('a server that disconnects is reported once, and retried after a minute', async (context) => {
  const { read, unreachable, host, asked } = await samplesAt(context, [{ url: '/cut' }, { url: '/cut' }, {}]);
  let now = Math.ceil(performance.now());
  context.mock.method(performance, 'now', () => now);
  assert.deepEqual([await read(0, 1), unreachable], [['coordinator 0', 'coordinator 1'], [host]]);
  now += 59_999;
  assert.deepEqual(await read(2), ['coordinator 2']);
  now += 1;
  assert.deepEqual(await read(2), ['abcdef']);
  assert.deepEqual(asked, ['addresses 0,1', 'bytes 0,1', 'bytes 2', 'addresses 2']);
});

test('sixteen samples are read at once, and no further one from a server that has broken off', async (context) => {
  const places = [...Array.from({ length: 16 }, () => ({ url: '/cut' })), {}];
  const { read } = await samplesAt(context, places);
  assert.equal((await read(...places.keys())).at(-1), 'coordinator 16');
});

test('a sample that takes too long comes through the coordinator, and the next one from its server', async (context) => {
  const { read, unreachable } = await samplesAt(context, [{}]);
  const late = AbortSignal.abort(new DOMException('too long', 'TimeoutError'));
  context.mock.method(AbortSignal, 'timeout', () => late, { times: 1 });
  assert.deepEqual([await read(0), await read(0), unreachable], [['coordinator 0'], ['abcdef'], []]);
});
