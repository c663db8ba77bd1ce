import assert from 'node:assert/strict';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { resultFiles } from '../result-files.ts';
import { openToken, readToken } from './job-token.ts';

it('the job token is created once per output folder, readable only by its owner', async (context) => {
  const folder = await temporaryFolder(context);
  const [one, other] = ['one', 'other'].map((name) => path.join(folder, name)) as [string, string];
  assert.equal(await readToken(one), null);
  const token = await openToken(one);
  assert.match(token, /^[\w-]{43}$/);
  assert.equal((await stat(resultFiles(one).token)).mode & 0o777, 0o600);
  assert.deepEqual([await openToken(one), await readToken(one)], [token, token]);
  assert.notEqual(await openToken(other), token);
});

it('an explicitly given job token replaces the stored token', async (context) => {
  const folder = await temporaryFolder(context);
  await openToken(folder);
  assert.deepEqual([await openToken(folder, 'given'), await readToken(folder)], ['given', 'given']);
  const other = path.join(folder, 'other');
  await mkdir(resultFiles(other).token, { recursive: true });
  await assert.rejects(readToken(other), { code: 'StorageFailed' });
});

it('reading the job token returns null if the token file is blank or the folder path is invalid', async (context) => {
  const folder = await temporaryFolder(context);
  const { token: file } = resultFiles(folder);
  await openToken(folder);
  await writeFile(file, ' \n');
  assert.deepEqual([await readToken(folder), await readToken(file)], [null, null]);
});
