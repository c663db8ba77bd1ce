import assert from 'node:assert/strict';
import { readdir, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestOf } from './digest.ts';
import { DigestCache } from './digest-cache.ts';
import { cachedDigestOf, digestOfFile, rememberDigestOf } from './digest-of-file.ts';

test('a small file is hashed in full each time, without writing to the digest cache', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const [file, bytes] = [path.join(cacheDirectory, 'file'), Buffer.alloc(600_000, 'seven b')];
  await writeFile(file, bytes);
  assert.deepEqual(await digestOfFile(file), { found: digestOf(bytes), bytes: 600_000 });
  for (const findings of [null, new DigestCache({ cacheDirectory, name: 'a' })]) {
    assert.equal(await cachedDigestOf(file, findings), digestOf(bytes));
  }
  assert.deepEqual(await readdir(cacheDirectory), ['file']);
});

test('hashing a large file returns its cached digest without reading the file again', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const file = path.join(cacheDirectory, 'file');
  await writeFile(file, '');
  await truncate(file, 2 ** 22 + 1);
  // A file stamp is valid only after the file has been unchanged for a while.
  const later = Date.now() + 60_000;
  context.mock.method(Date, 'now', () => later);
  const findings = () => new DigestCache({ cacheDirectory, name: 'a' });
  await rememberDigestOf(file, digestOf('told'), findings());
  assert.equal(await cachedDigestOf(file, findings()), digestOf('told'));
});
