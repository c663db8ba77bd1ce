import assert from 'node:assert/strict';
import { symlink } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith, temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { isSystemEntry } from '../storage/storage.ts';
import { DataPath, listingBelow } from './data-path.ts';

async function namesIn(dataPath: DataPath): Promise<string[][]> {
  const { files, folders } = await dataPath.listing();
  return [[...files], [...folders]];
}

test('a folder listing includes the files in subfolders and is sorted in byte order', async (context) => {
  const folder = await folderWith(context, { 'b/c/1': '', 'b/Z': '', 'a\uFFFD': '', 'list.csv': '' });
  const { isFile, above } = await DataPath.at(path.join(folder, 'list.csv'), 'data');
  assert.deepEqual([isFile, above.isFile, above.field, above.location], [true, false, 'data', folder]);
  assert.deepEqual(await namesIn(above), [
    ['a\uFFFD', 'b/Z', 'b/c/1', 'list.csv'],
    ['b', 'b/c'],
  ]);
});

test('a brace pattern such as {a,c} lists exactly the named files, which must all exist', async (context) => {
  const folder = await folderWith(context, { a: '', b: '', c: '' });
  assert.deepEqual(await namesIn(await DataPath.at(path.join(folder, '{c,a}'), 'data')), [['a', 'c'], []]);
  await assert.rejects(DataPath.at(path.join(folder, '{e,a,d}'), 'data'), {
    code: 'SourceNotFound',
    message: /: 2 of 3 files are missing.* d$/,
  });
});

test('a folder listing can optionally include broken symlinks', async (context) => {
  const folder = await temporaryFolder(context);
  await symlink('gone', path.join(folder, 'lost'));
  assert.deepEqual(await namesIn(new DataPath(folder, { field: 'data', isFile: false, keepsLost: true })), [
    ['lost'],
    [],
  ]);
});

test('system folders such as .git, __MACOSX and lost+found are recognized as non-data', () => {
  const made = [
    '.git',
    '@eaDir',
    '#recycle',
    '#snapshot',
    '__MACOSX',
    '$RECYCLE.BIN',
    'System Volume Information',
    'lost+found',
  ];
  assert.deepEqual([...made, '#1', 'a.b'].filter(isSystemEntry), made);
});

test('listing the subfolder train/ does not include files from the sibling folder training/', () => {
  const paths = ['old/train/a', 'train/b', 'train/c/d', 'training/e'];
  const { files, folders } = listingBelow({ files: paths, folders: ['train', ...paths] }, 'train');
  assert.deepEqual(
    [[...files], folders],
    [
      ['b', 'c/d'],
      ['b', 'c/d'],
    ],
  );
});
