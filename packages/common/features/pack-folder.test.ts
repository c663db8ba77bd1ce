import assert from 'node:assert/strict';
import { readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { machineBudget, workspaceBudget } from './folder-budget.ts';
import { packFolder } from './pack-folder.ts';
import { storedLevels } from './stored-levels.ts';
import { aLevel, aPack, packStoreContract } from './testing/pack-store-contract.ts';

const [a, b, c] = [aLevel('a'), aLevel('b'), aLevel('c')];

async function aFolder(context: TestContext, budgetBytes: number) {
  const root = path.join(await temporaryFolder(context), 'features');
  let now = Date.now();
  const open = (bytes = budgetBytes) => packFolder(root, () => bytes, { now: () => new Date(++now) });
  return { root, open, folder: open() };
}

packStoreContract('a folder', async (context) => (await aFolder(context, 1e9)).folder);

test('concurrent writers together stay within the feature cache budget', async (context) => {
  const { root, open } = await aFolder(context, 5000);
  const writers = [open(), open(), open()];
  const refusals = await Promise.all([1, 2, 3, 4, 5, 6].map((n) => writers[n % 3]?.write(a, aPack(a, n))));
  assert.equal(refusals.filter((refusal) => refusal === null).length, 4);
  assert.ok((storedLevels(root)[0]?.bytes as number) <= 5000);
});

test('reserving feature cache space evicts only as many files as needed, least recently used first', async (context) => {
  const { folder } = await aFolder(context, 7000);
  for (const level of [a, b, c]) for (const n of [1, 2]) await folder.write(level, aPack(level, n));
  await folder.list(a);
  const packs = () => Promise.all([a, b, c].map(async (level) => (await folder.list(level)).length));
  assert.deepEqual([await folder.reserve([c.key], 1000), await packs()], [1000, [2, 1, 2]]);
  assert.ok((await folder.reserve([c.key], 1e6)) < 5000);
  assert.deepEqual(await packs(), [0, 0, 2]);
});

test('a feature cache opened with no space budget for new files leaves the existing files alone', async (context) => {
  const { folder, open } = await aFolder(context, 1e6);
  await folder.write(a, aPack(a, 1));
  assert.deepEqual([await open(0).reserve([], 1), (await folder.list(a)).length], [0, 1]);
});

test('an incomplete upload of cached features leaves no file', async (context) => {
  const { root, folder } = await aFolder(context, 1e6);
  const { name, bytes } = aPack(a, 1);
  assert.match((await folder.writePieces(a, name, [bytes.subarray(1)])) ?? '', /1055 bytes; expected 1056/);
  assert.deepEqual(readdirSync(path.join(root, a.key)), ['level.json']);
});

test('the feature cache accepts writes again after a write fails with a disk error', async (context) => {
  const { root, folder } = await aFolder(context, 1e6);
  writeFileSync(root, '');
  assert.match((await folder.write(a, aPack(a, 1))) ?? '', /ENOTDIR/);
  rmSync(root);
  assert.equal(await folder.write(a, aPack(a, 1)), null);
});

test('feature cache cleanup deletes stale temporary files but keeps recent ones', async (context) => {
  const { root, folder } = await aFolder(context, 1e6);
  const pack = aPack(a, 1);
  await folder.write(a, pack);
  const files = ['new.pack.part', 'old.pack.part', '7-0123456789abcdef.pack'].map((name) =>
    path.join(root, a.key, name),
  );
  for (const file of files) writeFileSync(file, 'x');
  for (const file of files.slice(1)) utimesSync(file, 0, 0);
  await folder.reserve([a.key], 1);
  assert.deepEqual(readdirSync(path.join(root, a.key)).sort(), [pack.name, 'level.json', 'new.pack.part']);
});

for (const [what, budget, [used, free, needed], expected] of [
  ['a local machine allows 10 GiB for small jobs', machineBudget(), [1, 500, 1], 10],
  ["a machine's budget grows for a large job", machineBudget(), [1, 500, 180], 180],
  ['a small job does not shrink the cache of a large one', machineBudget(), [180, 300, 1], 180],
  ["half of a machine's available disk space stays free", machineBudget(), [20, 80, 180], 50],
  ['a configured budget is fixed', machineBudget(2 ** 30), [20, 80, 180], 1],
  ['small jobs may fill a quarter of a workspace volume', workspaceBudget, [0, 100, 1], 25],
  ['a quarter of a workspace volume stays free', workspaceBudget, [0, 100, 180], 75],
] as const) {
  test(`for the feature cache on disk, ${what}`, () => {
    const gibibyte = 2 ** 30;
    assert.equal(
      budget({ usedBytes: used * gibibyte, freeBytes: free * gibibyte, neededBytes: needed * gibibyte }),
      expected * gibibyte,
    );
  });
}

test('an automatically sized feature cache evicts long-unused features and keeps recently used ones', async (context) => {
  const { root, folder } = await aFolder(context, 1e6);
  for (const level of [a, b]) await folder.write(level, aPack(level, 1));
  utimesSync(path.join(root, b.key, 'level.json'), 0, 0);
  assert.equal(await packFolder(root, ({ neededBytes }) => neededBytes).reserve([c.key], 5000), 5000);
  assert.deepEqual(
    storedLevels(root).map(({ key }) => key),
    [a.key],
  );
});

test('reserving feature cache space never evicts spared packs', async (context) => {
  const { root, folder } = await aFolder(context, 1e6);
  for (const n of [1, 2]) await folder.write(a, aPack(a, n));
  const { name } = aPack(a, 2);
  const sparing = packFolder(root, () => 5000, { sparedPacks: () => new Set([`${a.key}/${name}`]) });
  assert.ok((await sparing.reserve([c.key], 5000)) < 4000);
  assert.deepEqual(await folder.list(a), [name]);
});
