import assert from 'node:assert/strict';
import type { RequestListener, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { connectFeatures } from '@thaw/common/wire/client/connect.ts';
import type { FeaturesHandlers } from '@thaw/proto/gen/thaw/v1/Features.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { coordinatorWith } from '../testing/loopback-coordinator.ts';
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
  const bucket = featureBucket(client, () => ({}));
  const read = async (name: string, ...ranges: (readonly [from: number, to: number])[]): Promise<string[]> => {
    const parts = await bucket.read('level', name, ranges.map(([from, to]) => ({ from, to }))); // biome-ignore format: one line
    return parts.map((part) => Buffer.from(part).toString());
  };
  return { bucket, read, signed, host };
}

const inRanges: RequestListener = ({ headers }, response) => {
  const [from = 0, last = 0] = (headers.range?.match(/\d+/g) ?? []).map(Number);
  response.writeHead(206).end(content.slice(from, last + 1));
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
  const { bucket } = await aBucket(context, ({ url }, response) => response.writeHead(206).end(url));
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

test('sixteen ranges are read at once, and the others after them', async (context) => {
  const held: ServerResponse[] = [];
  // Each request creates a timeout, which reveals that it has started before it arrives.
  const limits = context.mock.method(AbortSignal, 'timeout');
  let [answered, most, begun] = [0, 0, 0];
  const { read } = await aBucket(context, (_, response) => {
    begun ||= limits.mock.callCount();
    most = Math.max(most, held.push(response));
    if (held.length < 16 && answered + held.length < 20) return;
    setImmediate(() => {
      for (const one of held.splice(0)) one.end(content);
    });
    answered = 16;
  });
  const ranges = Array.from({ length: 20 }, (_, i) => [i % 10, (i % 10) + 1] as const);
  assert.deepEqual([(await read('a', ...ranges)).join(''), most, begun], [content + content, 16, 16]);
});

test('a read is tried three times with fresh URLs, and then reports the server error', async (context) => {
  let expired = 2;
  const { read, signed, host } = await aBucket(context, (request, response) => {
    if (request.url === '/level/short') response.writeHead(206).end('0');
    else if (request.url === '/level/cut') request.socket.destroy();
    else if (request.url === '/level/moved') response.writeHead(302, { location: '/level/short' }).end();
    else if (request.url === '/level/expired' && expired-- === 0) inRanges(request, response);
    else response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
  });
  const names = ['expired', 'denied', 'moved', 'short', 'cut'];
  const found = await Promise.all(names.map((name) => read(name, [1, 3]).catch(({ message }: Error) => message)));
  const refused = [`${host} returned 403 AccessDenied`, `${host} returned 302 Found`, 'found 1 bytes; expected 2'];
  assert.deepEqual(found.slice(0, -1), [['12'], ...refused]);
  assert.match(`${found.at(-1)}`, /other side closed|ECONNRESET/);
  assert.deepEqual(signed.sort(), names.flatMap((name) => Array(3).fill(`read ${name}`)).sort());
});
