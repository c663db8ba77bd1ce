import assert from 'node:assert/strict';
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { readTextBytes } from '../formats/records/read-text.ts';
import { disk } from './disk.ts';

test('a walk lists 100 levels of folders, and refuses more', async (context) => {
  const root = await temporaryFolder(context);
  const walk = () => disk.walk(root, { field: 'data', keepsLost: false });
  await mkdir(path.join(root, 'd/'.repeat(100)), { recursive: true });
  assert.equal((await walk()).folders.length, 100);
  await mkdir(path.join(root, 'd/'.repeat(101)));
  await assert.rejects(walk(), { code: 'DataInvalid', message: /d\/d\/d\/… has more than 100 levels/ });
});

test('a text file that is too large to read at all is refused by its size', async (context) => {
  const file = path.join(await temporaryFolder(context), 'a.csv');
  await writeFile(file, 'path,label\n');
  await truncate(file, 5e9);
  await assert.rejects(readTextBytes(file), { code: 'DataInvalid', message: /expected at most 536/ });
});
