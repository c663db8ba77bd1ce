import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { mockMachine } from '@thaw/cli/processes/testing/mock-machine.ts';
import { folderWriter } from '@thaw/datasets/formats/folders/class-folder.ts';
import { csvWriter } from '@thaw/datasets/formats/tables/write-table.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { destinationPath, requireNew } from './destination.ts';

test('for CSV labels, "--to todo" resolves to todo.csv, and "--to todo/" to todo/labels.csv', () => {
  assert.deepEqual(
    ['todo', 'todo.CSV', 'todo/', 'a.csv.old'].map((to) => destinationPath(to, csvWriter)),
    ['todo.csv', 'todo.CSV', 'todo/labels.csv', 'a.csv.old.csv'],
  );
  assert.equal(destinationPath('todo/', folderWriter), 'todo/');
});

test('thaw label --to accepts an existing empty folder when writing class folders, but not when writing CSV', async (context) => {
  const place = path.join(await temporaryFolder(context), 'todo');
  await mkdir(place);
  await requireNew(place, 'todo', folderWriter);
  await assert.rejects(requireNew(place, 'todo', csvWriter), {
    code: 'OutputConflict',
    message: /^--to todo: .*new file/,
  });
});

test('a label destination in a read-only folder is rejected', async (context) => {
  const readOnly = await temporaryFolder(context);
  mockMachine(context, { readOnly });
  await assert.rejects(requireNew(path.join(readOnly, 'todo'), 'todo', folderWriter), { code: 'StorageFailed' });
});

test('missing parent folders of the label destination are created', async (context) => {
  const folder = await temporaryFolder(context);
  await requireNew(path.join(folder, 'a/b/todo'), 'todo', folderWriter);
  assert.deepEqual(await readdir(path.join(folder, 'a/b')), []);
  await writeFiles(folder, { todo: '' });
  await assert.rejects(requireNew(path.join(folder, 'todo'), 'todo', folderWriter), { code: 'OutputConflict' });
});
