// Samples fetched over real gRPC give exactly the same bytes and errors as local files.

import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { connectSamples } from '@thaw/common/wire/client/connect.ts';
import { fetchSamples, type WantedSamples } from '@thaw/common/wire/client/sample-client.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { createSampleService } from '@thaw/coordinator/adapters/sample-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { fetchedSamples } from '@thaw/trainer/data/fetched-samples.ts';
import { localSamples, type SampleReader } from '@thaw/trainer/data/sample-reader.ts';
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
  const calls: Partial<WantedSamples>[] = [];
  const fetch = (wanted: Partial<WantedSamples>) => {
    calls.push(wanted);
    return fetchSamples(client, { dataDigest: manifest.digest, set: 'train', rows: [0], ...wanted });
  };
  const fetched = fetchedSamples({ manifest, root, fetch: (set, rows) => fetch({ set, rows }) });
  return { root, names, counted, calls, fetch, fetched, local: localSamples({ manifest, root }) };
}

async function outcomes(reader: SampleReader, names: readonly string[]): Promise<unknown[]> {
  const places = names.map((_, index) => ({ set: 'train' as const, index }));
  reader.expect(places);
  const reading = places.map(async (place) => {
    const bytes = await reader.read(place).catch(toThawError);
    return bytes instanceof Error ? `${bytes.code}: ${bytes.message}` : contentOf(bytes);
  });
  return Promise.all(reading);
}

test('small and large, changed, missing and no files at all: the same bytes, or the same error', async (context) => {
  const large = Buffer.alloc(1_300_000, 'large');
  const before = { whole: 'picture', empty: '', gone: 'gone', longer: 'long', other: 'this', folder: 'file' };
  const files = Object.fromEntries(Object.entries(before).map(([name, text]) => [`a/${name}.png`, Buffer.from(text)]));
  const { root, names, local, fetched, counted } = await served(context, {
    ...files,
    'b/large.png': large,
    'b/large and gone.png': large,
    'b/large and longer.png': large,
    'b/last.png': Buffer.from('last'),
  });
  await writeFiles(root, { 'a/longer.png': 'longer', 'a/other.png': 'that', 'b/large and longer.png': `${large}!` });
  for (const name of ['a/gone.png', 'a/folder.png', 'b/large and gone.png']) await rm(path.join(root, name));
  await mkdir(path.join(root, 'a/folder.png'));
  const [here, there] = await Promise.all([outcomes(local, names), outcomes(fetched, names)]);
  assert.deepEqual(there, here);
  const said = here.map((outcome) => /^(\w+): .*/.exec(String(outcome))?.[1] ?? 'read');
  const [changed, missing] = ['DataInvalid', 'SourceNotFound'];
  assert.deepEqual(said, ['read', 'read', missing, changed, changed, missing, 'read', missing, changed, 'read']);
  assert.deepEqual([counted.samples, counted.bytes], [6, 7 + 2 * 4 + large.length + 4], 'a changed one comes twice');
});

test('hundreds of small files come whole and in order, many with a call', async (context) => {
  const files = Array.from({ length: 200 }, (_, i) => [`${i}.png`, Buffer.from(`picture ${i}`)] as const);
  const { fetched, calls } = await served(context, Object.fromEntries(files));
  const places = files.map((_, index) => ({ set: 'train' as const, index }));
  fetched.expect(places);
  for (const place of places) {
    assert.equal(Buffer.from(await fetched.read(place)).toString(), `picture ${place.index}`);
  }
  assert.ok(calls.length < 6, `${calls.length} calls`);
});

test('nothing is served but what the manifest lists', async (context) => {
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
