import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestsOfExisting } from './local-digests.ts';

test('an upload does not checksum a remote file whose size already differs from the local file', async (context) => {
  const root = await folderWith(context, { 'a/1': 'one', 'a/2': 'other', 'a/4': 'four' });
  const offered = ['a/1', 'a/2', 'a/3', 'a', 'a/4'].map((file, i) => ({
    path: file,
    bytes: i === 4 ? 4 : 3,
    sha256: '',
  }));
  const localPath = { root, source: path.join(root, 'a'), cacheDirectory: path.join(root, 'cache') };
  const digest = (text: string): string => createHash('sha256').update(text).digest('hex');
  assert.deepEqual(await digestsOfExisting(offered, localPath), [digest('one'), null, null, null, digest('four')]);
});
