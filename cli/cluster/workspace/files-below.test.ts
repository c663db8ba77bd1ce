import assert from 'node:assert/strict';
import { symlink } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { filesBelow } from './files-below.ts';

test('the recursive file listing skips symlinks and, by default, hidden files', async (context) => {
  const folder = await folderWith(context, { '.a/b': '', 'c/.d': '', 'c/e': '' });
  for (const [name, target] of Object.entries({ folder: 'c', file: 'c/e' }))
    await symlink(target, path.join(folder, name));
  assert.deepEqual(await filesBelow(folder), ['c/e']);
  assert.deepEqual((await filesBelow(folder, { withHidden: true })).sort(), ['.a/b', 'c/.d', 'c/e']);
});
