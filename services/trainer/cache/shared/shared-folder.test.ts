import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { early } from '../testing/two-boundaries.ts';
import { sharedFile } from './shared-file.ts';
import { sharedFolder } from './shared-folder.ts';

const file = sharedFile(early, [{ sample: '0'.repeat(32), row: new Uint8Array(early.rowBytes) }]);

test('a file that cannot get its name leaves nothing behind', async (context) => {
  const root = await temporaryFolder(context);
  await mkdir(path.join(root, early.key, file.name), { recursive: true });
  await assert.rejects(sharedFolder(root, () => new Date()).write(early, file), { code: 'EISDIR' });
  assert.deepEqual(new Set(await readdir(path.join(root, early.key))), new Set([file.name, 'level.json']));
});

test('a file that would fill the volume is refused', async (context) => {
  const root = await temporaryFolder(context);
  const huge = { ...file, bytes: { length: 2 ** 70 } as typeof file.bytes };
  await assert.rejects(sharedFolder(root, () => new Date()).write(early, huge), {
    message: `less than 5 % of the volume of ${path.join(root, early.key)} would stay free`,
  });
});
