import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { settledLook } from './file-look.ts';

test('a file keeps its look until it is changed, and has none while the clock is behind its last change', async (context) => {
  const handle = await open(path.join(await temporaryFolder(context), 'a'), 'w');
  context.after(() => handle.close());
  const { ctimeMs } = await handle.stat();
  const clock = context.mock.method(Date, 'now', () => ctimeMs - 1000);
  assert.equal(settledLook(handle.fd), null);
  clock.mock.mockImplementation(() => Number.MAX_SAFE_INTEGER);
  const look = settledLook(handle.fd);
  assert.ok(look !== null && settledLook(handle.fd) === look);
  await handle.write('more');
  assert.ok(![look, null].includes(settledLook(handle.fd)));
});
