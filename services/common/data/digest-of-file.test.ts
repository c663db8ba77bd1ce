import assert from 'node:assert/strict';
import { readdir, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestOf } from './digest.ts';
import { digestOfFile, keepDigestOf, knownDigestOf } from './digest-of-file.ts';
import { KeptFindings } from './kept-findings.ts';

test('a file of several pieces has the digest and the length of all, and nothing is kept of a small one', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const [file, bytes] = [path.join(cacheDirectory, 'file'), Buffer.alloc(600_000, 'seven b')];
  await writeFile(file, bytes);
  assert.deepEqual(await digestOfFile(file), { found: digestOf(bytes), bytes: 600_000 });
  for (const findings of [null, new KeptFindings({ cacheDirectory, name: 'a' })]) {
    assert.equal(await knownDigestOf(file, findings), digestOf(bytes));
  }
  assert.deepEqual(await readdir(cacheDirectory), ['file']);
});

test('a large file whose digest was kept under its name is not read for it', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const file = path.join(cacheDirectory, 'file');
  await writeFile(file, '');
  await truncate(file, 2 ** 22 + 1);
  // A look counts only once the file has been left alone for a while.
  const later = Date.now() + 60_000;
  context.mock.method(Date, 'now', () => later);
  const findings = () => new KeptFindings({ cacheDirectory, name: 'a' });
  await keepDigestOf(file, digestOf('told'), findings());
  assert.equal(await knownDigestOf(file, findings()), digestOf('told'));
});
