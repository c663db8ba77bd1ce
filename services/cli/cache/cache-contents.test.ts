import assert from 'node:assert/strict';
import { utimes } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { cutFolder } from '@thaw/datasets/cutting/kept-cuts.ts';
import { writtenFolder } from '@thaw/datasets/written-samples.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { allOfThaw, readCache } from './cache-contents.ts';

it('lets texts go only a day after their last use, because trainers may still read them', async (context) => {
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

it("counts neither the note of an upload that broke off nor a stranger's folder as Thaw's to remove", async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'uploads/a.begun': '', 'uploads/b': 'abc', 'theirs/c': '' });
  assert.deepEqual(
    allOfThaw(await readCache(folder, 0)).map(({ kind, name, bytes }) => [kind, name, bytes]),
    [['uploads', 'b', 3]],
  );
});
