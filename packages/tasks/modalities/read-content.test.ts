import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { lengthOf, withReader } from './read-content.ts';

test("a sample's bytes are read identically from memory, from its own file and from part of a larger file", async (context) => {
  const folder = await folderWith(context, { own: 'sample', larger: '<<<sample>>>>' });
  const piece = { file: path.join(folder, 'larger'), offset: 3, bytes: 6 };
  for (const content of [Buffer.from('<<<sample>>>>').subarray(3, 9), path.join(folder, 'own'), piece]) {
    const parts = await withReader(content, (read) => Promise.all([read(1, 3), read(4, 5), read(7, 2)]));
    assert.deepEqual([await lengthOf(content), ...parts.map(String)], [6, 'amp', 'le', '']);
  }
});

test('withReader closes the file when its callback finishes', async (context) => {
  const folder = await folderWith(context, { own: 'sample' });
  const kept = await withReader(path.join(folder, 'own'), async (read) => read);
  await assert.rejects(kept(0, 1), { code: 'EBADF' });
});
