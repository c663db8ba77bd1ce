import assert from 'node:assert/strict';
import { readdir, symlink, utimes } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { cutFolder } from '@thaw/datasets/chunking/chunk-cache.ts';
import { writtenFolder } from '@thaw/datasets/extracted-samples.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { ownedEntries, readCache, toRemove } from './cache-contents.ts';

it('cached text files become removable only a day after their last use', async (context) => {
  const folder = await temporaryFolder(context);
  const names = [`${cutFolder}/a`, `${writtenFolder}/b`];
  await writeFiles(folder, Object.fromEntries(names.map((name) => [name, 'text'])));
  for (const name of names) await utimes(path.join(folder, name), 0, 0);
  const removable = async (hours: number) =>
    (await readCache(folder, hours * 3_600_000)).entries.map((one) => one.isRemovable);
  assert.deepEqual(
    [await removable(24), await removable(24.1)],
    [
      [false, false],
      [true, true],
    ],
  );
});

it('cache cleanup ignores upload-in-progress markers and folders that Thaw did not create', async (context) => {
  const folder = await folderWith(context, { 'uploads/a.begun': '', 'uploads/b': 'abc', 'theirs/c': '' });
  assert.deepEqual(
    ownedEntries(await readCache(folder, 0)).map(({ kind, name, bytes }) => [kind, name, bytes]),
    [['uploads', 'b', 3]],
  );
});

/** A cache folder with files that were last used at these seconds, each as many bytes long. */
async function aCache(context: TestContext, files: Readonly<Record<string, number>>): Promise<string> {
  const folder = await temporaryFolder(context);
  for (const [name, second] of Object.entries(files)) {
    await writeFiles(folder, { [name]: 'x'.repeat(second) });
    await utimes(path.join(folder, name), second, second);
  }
  return folder;
}

it('a partially written blob becomes removable from the cache only after an hour', async (context) => {
  const files = { 'blobs/sha256-a': 1, 'blobs/sha256-a.lock': 4, 'blobs/sha256-b': 3, 'blobs/sha256-c.part': 2 };
  const folder = await aCache(context, files);
  assert.deepEqual((await readCache(folder, 3_602_000)).entries, [
    { kind: 'blob', name: 'sha256:b', bytes: 3, usedAt: 3000, isRemovable: true },
    { kind: 'blob', name: 'sha256-c.part (unfinished)', bytes: 2, usedAt: 2000, isRemovable: false },
    { kind: 'blob', name: 'sha256:a', bytes: 1, usedAt: 1000, isRemovable: true },
  ]);
  assert.ok((await readCache(folder, 3_602_001)).entries.every(({ isRemovable }) => isRemovable));
});

it('the cache size of an installed engine is the total size of its files', async (context) => {
  const folder = await aCache(context, { 'engine/a/lib/1': 1, 'engine/a/2': 2, 'engine/b': 9, 'notes.txt': 7 });
  await utimes(path.join(folder, 'engine/a'), 5, 5);
  await symlink('nowhere', path.join(folder, 'engine/0'));
  assert.deepEqual((await readCache(folder, 0)).entries, [
    { kind: 'engine', name: 'b', bytes: 9, usedAt: 9000, isRemovable: false },
    { kind: 'engine', name: 'a', bytes: 3, usedAt: 5000, isRemovable: false },
    { kind: 'engine', name: '0', bytes: 0, usedAt: 0, isRemovable: false },
  ]);
});

it('the cache listing marks corrupt stage results and features as removable', async (context) => {
  const key = 'a'.repeat(64);
  const folder = await aCache(context, { [`stages/results/sha256-${key}.json`]: 1, [`features/v1/${key}/1.pack`]: 2 });
  const { entries } = await readCache(folder, 0);
  assert.deepEqual(
    entries.map((entry) => ({ ...entry, name: entry.name.replace(/\(.*JSON\)$/, '(JSON)') })),
    [
      { kind: 'stage', name: `sha256:${key} (JSON)`, bytes: 1, usedAt: 1000, isRemovable: true },
      { kind: 'features', name: 'unreadable (aaaaaaaaaaaa)', bytes: 2, usedAt: 0, isRemovable: true },
    ],
  );
});

it('age-based cache eviction removes the by-products of runs, but not installed tools or downloads', async (context) => {
  const left = ['compiled', 'cut', 'digests', 'lengths', 'lookalikes', 'proofs', 'tars', 'written'];
  const brought = ['engine', 'examples', 'ffmpeg', 'images', 'nats-server', 'sources', 'test-python', 'uploads'];
  const folder = await aCache(context, Object.fromEntries([...left, ...brought].map((kind) => [`${kind}/a`, 1])));
  const now = 2 * 86_400_000;
  const contents = await readCache(folder, now);
  const old = toRemove(contents, { millisecondsMax: 0, bytesMax: 1000, now });
  assert.deepEqual(old.map(({ kind }) => kind).sort(), left);
  await contents.remove(ownedEntries(contents));
  assert.deepEqual((await readCache(folder, now)).entries, []);
});

it('the cache listing shows all samples downloaded from coordinators as a single entry', async (context) => {
  const folder = await aCache(context, { 'samples/v1/a': 2, 'samples/v1/b': 5, 'samples/v1/c': 3 });
  const { entries, remove } = await readCache(folder, 0);
  assert.deepEqual(entries, [
    { kind: 'samples', name: 'sent by coordinators', bytes: 10, usedAt: 5000, isRemovable: true },
  ]);
  await remove(entries);
  assert.deepEqual(await readdir(path.join(folder, 'samples/v1')), []);
});
