import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { appendFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { readDigestCache, writeDigestCache } from './digest-index.ts';
import { digestBytes, readFiles, stampFields, stampLength } from './file-stamps.ts';

test('file hashing returns the size, timestamps and digest, even for a file larger than the read buffer', async (context) => {
  const folder = await temporaryFolder(context);
  const contents = ['', 'abc', 'x'.repeat(1024 * 1024 + 5)];
  await writeFiles(folder, Object.fromEntries(contents.map((content, i) => [String(i), content])));
  const files = contents.map((_, i) => path.join(folder, String(i)));
  const { stamps, digests } = readFiles({ files, digests: true });
  for (const [i, content] of contents.entries()) {
    const stamp = stamps.subarray(i * stampLength);
    const { ino, mtimeMs, ctimeMs } = await stat(files[i] as string);
    assert.equal(stamp[stampFields.bytes], content.length);
    assert.deepEqual(
      [stamp[stampFields.inode], stamp[stampFields.modified], stamp[stampFields.changed]],
      [ino, mtimeMs, ctimeMs],
    );
    const digest = Buffer.from(digests.subarray(i * digestBytes, (i + 1) * digestBytes)).toString('hex');
    assert.equal(digest, createHash('sha256').update(content).digest('hex'));
  }
  assert.equal(new Set(files.map((_, i) => stamps[i * stampLength + stampFields.path])).size, 3);
  const only = readFiles({ files, digests: false });
  assert.deepEqual([only.digests.length, only.stamps], [0, stamps]);
  assert.throws(() => readFiles({ files: [path.join(folder, 'gone')], digests: false }), { code: 'SourceNotFound' });
});

test("a cached file digest is returned only if the file's metadata matches exactly", async (context) => {
  const file = path.join(await temporaryFolder(context), 'kept');
  const stamps = Float64Array.from({ length: 4 * stampLength }, (_, i) => i + 0.5);
  const digests = Uint8Array.from({ length: 4 * digestBytes }, (_, i) => Math.floor(i / digestBytes));
  await writeDigestCache(file, stamps, digests);
  const cached = await readDigestCache(file);
  assert.equal(cached.length, 4);
  const stamp = (index: number): Float64Array => stamps.slice(index * stampLength, (index + 1) * stampLength);
  assert.deepEqual(
    [0, 1, 3, 0, 2, 2].map((index) => cached.find(stamp(index))?.[0]),
    [0, 1, 3, 0, 2, 2],
  );
  for (let value = 0; value < stampLength; value++) {
    const other = stamp(1);
    other[value] = (other[value] as number) + 1;
    assert.equal(cached.find(other), null);
  }
  await appendFile(file, '.');
  assert.equal((await readDigestCache(file)).length, 0);
  await writeFile(file, 'thaw digests 1\n');
  assert.equal((await readDigestCache(file)).length, 0);
});
