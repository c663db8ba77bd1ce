import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { contentDigits, type DataManifest, type SampleColumns, type SetName } from '@thaw/common/data/manifest.ts';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import type { FetchedSample } from '@thaw/common/wire/client/sample-client.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import type { JobContext } from '../train/stage/job-context.ts';
import { openSamples } from './open-samples.ts';
import { sampleCacheFolder } from './sample-cache.ts';

const names = ['0', '1', '2'];
const textOf = (set: string, name: string): string => `${set} ${name}`;

/** `isRead`: the samples were hashed beforehand, so the manifest has their digests. */
function columnsOf(set: string, isRead: boolean): SampleColumns {
  const texts = names.map((name) => Buffer.from(textOf(set, name)));
  return {
    ids: names,
    paths: names.map((name) => `${set}/${name}`),
    labels: names.map(() => 0),
    byteLengths: texts.map(({ length }) => length),
    ...(isRead ? { contents: texts.map(contentOf) } : { stamps: texts.map(() => '5'.repeat(contentDigits)) }),
  };
}

interface Circumstances {
  readonly here?: readonly SetName[];
  readonly disk?: number;
  readonly isRead?: boolean;
  /** What the coordinator sends in place of samples, by their texts. */
  readonly instead?: Readonly<Record<string, FetchedSample>>;
}

/** A host that has only the listed splits. */
async function aHost(context: TestContext, { here = [], disk, isRead = true, instead = {} }: Circumstances = {}) {
  const folder = await temporaryFolder(context);
  for (const set of here) for (const name of names) await writeFiles(folder, { [`${set}/${name}`]: textOf(set, name) });
  const [train, validation, ofTest] = (['train', 'validation', 'test'] as const).map((set) => columnsOf(set, isRead));
  const sets = { train, validation, test: ofTest } as DataManifest['sets'];
  const manifest: DataManifest = { classes: ['a'], sets, digest: 'sha256:data' };
  const asked: string[] = [];
  const said: unknown[] = [];
  const cacheDirectory = path.join(folder, 'cache');
  const job = { trainers: { cache: { diskBytes: disk ?? 10_000 } } } as JobContext['job'];
  const open = () =>
    openSamples({
      context: { job, manifest, dataRoot: folder },
      servedRoot: '/data',
      cacheDirectory,
      log: { info: (fields: unknown) => void said.push(fields), warn: assert.fail } as never,
      link: {
        async fetchSamples({ dataDigest, set, rows }) {
          assert.equal(dataDigest, manifest.digest);
          asked.push(`${set} ${rows.join()}`);
          const texts = rows.map((row) => textOf(set, names[row] as string));
          return texts.map((text) => instead[text] ?? new TextEncoder().encode(text));
        },
      },
    });
  const readAll = async (): Promise<string[]> => {
    const { samples } = await open();
    const places = (['train', 'test'] as const).flatMap((set) => names.map((_, index) => ({ set, index })));
    samples.expect(places);
    return Promise.all(places.map(async (place) => Buffer.from(await samples.read(place)).toString()));
  };
  return { folder, cacheDirectory, sets, asked, said, open, readAll };
}

const all = ['train', 'test'].flatMap((set) => names.map((name) => textOf(set, name)));

test('a trainer with the data asks nobody and leaves the disk to features', async (context) => {
  const { asked, said, open, readAll } = await aHost(context, { here: ['train', 'validation', 'test'] });
  assert.deepEqual(await readAll(), all);
  const { areLocal, cacheBytes } = await open();
  assert.deepEqual([asked, said, areLocal, cacheBytes], [[], [], true, 0]);
});

test('missing splits are downloaded from the coordinator once per host', async (context) => {
  const { asked, said, readAll, folder } = await aHost(context, { here: ['test'] });
  for (let trainer = 0; trainer < 3; trainer++) assert.deepEqual(await readAll(), all);
  assert.deepEqual(asked, ['train 0,1,2']);
  assert.deepEqual(said[0], { folder, sets: ['train', 'validation'] });
});

for (const isRead of [true, false])
  test(`a sample corrupted on disk is downloaded again (hashed beforehand: ${isRead})`, (context) =>
    damaged(context, isRead));

async function damaged(context: TestContext, isRead: boolean): Promise<void> {
  const { asked, readAll, cacheDirectory } = await aHost(context, { here: ['test'], isRead });
  await readAll();
  const kept = path.join(cacheDirectory, sampleCacheFolder);
  const file = path.join(kept, (await readdir(kept))[0] as string);
  const bytes = await readFile(file);
  bytes[bytes.length - 1] = 0;
  await writeFile(file, bytes);
  assert.deepEqual(await readAll(), all);
  assert.deepEqual(asked, ['train 0,1,2', 'train 2']);
  await rm(file);
  assert.deepEqual(await readAll(), all);
  assert.deepEqual(asked.slice(2), ['train 0,1']);
}

test('a sample without a digest must match its first read', async (context) => {
  const { open, folder } = await aHost(context, { here: ['train', 'validation', 'test'], isRead: false });
  const { samples } = await open();
  const place = { set: 'test', index: 1 } as const;
  for (let epoch = 0; epoch < 2; epoch++) assert.equal(Buffer.from(await samples.read(place)).toString(), 'test 1');
  // Other rows and splits are tracked separately.
  for (const other of [
    { ...place, index: 2 },
    { ...place, set: 'train' },
  ] as const)
    await samples.read(other);
  await writeFile(path.join(folder, 'test', '1'), 'TEST 1');
  await assert.rejects(samples.read(place), { code: 'DataInvalid', message: /changed/ });
});

test('without a disk every trainer fetches for itself', async (context) => {
  const { asked, readAll, cacheDirectory } = await aHost(context, { here: ['test'], disk: 0 });
  for (let trainer = 0; trainer < 2; trainer++) assert.deepEqual(await readAll(), all);
  assert.equal(asked.length, 2);
  await assert.rejects(readdir(cacheDirectory));
});

test('only local samples have a file, and cached samples use at most a quarter of the disk budget', async (context) => {
  const { open, folder } = await aHost(context, { here: ['test'], disk: 403, isRead: false });
  const { samples, areLocal, cacheBytes } = await open();
  const files = [await samples.fileOf({ set: 'train', index: 1 }), await samples.fileOf({ set: 'test', index: 1 })];
  assert.deepEqual([files, areLocal, cacheBytes], [[null, path.join(folder, 'test', '1')], false, 100]);
});

test('each cached sample reserves its size plus 100 bytes, within the sample budget', async (context) => {
  const { cacheBytes } = await (await aHost(context, { here: ['test'] })).open();
  assert.equal(cacheBytes, 3 * ('train 0'.length + 100) + 3 * ('validation 0'.length + 100));
  const { asked, readAll } = await aHost(context, { here: ['test'], disk: 400 });
  for (let trainer = 0; trainer < 2; trainer++) await readAll();
  assert.deepEqual(asked, ['train 0,1,2', 'train 0,1,2']);
});

test('a sample missing or changed at the coordinator fails individually, with its remote path', async (context) => {
  const gone = { code: 'SourceNotFound', message: 'gone' } as const;
  const instead = { 'train 0': gone, 'train 1': new TextEncoder().encode('changed') };
  const { samples } = await (await aHost(context, { instead })).open();
  const places = names.map((_, index) => ({ set: 'train', index }) as const);
  samples.expect(places);
  const [first, second, third] = places.map((place) => samples.read(place).then((bytes) => `${Buffer.from(bytes)}`));
  await Promise.all([
    assert.rejects(first as Promise<string>, gone),
    assert.rejects(second as Promise<string>, { code: 'DataInvalid', message: /^\/data\/train\/1: found bytes/ }),
  ]);
  assert.equal(await third, 'train 2');
});

test('a split that is empty or has no content IDs is not requested from the coordinator', async (context) => {
  const { open, sets } = await aHost(context, { here: ['train'] });
  Object.assign(sets, { validation: { ...sets.validation, ids: [] }, test: { ...sets.test, contents: undefined } });
  assert.equal((await open()).areLocal, true);
});
