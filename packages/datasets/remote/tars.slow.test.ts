import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { startS3Server } from '../../../test/support/s3/s3-server.ts';
import { type IndexedDataset, indexDataset } from '../index-dataset.ts';

/** Ten samples of two classes, each larger than what is read of a tar at once. */
const tarOf = (shard: number): Buffer => {
  const names = Array.from({ length: 10 }, (_, i) => `${shard}${i}`);
  const files = names.flatMap((name, i) => [
    [`${name}.cls`, String(i % 2)] as const,
    [`${name}.png`, bytesOf(name)] as const,
  ]);
  return tarFile(Object.fromEntries(files));
};
const bytesOf = (name: string): Buffer => Buffer.alloc(300_000, name);
const tars = { 'train-0.tar': tarOf(0), 'train-1.tar': tarOf(1), 'val-0.tar': tarOf(2), 'test-0.tar': tarOf(3) };
const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 } as const;

async function indexed(source: string, cacheDirectory: string, s3?: S3Environment): Promise<IndexedDataset> {
  const of = modalityOf('imageClassification');
  return indexDataset({ source, split, of }, { baseDirectory: '/', cacheDirectory, s3 });
}

/** The location-independent part of the manifest. */
function toldOf({ manifest: { classes, sets } }: IndexedDataset): unknown {
  const columns = splitNames.map((set) => {
    const { ids, paths, labels, byteLengths, offsets = [] } = sets[set];
    return [[...ids], [...paths], [...labels], [...byteLengths], [...offsets]];
  });
  return [classes, columns];
}

async function requireSamples({ manifest, remote }: IndexedDataset): Promise<void> {
  const { ids, paths, stamps, byteLengths, offsets } = manifest.sets.test;
  for (const [row, id] of [...ids].entries()) {
    const location = { path: paths.at(row) as string, offset: offsets?.[row], bytes: byteLengths[row] };
    const read = await remote?.read({ ...location, stamp: stamps?.at(row) });
    assert.ok(read?.equals(bytesOf(path.basename(id, '.png'))));
  }
}

test('tars in a bucket yield the same samples as the same tars on disk', async (context) => {
  const folder = await temporaryFolder(context);
  const files = { ...tars, 'classes.txt': 'cat\ndog\n', 'train-0.parquet': '', 'fixes.csv': '', 'more/0.bin': '' };
  await writeFiles(path.join(folder, 'set'), files);
  const objects = Object.entries(files).map(([name, bytes]) => [`data/set/${name}`, bytes] as const);
  const server = await startS3Server(await temporaryFolder(context), Object.fromEntries(objects));
  if (typeof server === 'string') return context.skip(server);
  context.after(() => server.stop());
  const found = await indexed('s3://data/set/', folder, server.reader);
  assert.deepEqual(found.manifest.classes, ['cat', 'dog']);
  assert.deepEqual(toldOf(found), toldOf(await indexed(`file:${folder}/set`, folder)));
  await requireSamples(found);
  assert.match(found.warnings.join('\n'), /data\.ignore: \["fixes\.csv", "more\/0\.bin"\]/);
  const named = await indexed('s3://data/set/{train-0,val-0,test-0}.tar', folder, server.reader);
  assert.equal(named.manifest.sets.train.ids.length, 10);
  const missing = { code: 'SourceNotFound', message: /1 of 3 files are missing, such as train-2\.tar/ };
  await assert.rejects(indexed('s3://data/set/train-{0..2}.tar', folder, server.reader), missing);
});

/** A server of the tars, which counts the bytes that it sends. */
async function serving(context: TestContext, givesParts = true) {
  const sent = { bytes: 0 };
  const host = await serveHttp(context, ({ url = '', headers }, response) => {
    const file = tars[url.slice(1).replace('/', '-') as keyof typeof tars];
    const [, start, end] = /^bytes=(\d+)-(\d+)$/.exec(headers.range ?? '') ?? [];
    const part = file?.subarray(Number(start), Number(end) + 1);
    if (!file || !part) return response.writeHead(404).end();
    const range = { 'content-range': `bytes ${start}-${Number(start) + part.length - 1}/${file.length}`, etag: '"1"' };
    sent.bytes += part.length;
    return givesParts ? response.writeHead(206, range).end(part) : response.end(file);
  });
  return { address: `http://${host}`, sent };
}

test('indexing tars on a web server downloads just their headers and caches the index', async (context) => {
  const folder = await temporaryFolder(context);
  const { address, sent } = await serving(context);
  const source = `${address}/{train-0,train-1,val-0,test-0}.tar`;
  const found = await indexed(source, folder);
  assert.ok(sent.bytes < 4e6, `${sent.bytes} of 12 MB`);
  await requireSamples(found);
  sent.bytes = 0;
  assert.deepEqual((await indexed(source, folder)).manifest, found.manifest);
  assert.equal(sent.bytes, Object.keys(tars).length);
});

test('a dataset URL such as {train,val,test}/0.tar reads one tar from each folder', async (context) => {
  const { address } = await serving(context);
  const found = await indexed(`${address}/{train,val,test}/0.tar`, await temporaryFolder(context));
  assert.equal(found.manifest.sets.test.paths.at(0), 'test/0.tar');
  await requireSamples(found);
});

test('a tar on a web server is rejected if the server does not support range requests', async (context) => {
  const { address } = await serving(context, false);
  const found = indexed(`${address}/train-0.tar`, await temporaryFolder(context));
  await assert.rejects(found, { code: 'SourceNotFound', message: /range requests/ });
});
