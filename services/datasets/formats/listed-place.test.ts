import assert from 'node:assert/strict';
import { symlink } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { isOfSystem, ListedPlace, listingBelow } from './listed-place.ts';

async function namesIn(place: ListedPlace): Promise<string[][]> {
  const { files, folders } = await place.listing();
  return [[...files], [...folders]];
}

test('the folder above a file lists its files and its folders, each in the order of their bytes', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'b/c/1': '', 'b/Z': '', 'a\uFFFD': '', 'list.csv': '' });
  const { isFile, above } = await ListedPlace.at(path.join(folder, 'list.csv'), 'data');
  assert.deepEqual([isFile, above.isFile, above.field, above.location], [true, false, 'data', folder]);
  assert.deepEqual(await namesIn(above), [
    ['a\uFFFD', 'b/Z', 'b/c/1', 'list.csv'],
    ['b', 'b/c'],
  ]);
});

test('braces name all that a folder has, and every file that they name is there', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { a: '', b: '', c: '' });
  assert.deepEqual(await namesIn(await ListedPlace.at(path.join(folder, '{c,a}'), 'data')), [['a', 'c'], []]);
  await assert.rejects(ListedPlace.at(path.join(folder, '{e,a,d}'), 'data'), {
    code: 'SourceNotFound',
    message: /: 2 of 3 files are not there, such as d$/,
  });
});

test('a link that leads nowhere is a file for those who tell of each by itself', async (context) => {
  const folder = await temporaryFolder(context);
  await symlink('gone', path.join(folder, 'lost'));
  assert.deepEqual(await namesIn(new ListedPlace(folder, { field: 'data', isFile: false, keepsLost: true })), [
    ['lost'],
    [],
  ]);
});

test('folders of file servers, archives and desktops are no data', () => {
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
  assert.deepEqual([...made, '#1', 'a.b'].filter(isOfSystem), made);
});

test('what lies below a folder is not what lies below others that are called like it', () => {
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
