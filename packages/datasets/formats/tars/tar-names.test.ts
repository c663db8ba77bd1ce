import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { isCompressedTar, namesTars } from './tar-names.ts';

test('compressed tars are identified by their extensions', () => {
  const packed = 'tar.gz TAR.BZ2 tar.xz tar.zst tar.lz tar.lz4 tar.Z tgz tbz tbz2 txz tzst'.split(' ');
  const found = [...packed, 'tar', 'gz', 'tgz.txt'].filter((ending) => isCompressedTar(`a.${ending}`));
  assert.deepEqual(found, packed);
});

test('a path is recognized as tar shards if it is an existing .tar file or a pattern such as {0..1}.tar', async (context) => {
  const root = await folderWith(context, { 'a.TAR': '', 'a.tar.txt': '' });
  const names = ['a.TAR', '{0..1}.tar', 'gone.tar', 'a.tar.txt', '{0..1}.csv'];
  assert.deepEqual(
    names.filter((name) => namesTars(`${root}/${name}`)),
    ['a.TAR', '{0..1}.tar'],
  );
});
