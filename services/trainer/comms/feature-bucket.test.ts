import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { connectFeatures } from '@thaw/common/wire/client/connect.ts';
import type { FeaturesHandlers } from '@thaw/proto/gen/thaw/v1/Features.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { coordinatorWith } from '../testing/loopback-coordinator.ts';
import { bucketClient } from './bucket-client.ts';
import { featureBucket } from './feature-bucket.ts';

const content = '0123456789';

/** A bucket served by the listener, and the URLs that the coordinator has presigned for it. */
async function aBucket(context: TestContext, listener: RequestListener) {
  const host = await serveHttp(context, listener);
  const signed: string[] = [];
  const features: FeaturesHandlers = {
    List(call) {
      for (const name of ['a', 'b']) call.write({ files: [{ name: `${call.request.key}-${name}`, bytes: 10 }] });
      call.end();
    },
    Locate({ request: { level, name, isWritten } }, reply) {
      signed.push(`${isWritten ? 'write' : 'read'} ${name}`);
      reply(null, { url: `http://${host}/${level}/${name}` });
    },
  };
  const client = connectFeatures(await coordinatorWith(context, { Features: features }));
  context.after(() => client.close());
  const bucket = featureBucket(client, () => ({}), bucketClient(instantRetries().patience));
  const read = async (name: string, ...ranges: (readonly [from: number, to: number])[]): Promise<string[]> => {
    const parts = await bucket.read('level', name, ranges.map(([from, to]) => ({ from, to }))); // biome-ignore format: one line
    return parts.map((part) => Buffer.from(part).toString());
  };
  return { bucket, read, signed };
}

const inRanges: RequestListener = ({ headers }, response) => {
  const [from = 0, last = 0] = (headers.range?.match(/\d+/g) ?? []).map(Number);
  response.writeHead(206, { 'content-range': `bytes ${from}-${last}/10` }).end(content.slice(from, last + 1));
};

for (const [what, listener] of [
  ['that sends ranges', inRanges],
  ['that sends the whole file', (_, response) => response.end(content)],
] as const satisfies readonly (readonly [string, RequestListener])[]) {
  test(`ranges are read from a server ${what}, reusing a URL for 50 minutes`, async (context) => {
    const { read, signed } = await aBucket(context, listener);
    assert.deepEqual(await read('a', [7, 10], [2, 4]), ['789', '23']);
    const now = performance.now.bind(performance);
    let minutes = 0;
    context.mock.method(performance, 'now', () => now() + minutes * 60_000);
    for (const [later, addresses] of [
      [45, 1],
      [50, 2],
    ] as const) {
      minutes = later;
      assert.deepEqual([await read('a', [0, 1]), signed.length], [['0'], addresses]);
    }
  });
}

test('each file of each level has its own URL', async (context) => {
  const { bucket } = await aBucket(context, ({ url }, response) => response.end(url));
  for (const [level, name] of [
    ['a', 'x'],
    ['b', 'x'],
    ['a', 'y'],
  ] as const) {
    const [part = []] = await bucket.read(level, name, [{ from: 0, to: 4 }]);
    assert.equal(`${Buffer.from(part)}`, `/${level}/${name}`);
  }
});

test('the coordinator lists files and presigns URLs for writing', async (context) => {
  const requests: string[] = [];
  const { bucket, signed } = await aBucket(context, async (request, response) => {
    requests.push(`${request.method} ${request.url} ${await text(request)}`);
    response.end();
  });
  await bucket.write('level', 'c', new TextEncoder().encode('rows'));
  assert.deepEqual([requests, signed], [['PUT /level/c rows'], ['write c']]);
  assert.deepEqual(await bucket.list('level'), [
    { name: 'level-a', bytes: 10 },
    { name: 'level-b', bytes: 10 },
  ]);
});

test('a URL that has expired early is replaced', async (context) => {
  const { read, signed } = await aBucket(context, (request, response): unknown =>
    signed.length < 2 ? response.writeHead(403).end() : inRanges(request, response),
  );
  assert.deepEqual([await read('a', [1, 3]), await read('a', [0, 1]), signed.length], [['12'], ['0'], 2]);
});
