import assert from 'node:assert/strict';
import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { orFullDisk } from './run-job.ts';

test('a failure on a nearly full disk is reported as StorageFailed instead of the original error', async (context) => {
  const folder = await temporaryFolder(context);
  const silence = new Error('no answer');
  const failing = (place: string) => orFullDisk(place, () => Promise.reject(silence));
  await assert.rejects(failing(path.join(folder, 'missing')), silence);
  let bavail = 17;
  const asking = context.mock.method(files, 'statfs', async () => ({ bavail, bsize: 4096 }));
  syncBuiltinESMExports();
  context.after(() => {
    asking.mock.restore();
    syncBuiltinESMExports();
  });
  await assert.rejects(failing(folder), silence);
  bavail = 16;
  await assert.rejects(failing(folder), { code: 'StorageFailed', message: /storing the job's state/ });
  assert.equal(await orFullDisk(folder, async () => 'done'), 'done');
});
