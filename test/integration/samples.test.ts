// Samples fetched over real gRPC give exactly the same bytes and errors as local files.

import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import { connectSamples } from '@thaw/common/wire/client/connect.ts';
import { fetchSamples, type WantedSamples } from '@thaw/common/wire/client/sample-client.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { createSampleService } from '@thaw/coordinator/adapters/sample-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { localSamples } from '@thaw/training/data/sample-reader.ts';
import { sampleFetcher } from '@thaw/training/link/sample-fetcher.ts';
import { downloadedTexts, openedDownloads } from '@thaw/training/testing/opened-downloads.ts';
import { folderWith, writeFiles } from '../support/fixtures/temporary-folder.ts';

const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [], contents: [] };

async function served(context: TestContext, files: Readonly<Record<string, Uint8Array>>) {
  const root = await folderWith(context, files);
  const names = Object.keys(files);
  const train = {
    ids: names,
    paths: names,
    labels: names.map(() => 0),
    byteLengths: names.map((name) => files[name]?.length ?? 0),
    contents: names.map((name) => contentOf(files[name] as Uint8Array)),
  };
  const sets = { train, validation: none, test: none };
  const manifest: DataManifest = { classes: ['a'], sets, digest: 'sha256:data' };
  const counted = { samples: 0, bytes: 0 };
  const service = createSampleService(
    { manifest, dataRoot: root },
    {
      samplesServed(samples, bytes) {
        counted.samples += samples;
        counted.bytes += bytes;
      },
    },
  );
  const server = await startServer('127.0.0.1:0', { ...openAccess, rules: callers }, (one) =>
    one.addService(thawProto().Samples.service, service),
  );
  const client = connectSamples(`127.0.0.1:${server.port}`);
  context.after(async () => {
    client.close();
    await server.close(0);
  });
  const calls = context.mock.method(client, 'fetch').mock;
  const fetch = ({ rows = [0], ...wanted }: Partial<WantedSamples> & { readonly rows?: readonly number[] }) => {
    const receivers = rows.map((row) => ({ row, write() {}, end() {} }));
    return fetchSamples(client, { dataDigest: manifest.digest, set: 'train', receivers, ...wanted });
  };
  const bucket = { download: () => assert.fail('local files have no URL') };
  const fetcher = sampleFetcher({ client, bucket, retryWindow: () => ({}), onUnreachable() {}, onFetched() {} });
  const opened = await openedDownloads({ manifest, folder: path.join(root, 'host'), servedRoot: root, fetch: fetcher });
  const positions = names.map((_, index) => ({ set: 'train' as const, index }));
  const { read } = localSamples({ manifest, root });
  const local = () =>
    Promise.all(positions.map((one) => read(one).then(String, ({ code, message }) => `${code}: ${message}`)));
  return { root, counted, calls, fetch, local, fetched: () => downloadedTexts(opened, positions) };
}

test('reading a sample through the sample service gives the same bytes or error as reading it locally', async (context) => {
  const large = Buffer.alloc(1_300_000, 'large');
  const before = { whole: 'picture', empty: '', gone: 'gone', longer: 'long', other: 'this', folder: 'file' };
  const files = Object.fromEntries(Object.entries(before).map(([name, text]) => [`a/${name}.png`, Buffer.from(text)]));
  const { root, local, fetched, counted } = await served(context, {
    ...files,
    'b/large.png': large,
    'b/large and gone.png': large,
    'b/large and longer.png': large,
    'b/last.png': Buffer.from('last'),
  });
  await writeFiles(root, { 'a/longer.png': 'longer', 'a/other.png': 'that', 'b/large and longer.png': `${large}!` });
  for (const name of ['a/gone.png', 'a/folder.png', 'b/large and gone.png']) await rm(path.join(root, name));
  await mkdir(path.join(root, 'a/folder.png'));
  const [here, there] = await Promise.all([local(), fetched()]);
  assert.deepEqual(there, here);
  const said = here.map((outcome) => /^(\w+): .*/.exec(String(outcome))?.[1] ?? 'read');
  const [changed, missing] = ['DataInvalid', 'SourceNotFound'];
  assert.deepEqual(said, ['read', 'read', missing, changed, changed, missing, 'read', missing, changed, 'read']);
  assert.deepEqual([counted.samples, counted.bytes], [6, 7 + 2 * 4 + large.length + 4], 'a changed one comes twice');
});

test('the sample service batches many small files into a few calls, and delivers them intact and in order', async (context) => {
  const files = Array.from({ length: 200 }, (_, i) => [`${i}.png`, Buffer.from(`picture ${i}`)] as const);
  const { fetched, calls } = await served(context, Object.fromEntries(files));
  assert.deepEqual(
    await fetched(),
    files.map(([, bytes]) => String(bytes)),
  );
  assert.equal(calls.callCount(), 4);
});

test('the sample service serves only samples that the manifest lists', async (context) => {
  const { fetch } = await served(context, { 'a.png': Buffer.from('a') });
  for (const [wanted, message] of [
    [{ rows: [0, 1] }, /row 1 .*train.* below 1/],
    [{ set: 'validation' }, /row 0 .*validation.* below 0/],
    [{ set: 'retention' }, /split "retention"/],
    [{ set: '../a' }, /split "\.\.\/a"/],
    [{ dataDigest: 'sha256:other' }, /sha256:other; .*sha256:data/],
    [{ rows: Array(5000).fill(0) }, /found 5000 samples in a call; expected at most 4096/],
  ] as const) {
    await assert.rejects(fetch(wanted), { code: 'BlobNotFound', message });
  }
});
