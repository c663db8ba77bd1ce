import assert from 'node:assert/strict';
import { fstatSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { openFiles } from './open-files.ts';

test('the 64 files that were used last stay open, until all are closed', async (context) => {
  const folder = await temporaryFolder(context);
  const files = openFiles();
  const sizeOf = (number: number): number => fstatSync(files.open(path.join(folder, `${number}`))).size;
  // A file that is removed can be read only as long as it stays open.
  const useAndRemove = (number: number): void => {
    writeFileSync(path.join(folder, `${number}`), 'x'.repeat(number));
    assert.equal(sizeOf(number), number);
    rmSync(path.join(folder, `${number}`));
  };
  for (let number = 0; number < 64; number++) useAndRemove(number);
  assert.equal(sizeOf(0), 0);
  useAndRemove(64);
  assert.deepEqual([0, 2, 64].map(sizeOf), [0, 2, 64]);
  assert.throws(() => sizeOf(1), { code: 'ENOENT' });
  const last = files.open(path.join(folder, '64'));
  files.close();
  assert.throws(() => fstatSync(last), { code: 'EBADF' });
  assert.throws(() => sizeOf(0), { code: 'ENOENT' });
});
