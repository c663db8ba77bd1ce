import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { fetchSource } from './fetch-source.ts';

let server: Server;
let asked: string[] = [];
let modelJson = '';
const shard = Buffer.alloc(1000, 7);
const shardTag = '"sevens"';

before(async () => {
  server = createServer(({ url = '', headers }, response) => {
    asked.push(url);
    if (url.startsWith('/net/model.json')) response.end(modelJson);
    else if (headers['if-none-match'] === shardTag) response.writeHead(304).end();
    else if (/^\/net\/\w+\.bin/.test(url)) response.setHeader('etag', shardTag).end(shard);
    else response.writeHead(404).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
after(() => void server.close());
afterEach(() => {
  asked = [];
});

const withPaths = (...paths: readonly unknown[]): string =>
  JSON.stringify({ modelTopology: {}, weightsManifest: [{ paths, weights: [] }] });

function fetchIt(cacheDirectory: string, bytesMax = 1_000_000): ReturnType<typeof fetchSource> {
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/net/model.json?token=secret`;
  return fetchSource(address, { cacheDirectory, limits: { triesMax: 1, bytesMax } });
}

test('the query string of a model.json URL is also sent when downloading the weight files', async (context) => {
  modelJson = withPaths('a.bin', 'b.bin', 'a.bin');
  const { file, warning } = await fetchIt(await temporaryFolder(context));
  assert.deepEqual(
    asked,
    ['/net/model.json', '/net/a.bin', '/net/b.bin'].map((at) => `${at}?token=secret`),
  );
  assert.deepEqual(await readFile(path.join(path.dirname(file), 'b.bin')), shard);
  assert.match(warning ?? '', /model\.json .*not pinned.* 2 weight files.* #sha256=/);
  assert.doesNotMatch(warning ?? '', /secret/);
});

test('concurrent downloads of a layers-model each get a complete copy', async (context) => {
  const names = Array.from({ length: 8 }, (_, i) => `s${i}.bin`);
  modelJson = withPaths(...names);
  const cacheDirectory = await temporaryFolder(context);
  const fetched = await Promise.all(Array.from({ length: 8 }, () => fetchIt(cacheDirectory)));
  const [{ file }] = fetched as [Awaited<ReturnType<typeof fetchIt>>];
  assert.ok(fetched.every((one) => one.file === file));
  assert.deepEqual((await readdir(path.dirname(file))).sort(), ['.sha256sums', 'model.json', ...names].sort());
});

test('the checksum in a layers-model URL covers both model.json and its weight files', async (context) => {
  modelJson = withPaths('a.bin');
  const hashOf = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex');
  const sha256 = hashOf(`${hashOf(modelJson)}  model.json\n${hashOf(shard)}  a.bin\n`);
  const said: string[] = [];
  const options = { cacheDirectory: await temporaryFolder(context), fetching: (what: string) => void said.push(what) };
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/net/model.json`;
  const pinned = (digest: string) => fetchSource(`${address}#sha256=${digest}`, options);
  const first = await pinned(sha256);
  assert.deepEqual([first.warning, said], [null, [`${address} and its weight files`]]);
  assert.deepEqual([(await pinned(sha256)).file, asked.length], [first.file, 2]);
  const weights = path.join(path.dirname(first.file), 'a.bin');
  await writeFile(weights, 'changed');
  await pinned(sha256);
  assert.deepEqual(await readFile(weights), shard);
  await assert.rejects(pinned('0'.repeat(64)), {
    code: 'ModelInvalid',
    message: new RegExp(`found sha256=${sha256} .*sha256sum .* 2 files`),
  });
});

test('a tfjs model is rejected if its weight files exceed the size limit, even if some are already cached', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  for (const name of ['a.bin', 'b.bin']) {
    modelJson = withPaths(name);
    await fetchIt(cacheDirectory);
  }
  modelJson = withPaths('a.bin', 'b.bin');
  await assert.doesNotReject(fetchIt(cacheDirectory, 2 * shard.length));
  modelJson = withPaths('a.bin', 'b.bin', 'c.bin');
  await assert.rejects(fetchIt(cacheDirectory, 1500), {
    code: 'ModelInvalid',
    message: /model\.json: found weight files of over 1500 bytes; expected fewer$/,
  });
});

const refused: readonly (readonly [what: string, json: () => string, message: RegExp])[] = [
  ...['../a.bin', '/etc/passwd', 'sub/a.bin', 'https://host/a.bin', '.sha256sums', 'model.json', 'a.bin?x', ''].map(
    (name) =>
      [
        `the weight file "${name}"`,
        () => withPaths(name),
        /model\.json: .*weight file ".*"; .*next to model\.json$/,
      ] as const,
  ),
  [
    'too many weight files',
    () => withPaths(...Array.from({ length: 4097 }, (_, i) => `a${i}.bin`)),
    /found 4097 weight files; expected at most 4096$/,
  ],
  [
    'weight files that together are too large',
    () => withPaths('a.bin', 'b.bin'),
    /b\.bin .*downloaded: .*\d+ bytes; .*at most/,
  ],
  ['a missing topology and manifest', () => '{}', /model\.json: found no modelTopology and weightsManifest/],
];

for (const [what, json, message] of refused) {
  test(`a downloaded model.json is rejected for ${what}`, async (context) => {
    modelJson = json();
    const folder = await temporaryFolder(context);
    await assert.rejects(fetchIt(folder, Math.max(1500, modelJson.length + 500)), { message });
    assert.ok(
      asked.every((url) => /^\/net\/(model\.json|[ab]\.bin)\?token=secret$/.test(url)),
      asked.join(),
    );
  });
}
