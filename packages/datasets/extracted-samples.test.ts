import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { listWithExtraction, writtenFolder } from './extracted-samples.ts';

test('texts from table cells are cached in one file, each with a byte offset and length', async (context) => {
  const folder = await temporaryFolder(context);
  const texts = ['Grüße', '', 'z'];
  const { pieces, written } = await listWithExtraction(folder, 'list', async (list) => ({
    pieces: texts.map((text) => list.add(text)),
  }));
  assert.deepEqual(
    pieces.map(({ offset, bytes }) => `${offset}+${bytes}`),
    ['0+7', '7+0', '7+1'],
  );
  assert.equal(await readFile(pieces[0]?.file as string, 'utf8'), 'Grüßez');
  assert.deepEqual(
    [...written.facts()],
    texts.map((text) => ({
      bytes: Buffer.byteLength(text),
      sha256: createHash('sha256').update(text).digest('hex'),
    })),
  );
});

test('caching a very long text does not corrupt the next cached text', async (context) => {
  const folder = await temporaryFolder(context);
  const long = await listWithExtraction(folder, 'list', async (list) => {
    list.add('x'.repeat(2 ** 20));
    return list.add('end');
  });
  const other = await listWithExtraction(folder, 'another', async (list) => list.add('other'));
  assert.equal((await readFile(long.file)).subarray(long.offset).toString().slice(0, 9), 'end');
  assert.equal(await readFile(other.file, 'utf8'), 'other');
});

test('each text gets its own SHA-256 digest when thousands of texts are cached in one file', async (context) => {
  const { written } = await listWithExtraction(await temporaryFolder(context), 'list', async (list) => {
    for (let i = 0; i < 2500; i++) list.add(String(i));
    return {};
  });
  const facts = written.facts();
  for (const i of [0, 1023, 1024, 2047, 2048, 2499]) {
    assert.equal(facts.at(i)?.sha256, createHash('sha256').update(String(i)).digest('hex'));
  }
  assert.deepEqual([facts.length, facts.at(2500)], [2500, undefined]);
});

test("caching a table's texts leaves no file behind if reading fails or finds no texts", async (context) => {
  const folder = await temporaryFolder(context);
  const failing = listWithExtraction(folder, 'list', async (list) => {
    // More than the write buffer holds.
    list.add('x'.repeat(2 ** 20));
    throw new Error('no list');
  });
  await assert.rejects(failing, { message: 'no list' });
  assert.deepEqual(await readdir(path.join(folder, writtenFolder)), []);
  await listWithExtraction(folder, 'another', async () => ({}));
  assert.deepEqual(await readdir(path.join(folder, writtenFolder)), []);
});

test("a storage error is raised if a table's texts cannot be written to the cache folder", async (context) => {
  const folder = await temporaryFolder(context);
  await writeFile(path.join(folder, writtenFolder), 'a file where the folder would be');
  await assert.rejects(
    listWithExtraction(folder, 'list', async (list) => list.add('text')),
    { code: 'StorageFailed', message: /caching inline samples/ },
  );
});
