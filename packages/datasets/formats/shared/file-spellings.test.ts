import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { FileSpellings } from './file-spellings.ts';

test('a listed file name is matched case-insensitively, unless several files match', async (context) => {
  const folder = await folderWith(context, { 'Set/A.png': '', 'Set/b.png': '', 'Set/B.png': '' });
  const disk = new FileSpellings();
  const find = (name: string) => disk.find(path.join(folder, name));
  const at = (name: string) => path.join(folder, name);
  assert.deepEqual([find('Set/A.png'), find('set/a.PNG')], [at('Set/A.png'), at('Set/A.png')]);
  assert.deepEqual([find('Set/B.png'), find('Set/b.png'), find('Set/b.PNG')], [at('Set/B.png'), at('Set/b.png'), null]);
  assert.deepEqual([find('Set/c.png'), find('other/a.png')], [null, null]);
  await writeFiles(folder, { 'Set/d.JPG': '' });
  assert.equal(new FileSpellings(new Set(['.jpg'])).find(at('Set/D')), at('Set/d.JPG'));
});
