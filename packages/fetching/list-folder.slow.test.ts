import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { it, type TestContext } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { listFolder } from './list-folder.ts';
import { bucketRoot } from './remote-root.ts';
import { withS3Objects } from './s3-objects.ts';
import { s3Bucket } from './s3-server.ts';

const pageKeys = 100;

/** Answers all waiting requests together, so that `rounds` counts sequential round trips. */
async function listed(
  context: TestContext,
  keys: readonly string[],
  { knowsStartAfter = true, objectsMax = 1e9 } = {},
) {
  const counts = { requests: 0, rounds: 0 };
  let waiting: (() => void)[] = [];
  let timer: NodeJS.Timeout | undefined;
  const server = createServer(({ url = '' }, response) => {
    const query = new URL(url, 'http://bucket').searchParams;
    const after = (knowsStartAfter && query.get('start-after')) || '';
    const first = keys.findIndex((key) => key > after);
    const from = Number(query.get('continuation-token') ?? (first < 0 ? keys.length : first));
    const contents = keys.slice(from, from + pageKeys).map((key) => `<Contents><Key>${key}</Key></Contents>`);
    const next = `<IsTruncated>${from + pageKeys < keys.length}</IsTruncated><NextContinuationToken>${from + pageKeys}</NextContinuationToken>`;
    counts.requests += 1;
    waiting.push(() => response.end(`<ListBucketResult>${next}${contents.join('')}</ListBucketResult>`));
    clearTimeout(timer);
    timer = setTimeout(() => {
      counts.rounds += 1;
      for (const respond of waiting.splice(0)) respond();
      waiting = [];
    }, 15);
  });
  const root = bucketRoot('s3://clips', 'data', {
    endpoint: `http://127.0.0.1:${await listeningPort(context, server)}`,
  });
  const paths: string[] = [];
  const isWhole = await listFolder(root, '', { field: 'data', isFlat: false, objectsMax }, ({ objects }) => {
    paths.push(...objects.map(({ path }) => path));
  });
  return { ...counts, isWhole, paths: paths.sort() };
}

const idOf = (i: number): string => createHash('md5').update(String(i)).digest('base64url').slice(0, 11);
const layouts: Readonly<Record<string, (i: number) => string>> = {
  'random ids in one folder': (i) => `train/${idOf(i)}.mp4`,
  'numbered files': (i) => `videos/clip_${String(i).padStart(6, '0')}.mp4`,
  'numbers without padding': (i) => `${i}.webm`,
  'class folders': (i) => `train/${idOf(i % 400).toLowerCase()}/${idOf(i)}.mp4`,
};
const keysOf = (layout: (i: number) => string, length: number) => Array.from({ length }, (_, i) => layout(i)).sort();

for (const [name, layout] of Object.entries(layouts)) {
  it(`concurrent listing of a bucket with ${name} returns each key exactly once`, async (context) => {
    const keys = keysOf(layout, 200 * pageKeys);
    const { paths, requests, rounds } = await listed(context, keys);
    assert.deepEqual(paths, keys);
    assert.ok(requests < 330 && rounds < 100, `${requests} requests in ${rounds} round trips for 200 pages`);
  });
}

it('a bucket listing has no duplicates even if the server ignores start-after or does not sort', async (context) => {
  const keys = keysOf(idOf, 5 * pageKeys);
  assert.deepEqual((await listed(context, keys, { knowsStartAfter: false })).paths, keys);
  assert.deepEqual((await listed(context, keys.toReversed())).paths, keys);
});

it('a bucket listing stops early once it has more objects than the objectsMax option allows', async (context) => {
  const { isWhole, requests } = await listed(context, keysOf(idOf, 200 * pageKeys), { objectsMax: 150 });
  assert.ok(!isWhole && requests < 40, `${requests} requests`);
});

/** Each store sorts by the bytes of these strings. */
const orders: Readonly<Record<string, (key: string) => string>> = {
  bytes: (key) => key,
  'folder by folder': (key) => key.replaceAll('/', '\0'),
  'files before folders': (key) => key.replace(/[^/]*$/, '\0$&'),
  'ignoring case': (key) => `${key.toLowerCase()}\0${key}`,
  'folders by hash': (key) => key.replace(/.*\//, (folder) => createHash('md5').update(folder).digest('hex')),
  hash: (key) => createHash('md5').update(key).digest('hex'),
};

const stores = fc.record({
  folders: fc.uniqueArray(
    fc.record({
      name: fc.constantFrom('', 'jump/', 'jump rope/', 'jump/1/', 'Jump/', 'run/', 'run-fast/', 'run.2/', '😀/', '😁/'),
      files: fc.integer({ min: 0, max: 500 }),
      nameOf: fc.constantFrom(idOf, String),
    }),
    { selector: ({ name }) => name, minLength: 3 },
  ),
  pageSize: fc.constantFrom(37, 100, 101, 128, 250, 1000),
  order: fc.constantFrom(...Object.keys(orders)),
  startAfter: fc.constantFrom('exclusive', 'exclusive', 'inclusive', 'early', 'ignored', 'rejected'),
});

it('a bucket listing has every object once, for any keys, page size and order of the store', async () => {
  let divided = 0;
  const property = fc.asyncProperty(stores, async ({ folders, pageSize, order, startAfter }) => {
    const rankOf = (key: string): Buffer => Buffer.from(orders[order]?.(key) ?? '');
    const keys = folders.flatMap(({ name, files, nameOf }) => keysOf((i) => `${name}${nameOf(i)}.mp4`, files));
    const ranked = keys.map((key) => ({ key, rank: rankOf(key) })).sort((a, b) => a.rank.compare(b.rank));
    const positionAfter = (key: string): number => {
      const bound = rankOf(key);
      const repeated = { exclusive: 0, inclusive: 1, early: 300, ignored: keys.length, rejected: 0 }[startAfter];
      return Math.max(0, ranked.filter(({ rank }) => rank.compare(bound) <= 0).length - repeated);
    };
    const request = async ({ searchParams: query }: URL): Promise<Response> => {
      const after = query.get('start-after');
      if (after && startAfter === 'rejected') return new Response(null, { status: 400 });
      if (after && !query.has('max-keys')) divided += 1;
      const from = after ? positionAfter(after) : Number(query.get('continuation-token'));
      const to = from + Number(query.get('max-keys') ?? pageSize);
      const contents = ranked.slice(from, to).map(({ key }) => `<Contents><Key>${key}</Key></Contents>`);
      const next = `<IsTruncated>${to < keys.length}</IsTruncated><NextContinuationToken>${to}</NextContinuationToken>`;
      return new Response(`<ListBucketResult>${next}${contents.join('')}</ListBucketResult>`);
    };
    const environment = { endpoint: 'http://store.invalid' };
    const [root, bucket] = [bucketRoot('s3://clips', 'data', environment), s3Bucket('clips', environment)];
    const store = { ...root, bucket: withS3Objects({ ...bucket, server: { ...bucket.server, request } }) };
    const paths: string[] = [];
    await listFolder(store, '', { field: 'data', isFlat: false }, ({ objects }) => {
      paths.push(...objects.map(({ path }) => path));
    });
    assert.equal(paths.length, keys.length);
    assert.deepEqual(paths.sort(), keys.sort());
  });
  await fc.assert(property, { numRuns: 100, endOnFailure: true });
  assert.ok(divided > 50, `only ${divided} ranges were listed concurrently`);
});
