import assert from 'node:assert/strict';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestOf } from './digest.ts';
import { digestOfFile, knownDigestOf } from './digest-of-file.ts';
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
