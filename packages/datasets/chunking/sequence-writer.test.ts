import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { appendFile, readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { cacheChunks, findCachedChunks, rowsFile } from './chunk-cache.ts';
import { openSequenceWriter } from './sequence-writer.ts';

const digest = `sha256:${'0123456789abcdef'.repeat(4)}`;

async function threeRows(folder: string) {
  const rows = await openSequenceWriter(folder, digest);
  await rows.add('train', { id: 'a', label: 2, bytes: Buffer.from('first') });
  await rows.add('train', { id: 'b', label: 0, bytes: Buffer.from('2nd') });
  await rows.add('validation', { id: 'c', label: 1, bytes: Buffer.from('other') });
  assert.deepEqual([rows.count('train'), rows.count('validation'), rows.count('test')], [2, 1, 0]);
  const sets = await rows.finish();
  await rows.close();
  return sets;
}

test('the token sequences of all splits are concatenated into one file', async (context) => {
  const folder = await temporaryFolder(context);
  const { train, validation, test } = await threeRows(folder);
  const bytes = await readFile(path.join(folder, rowsFile(digest)), 'utf8');
  assert.equal(bytes, 'first2ndother');
  assert.deepEqual(
    [[...train.ids], [...train.labels]],
    [
      ['a', 'b'],
      [2, 0],
    ],
  );
  assert.deepEqual(
    [[...(train.offsets ?? [])], [...train.byteLengths]],
    [
      [0, 5],
      [5, 3],
    ],
  );
  assert.deepEqual([...(validation.offsets ?? [])], [8]);
  assert.equal(validation.contents?.at(0), createHash('sha256').update('other').digest('hex').slice(0, 32));
  assert.deepEqual([...train.paths], [rowsFile(digest), rowsFile(digest)]);
  assert.equal(test.ids.length, 0);
});

test('the token sequence writer preserves fractional and negative regression labels', async (context) => {
  const rows = await openSequenceWriter(await temporaryFolder(context), digest);
  const labels = [-0.9, 2.55, 2 ** 40];
  for (const label of labels) await rows.add('train', { id: String(label), label, bytes: Buffer.from('text') });
  const { train } = await rows.finish();
  await rows.close();
  assert.deepEqual([...train.labels], labels);
});

test('a token sequence writer that is closed before finishing leaves no file', async (context) => {
  const folder = await temporaryFolder(context);
  const rows = await openSequenceWriter(folder, digest);
  await rows.add('test', { id: 'a', label: 0, bytes: Buffer.from('half') });
  await rows.close();
  assert.deepEqual(await readdir(folder), []);
});

test('cached token sequences are reused unless their file has the wrong size', async (context) => {
  const folder = await temporaryFolder(context);
  const manifest = { classes: ['x', 'y', 'z'], sets: await threeRows(folder), digest };
  assert.equal(await findCachedChunks(folder, digest), null);
  await cacheChunks(folder, { manifest, warnings: ['one text is long'] });
  const cached = await findCachedChunks(folder, digest);
  assert.deepEqual(cached?.warnings, ['one text is long']);
  assert.deepEqual(
    [cached?.manifest.classes, [...(cached?.manifest.sets.train.ids ?? [])]],
    [
      ['x', 'y', 'z'],
      ['a', 'b'],
    ],
  );
  // Only the beginning of a digest is in the file's name.
  assert.equal(await findCachedChunks(folder, `${digest.slice(0, -1)}0`), null);
  await appendFile(path.join(folder, rowsFile(digest)), '.');
  assert.equal(await findCachedChunks(folder, digest), null);
});

test('token sequences are written to disk exactly once, even if they exceed the write buffer', async (context) => {
  const folder = await temporaryFolder(context);
  const all = [Buffer.alloc(2 ** 20, 'a'), Buffer.from('last')];
  const rows = await openSequenceWriter(folder, digest);
  for (const [label, bytes] of all.entries()) await rows.add('train', { id: String(label), label, bytes });
  const [unfinished = ''] = await readdir(folder);
  assert.equal((await stat(path.join(folder, unfinished))).size, 2 ** 20, 'a megabyte does not wait in memory');
  await rows.finish();
  await rows.close();
  assert.ok((await readFile(path.join(folder, rowsFile(digest)))).equals(Buffer.concat(all)));
});

test('the token sequence writer fails with a storage error if its folder is unwritable', async (context) => {
  const file = path.join(await temporaryFolder(context), 'file');
  await writeFile(file, '');
  await assert.rejects(openSequenceWriter(path.join(file, 'cut'), digest), {
    code: 'StorageFailed',
    message: /writing token sequences/,
  });
});

test('reading cached token sequences marks their files as recently used', async (context) => {
  const folder = path.join(await temporaryFolder(context), 'cut');
  await cacheChunks(folder, {
    manifest: { classes: ['x', 'y', 'z'], sets: await threeRows(folder), digest },
    warnings: [],
  });
  const files = ['manifest', 'rows'].map((ending) => path.join(folder, `${'0123456789abcdef'.repeat(2)}.${ending}`));
  for (const file of files) await utimes(file, 1, 1);
  await findCachedChunks(folder, digest);
  for (const file of files) assert.ok((await stat(file)).mtimeMs > 1000, file);
});
