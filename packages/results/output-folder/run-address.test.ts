import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { resultFiles } from '../result-files.ts';
import { readRunAddress, removeRunAddress, writeRunAddress } from './run-address.ts';

const where = { address: '127.0.0.1:4711', pid: 7, uid: '01TEST' };

it('the coordinator address file can be removed only by the process that wrote it', async (context) => {
  const out = path.join(await temporaryFolder(context), 'out');
  assert.equal(await readRunAddress(out), null);
  await writeRunAddress(out, where);
  assert.deepEqual(await readRunAddress(out), { version: 1, ...where });
  await removeRunAddress(out, 8);
  assert.deepEqual(await readRunAddress(out), { version: 1, ...where }, 'it is not the address of process 8');
  await removeRunAddress(out, 7);
  assert.equal(await readRunAddress(out), null);
});

it('a coordinator address file with an unknown format version is rejected', async (context) => {
  const out = await temporaryFolder(context);
  const file = resultFiles(out).coordinator;
  await mkdir(path.dirname(file));
  await writeFile(file, JSON.stringify({ version: 2, ...where }));
  await assert.rejects(readRunAddress(out), { code: 'VersionUnknown', message: /version 2;.*version 1/ });
});
