import assert from 'node:assert/strict';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { blobCache } from './blob-cache.ts';

test("the blob cache verifies a file's digest and deletes a file whose bytes have changed", async (context) => {
  const directory = await temporaryFolder(context);
  const cache = blobCache(directory);
  const bytes = new Uint8Array([1, 2, 3]);
  const digest = digestOf(bytes);
  assert.equal(await cache.verify(digest), false);
  await writeFile(cache.fileOf(digest), bytes);
  assert.equal(await cache.has(digest), true);
  assert.equal(await cache.verify(digest), true);
  const [file] = await readdir(directory);
  await writeFile(path.join(directory, file as string), new Uint8Array([1, 2]));
  assert.equal(await cache.verify(digest), false);
  assert.deepEqual(await readdir(directory), []);
});
