import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import files, { type FileHandle, open, readdir, readFile, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { makeFolder, writeAtomicWith, writeFileAtomic, writeJsonAtomic } from './write-file.ts';

test('an atomic write replaces an existing file and creates missing parent folders', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'a', 'b.json');
  await writeFileAtomic(file, 'old', 'writing');
  await writeJsonAtomic(file, { one: [1] }, 'writing');
  assert.equal(await readFile(file, 'utf8'), '{\n  "one": [\n    1\n  ]\n}\n');
  assert.deepEqual(await readdir(path.dirname(file)), ['b.json']);
});

test('a failed atomic write leaves the old file and no temporary file', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'a');
  await writeFile(file, 'old');
  const failing = writeAtomicWith(file, 'writing the report', async (temporary) => {
    assert.match(path.basename(temporary), /^a\..+\.part$/);
    await writeFile(temporary, 'half');
    throw new Error('cut off');
  });
  await assert.rejects(failing, { code: 'StorageFailed', message: /writing the report failed at .*: cut off/ });
  assert.deepEqual([await readdir(folder), await readFile(file, 'utf8')], [['a'], 'old']);
});

test('an atomic write syncs the file before the rename, and the folder after it', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'a');
  const anyHandle = await open(folder);
  await anyHandle.close();
  const synced: { handle: FileHandle; what: string; isNamed: boolean }[] = [];
  context.mock.method(Object.getPrototypeOf(anyHandle), 'sync', async function (this: FileHandle) {
    synced.push({ handle: this, what: (await this.stat()).isFile() ? 'file' : 'folder', isNamed: existsSync(file) });
  });
  await writeFileAtomic(file, 'new', 'writing');
  const closed = -1;
  assert.deepEqual(
    synced.map(({ what, isNamed, handle }) => [what, isNamed, handle.fd]),
    [
      ['file', false, closed],
      ['folder', true, closed],
    ],
  );
});

test('two concurrent atomic writes leave the complete content of one writer', async (context) => {
  const file = path.join(await temporaryFolder(context), 'a');
  await Promise.all(['first', 'second'].map((text) => writeFileAtomic(file, text, 'writing')));
  assert.match(await readFile(file, 'utf8'), /^(first|second)$/);
});

test('creating a nested folder on a read-only file system fails with EROFS instead of ENOENT', async (context) => {
  const folder = await temporaryFolder(context);
  const mkdir = context.mock.method(files, 'mkdir', async (made: string, options?: object) => {
    throw Object.assign(new Error(made), { code: options ? 'ENOENT' : 'EROFS' });
  });
  syncBuiltinESMExports();
  context.after(() => {
    mkdir.mock.restore();
    syncBuiltinESMExports();
  });
  await assert.rejects(makeFolder(path.join(folder, 'a', 'b', 'c')), {
    code: 'EROFS',
    message: path.join(folder, 'a'),
  });
});
