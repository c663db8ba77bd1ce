import assert from 'node:assert/strict';
import { readdir, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { contentDigits, type DataManifest, type SampleColumns, type SetName } from '@thaw/common/data/manifest.ts';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import type { FetchSample } from '../link/sample-fetcher.ts';
import { downloadedTexts, openedDownloads } from '../testing/opened-downloads.ts';
import { sampleCacheFolder } from './sample-cache.ts';
import { scratchFolder } from './sample-downloads.ts';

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
}

const positions = names.map((_, index) => ({ set: 'train', index }) as const);
const all = names.map((name) => textOf('train', name));

/** A host that has only the listed splits. `instead` holds the texts that the coordinator sends next. */
async function aHost(context: TestContext, { here = ['test'], disk = 1e6, isRead = true }: Circumstances = {}) {
  const folder = await temporaryFolder(context);
  for (const set of here) for (const name of names) await writeFiles(folder, { [`${set}/${name}`]: textOf(set, name) });
  const [train, validation, ofTest] = (['train', 'validation', 'test'] as const).map((set) => columnsOf(set, isRead));
  const sets = { train, validation, test: ofTest } as DataManifest['sets'];
  const manifest: DataManifest = { classes: ['a'], sets, digest: 'sha256:data' };
  const [asked, instead]: [number[], string[]] = [[], []];
  const fetch: FetchSample = async ({ set, row, write }) => {
    asked.push(row);
    await write(Buffer.from(instead.shift() ?? textOf(set, String(row))));
  };
  const open = () => openedDownloads({ manifest, folder, fetch, diskBytes: disk, scratchBytes: 1 });
  return { folder, sets, asked, instead, open, readAll: async () => downloadedTexts(await open(), positions) };
}

test('a trainer with local data downloads nothing and reserves no disk space for samples', async (context) => {
  const { requestDownloads, cacheBytes } = await (
    await aHost(context, { here: ['train', 'validation', 'test'] })
  ).open();
  assert.deepEqual([requestDownloads, cacheBytes], [undefined, 0]);
});

test('trainers on one host download each sample only once, and only if it is not available locally', async (context) => {
  const { asked, open } = await aHost(context);
  for (let trainer = 0; trainer < 3; trainer++)
    assert.deepEqual(await downloadedTexts(await open(), [{ set: 'test', index: 0 }, ...positions]), [null, ...all]);
  assert.deepEqual(asked, [0, 1, 2]);
});

for (const isRead of [true, false]) {
  test(`a downloaded sample that is corrupted on disk is downloaded again (checksum known: ${isRead})`, async (context) => {
    const { asked, readAll, folder } = await aHost(context, { isRead });
    await readAll();
    const cached = path.join(folder, sampleCacheFolder);
    await writeFile(path.join(cached, (await readdir(cached))[0] as string), 'train X');
    assert.deepEqual([await readAll(), await readAll(), asked.length], [all, all, 4]);
  });
}

test('a download with the wrong checksum is retried, and fails if the mismatch persists', async (context) => {
  const { instead, readAll } = await aHost(context);
  instead.push('changed', 'changed', 'corrupted');
  const [first, ...others] = await readAll();
  assert.match(`${first}`, /^DataInvalid: \/data\/train\/0: found bytes/);
  assert.deepEqual(others, all.slice(1));
});

test('a sample without a checksum is rejected if a later download differs from the first', async (context) => {
  const { open, instead } = await aHost(context, { isRead: false, disk: 0 });
  const opened = await open();
  assert.deepEqual(await downloadedTexts(opened, positions), all);
  instead.push('TRAIN 0');
  assert.match(`${await downloadedTexts(opened, positions)}`, /^DataInvalid: .*,train 1,train 2$/);
});

test('downloaded samples are cached on disk only if they all fit in a quarter of the disk budget', async (context) => {
  for (const [disk, expected] of [
    [24 * 4096, 6 * 4096],
    [24 * 4096 - 1, 0],
  ] as const)
    assert.equal((await (await aHost(context, { disk })).open()).cacheBytes, expected);
});

test('a trainer deletes its own scratch folder and those of dead trainers on its host', async (context) => {
  const { folder, open } = await aHost(context);
  const scratch = path.join(folder, scratchFolder);
  const [dead, ...others] = [`${2 ** 30}@${hostname()}`, `${2 ** 30}@elsewhere`, `${process.ppid}@${hostname()}`];
  for (const name of [dead, ...others]) await writeFiles(scratch, { [`${name}/0`]: 'video' });
  const opened = await open();
  await downloadedTexts(opened, positions);
  assert.equal((await readdir(path.join(scratch, `${process.pid}@${hostname()}`))).length, 1);
  await opened.close();
  assert.deepEqual((await readdir(scratch)).sort(), others.sort());
});

test('a trainer starts no downloads for a missing split that is empty or has no content hashes', async (context) => {
  const { open, sets } = await aHost(context, { here: ['train'] });
  Object.assign(sets, { validation: { ...sets.validation, ids: [] }, test: { ...sets.test, contents: undefined } });
  assert.equal((await open()).requestDownloads, undefined);
});
