import assert from 'node:assert/strict';
import { statfsSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { noFeatureCounts } from './feature-counts.ts';
import type { Level, SampleRef } from './level.ts';
import { diskDefault, openFeatureStore, type StoreOptions } from './open-store.ts';

const level: Level = { key: 'a'.repeat(64), name: 'level a', rowBytes: 8 };
const ref: SampleRef = { set: 'train', index: 0, view: 0 };
const train = { ids: ['a'], paths: ['a'], labels: [0], byteLengths: [1], contents: ['0'.repeat(32)] };

interface Opening extends Partial<Omit<StoreOptions, 'context'>> {
  readonly cache?: object;
  readonly sharedFolder?: string;
  readonly seed?: number;
}

/** Opens a store in a new cache folder, for a job with augmentation. */
async function opened(test: TestContext, { cache, sharedFolder, seed = 1, ...options }: Opening) {
  const warnings: string[] = [];
  const log = { info() {}, warn: (_: object, text: string) => warnings.push(text) } as unknown as StoreOptions['log'];
  const job = { trainers: { cache }, data: { augment: [{ kind: 'flip' }] }, train: { seed } };
  const context = { job, manifest: { sets: { train } }, sharedFolder } as unknown as StoreOptions['context'];
  const usual = { memoryBytes: 1e6, diskBytes: 1e6, cacheDirectory: path.join(await temporaryFolder(test), 'cache') };
  const store = openFeatureStore({ ...usual, ...options, context, log, counts: noFeatureCounts() });
  store.retain([level]);
  test.after(() => store.retain([]));
  return { store, warnings };
}

/** Writes one row to a new store, and returns the tiers that accepted it. */
async function placesOf(test: TestContext, opening: Opening) {
  const { store, warnings } = await opened(test, opening);
  store.reserveLevels([{ level, refs: [ref] }]);
  store.write(level, [[ref, new Uint8Array(level.rowBytes)]]);
  store.disk?.timed?.(level, 1);
  await store.shared?.publish();
  const has = { memory: store.inMemory(level, ref), disk: store.disk?.has(level, ref), shared: store.shared?.has(level, ref) }; // biome-ignore format: one object
  return { places: Object.entries(has).flatMap(([place, isThere]) => (isThere ? [place] : [])), warnings };
}

const budgets: readonly [what: string, opening: Opening, places: string[]][] = [
  ['room on the machine', {}, ['memory', 'disk']],
  ['a job that grants no memory', { cache: { memoryBytes: 0 } }, ['disk']],
  ['a job that grants no disk', { cache: { diskBytes: 0 } }, ['memory']],
  ['a disk that samples take', { otherBytes: 1e6 }, ['memory']],
];

for (const [what, opening, tiers] of budgets) {
  test(`with ${what} rows are stored in: ${tiers.join(', ')}`, async (context) => {
    assert.deepEqual(await placesOf(context, opening), { places: tiers, warnings: [] });
  });
}

test('rows that are shared on the disk of the cache are not written to it twice', async (context) => {
  const [sharedFolder, cacheDirectory] = [await temporaryFolder(context), await temporaryFolder(context)];
  const unasked = (): never => assert.fail('a folder is no bucket');
  const bucket = { list: unasked, read: unasked, write: unasked };
  const found = await placesOf(context, { sharedFolder, cacheDirectory, bucket });
  assert.deepEqual(found, { places: ['memory', 'shared'], warnings: [] });
});

test('rows shared in a bucket are cached on disk too', async (context) => {
  const written: string[] = [];
  const bucket = { list: async () => [], read: async () => [], write: async (key: string) => void written.push(key) };
  const { places: tiers } = await placesOf(context, { sharedFolder: 's3://bucket/features', bucket });
  assert.deepEqual([tiers, written], [['memory', 'disk', 'shared'], [level.key]]);
});

test('a missing shared folder is logged, and the job continues', async (context) => {
  const sharedFolder = path.join(await temporaryFolder(context), 'gone');
  const { places: tiers, warnings } = await placesOf(context, { sharedFolder });
  assert.deepEqual([tiers, warnings.length], [['memory', 'disk'], 1]);
  assert.ok(warnings[0]?.includes(`not shared: ${sharedFolder} `));
});

test('a process without bucket access shares nothing', async (context) => {
  const { places: tiers, warnings } = await placesOf(context, { sharedFolder: 's3://bucket/features' });
  assert.deepEqual([tiers, warnings.length], [['memory', 'disk'], 1]);
});

test('augmented samples on disk are found by a job with the same seed, and trusted by the same writer', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  await placesOf(context, { cacheDirectory, seed: 7, writer: 'this' });
  for (const [seed, writer, expected] of [
    [7, 'this', { has: true, hasUnverified: false }],
    [7, 'other', { has: false, hasUnverified: true }],
    [8, 'this', { has: false, hasUnverified: false }],
  ] as const) {
    const { disk } = (await opened(context, { cacheDirectory, seed, writer })).store;
    assert.deepEqual({ has: disk?.has(level, ref), hasUnverified: disk?.hasUnverified(level, ref) }, expected);
  }
});

test('trainers with one cache folder see the claims of each other, unless they use no disk', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const open = async (diskBytes: number) => (await opened(context, { cacheDirectory, diskBytes })).store;
  (await open(1e6)).claims?.claim(level, [ref], 600);
  assert.equal((await open(1e6)).claims?.ofOthers(level)(ref), true);
  const { folders, claims } = await open(0);
  assert.deepEqual([folders, claims], [[], null]);
});

test('the cache takes a quarter of what is free, 10 GiB at most, and nothing where it has no folder', async (context) => {
  const folder = await temporaryFolder(context);
  const warnings: string[] = [];
  const log = { warn: (_: object, text: string) => warnings.push(text) } as unknown as StoreOptions['log'];
  const { bavail, bsize } = statfsSync(folder);
  const share = diskDefault(path.join(folder, 'new'), log) / Math.min(10 * 2 ** 30, (bavail * bsize) / 4);
  // Others write to this disk meanwhile.
  assert.ok(share > 0.7 && share < 1.4, `${share}`);
  await writeFiles(folder, { file: '' });
  assert.equal(diskDefault(path.join(folder, 'file', 'below'), log), 0);
  assert.match(warnings.join(), /disabled: ENOTDIR/);
});
