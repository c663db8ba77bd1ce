import assert from 'node:assert/strict';
import fs from 'node:fs';
import { mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { parquetWriteFile } from 'hyparquet-writer';
import { fc } from '../../../test/support/fast-check.ts';
import { filesOpenIn } from '../../../test/support/files-open-in.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { openEmbeddingSet, requireOutputPath } from './embedding-files.ts';
import { type Entry, parseMetadata } from './embedding-set.ts';
import { parquetChunks } from './parquet-embeddings.ts';
import { about, type Rows, writeEmbeddings } from './testing/stored-embeddings.ts';

const twoRows: Rows = [
  [{ id: 'a' }, Float32Array.of(1, 2, 3)],
  [{ id: 'b' }, Float32Array.of(4, 5, 6)],
];

async function read(folder: string, name: string): Promise<Rows> {
  const set = await openEmbeddingSet(folder, name);
  const { width } = set.about;
  const [entries, vectors]: [Entry[], Float32Array[]] = [[], []];
  for await (const some of set.entries()) entries.push(...some);
  for await (const part of set.vectors()) {
    for (let at = 0; at < part.length; at += width) vectors.push(part.slice(at, at + width));
  }
  assert.deepEqual([entries.length, vectors.length], [set.count, set.count]);
  const isOdd = (_: unknown, row: number): boolean => row % 2 === 1;
  assert.deepEqual(await set.vectorsAt([...vectors.keys()].filter(isOdd)), vectors.filter(isOdd));
  const given = (entry: Entry) =>
    Object.fromEntries(Object.entries(entry).filter(([, value]) => (value ?? null) !== null));
  return entries.map((entry, row) => [given(entry) as Entry, vectors[row] as Float32Array]);
}

for (const name of ['set.npy', 'set.parquet']) {
  it(`${name}: the metadata lists unreadable samples`, async (context) => {
    const folder = await temporaryFolder(context);
    const unreadable = [{ id: 'b.mp4', error: 'is torn' }];
    await writeEmbeddings(path.join(folder, name), twoRows.slice(0, 1), {}, { unreadable });
    const stored = await readFile(path.join(folder, name.replace('npy', 'about.json')), 'latin1');
    assert.match(stored, /"unreadable":\s*\[\s*\{\s*"id":\s*"b\.mp4",\s*"error":\s*"is torn"/);
    assert.deepEqual(await read(folder, name), twoRows.slice(0, 1));
  });

  it(`${name}: sample metadata and embeddings are read back exactly as written`, async (context) => {
    const folder = await temporaryFolder(context);
    const text = fc.string({ unit: 'binary' });
    const entry = fc.record(
      { id: text, text, offset: fc.maxSafeNat() },
      { requiredKeys: ['id'], noNullPrototype: true },
    );
    const vector = fc.float32Array({ minLength: 3, maxLength: 3, noNaN: true });
    const property = fc.asyncProperty(fc.array(fc.tuple(entry, vector), { minLength: 1 }), async (rows) => {
      await writeEmbeddings(path.join(folder, name), rows);
      assert.deepEqual(await read(folder, name), rows);
    });
    await fc.assert(property, { seed: 1, numRuns: 10 });
  });

  it(`${name}: embeddings that span several chunks round-trip`, async (context) => {
    const folder = await temporaryFolder(context);
    const rows: Rows = Array.from({ length: 300 }, (_, row) => [
      { id: String(row), text: 'é🦊'.repeat(2500) },
      new Float32Array(4000).fill(row),
    ]);
    await writeEmbeddings(path.join(folder, name), rows);
    assert.deepEqual(await read(folder, name), rows);
  });

  it(`${name}: a full disk causes StorageFailed, keeps the existing embeddings and leaves no temporary file`, async (context) => {
    const folder = await temporaryFolder(context);
    await writeEmbeddings(path.join(folder, name), twoRows);
    const before = await readdir(folder);
    function* vectors() {
      yield [Float32Array.of(7, 8, 9)];
      if (fs.existsSync(path.join(folder, `${name}.partial`)))
        throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    }
    await assert.rejects(writeEmbeddings(path.join(folder, name), twoRows, {}, { vectors }), { code: 'StorageFailed' });
    // Checked before reading, because a reader's stream closes its file some time after the last byte.
    assert.deepEqual(await filesOpenIn(folder), []);
    assert.deepEqual([await readdir(folder), await read(folder, name)], [before, twoRows]);
    await requireOutputPath(folder, name);
  });

  it(`${name}: reading rejects a truncated file, an unrelated file or a newer format version`, async (context) => {
    const folder = await temporaryFolder(context);
    const file = path.join(folder, name);
    await writeFile(file, 'mine');
    await assert.rejects(requireOutputPath(folder, name), { code: 'OutputConflict' });
    await assert.rejects(read(folder, name), { code: 'DataInvalid' });
    await writeEmbeddings(file, twoRows, { version: 2 });
    await assert.rejects(read(folder, name), { code: 'VersionUnknown', message: /version 2; .* version 1$/ });
    await writeEmbeddings(file, twoRows);
    await truncate(file, 140);
    await assert.rejects(openEmbeddingSet(folder, name), { code: 'DataInvalid' });
  });
}

it('reading .npy embeddings fails if the vectors or IDs do not match the checksums in the metadata', async (context) => {
  const folder = await temporaryFolder(context);
  const [file, ids] = [path.join(folder, 'set.npy'), path.join(folder, 'set.ids.jsonl')];
  await writeEmbeddings(file, twoRows);
  const bytes = await readFile(file);
  const header = "\x93NUMPY\x01\x00v\x00{'descr': '<f4', 'fortran_order': False, 'shape': (2, 3), }";
  assert.equal(bytes.toString('latin1', 0, 128), `${header.padEnd(127)}\n`);
  await writeFile(file, bytes.fill(0, 128));
  await assert.rejects(read(folder, 'set.npy'), /set\.npy: .*digest in set\.about\.json/);
  await writeFile(ids, '{"id":"b"}\n{"id":"a"}\n');
  await assert.rejects(read(folder, 'set.npy'), /set\.ids\.jsonl: .*digest in set\.about\.json/);
  await rm(ids);
  await assert.rejects(read(folder, 'set.npy'), /set\.ids\.jsonl: found no such file/);
  await writeFile(ids, '{}\n');
  await assert.rejects(read(folder, 'set.npy'), /set\.ids\.jsonl: found a line without an id/);
  await rm(ids);
  await mkdir(ids);
  await assert.rejects(read(folder, 'set.npy'), /set\.ids\.jsonl: .*\(EISDIR/);
  await writeFile(file, bytes.toString('latin1').replace('(2, 3)', '(3, 2)'), 'latin1');
  await assert.rejects(read(folder, 'set.npy'), /set\.npy: found 152 bytes .* 2 x 3 float32/);
});

it('opening an embeddings file gives distinct errors for a missing file, corrupt file or wrong file type', async (context) => {
  const folder = await folderWith(context, {
    'set.csv': '',
    'folder.npy/a': '',
    'torn.npy': '',
    'torn.about.json': '{',
  });
  await writeFiles(folder, { 'bare.npy': '', 'folder.parquet/a': '', 'bare.about.json': JSON.stringify(about) });
  for (const [name, code, message] of [
    ['barr.npy', 'SourceNotFound', /^barr\.npy: does not exist; .*bare\.npy/],
    ['set.csv', 'DataInvalid', /^set\.csv: found another kind of file/],
    ['folder.npy', 'DataInvalid', /^folder\.npy: found no file/],
    ['folder.parquet', 'DataInvalid', /^folder\.parquet: found no file/],
    ['set.csv/a.npy', 'SourceNotFound', /^set\.csv\/a\.npy: ENOTDIR/],
    ['torn.npy', 'DataInvalid', /^torn\.about\.json: found unreadable/],
    ['bare.npy', 'DataInvalid', /^bare\.about\.json: found no row count/],
  ] as const) {
    await assert.rejects(openEmbeddingSet(folder, name), { code, message });
  }
  await assert.rejects(writeEmbeddings(path.join(folder, 'set.csv/below/a.npy'), twoRows), { code: 'StorageFailed' });
  await assert.rejects(writeEmbeddings(path.join(folder, 'set.csv/a.npy'), twoRows), { code: 'StorageFailed' });
});

it('writing .npy embeddings refuses to overwrite unrelated .ids.jsonl or .about.json files', async (context) => {
  const folder = await folderWith(context, { 'a.ids.jsonl': '', 'b.about.json': '{}', 'c.par.about.json': '{}' });
  await assert.rejects(requireOutputPath(folder, 'a.npy'), {
    code: 'OutputConflict',
    message: /^--out: a\.ids\.jsonl /,
  });
  await assert.rejects(requireOutputPath(folder, 'b.NPY'), {
    code: 'OutputConflict',
    message: /^--out: b\.about\.json /,
  });
  await requireOutputPath(folder, 'c.parquet');
});

it('reading Parquet embeddings fails if the metadata is missing or a vector has the wrong dimension', async (context) => {
  const folder = await temporaryFolder(context);
  parquetWriteFile({ filename: path.join(folder, 'other.parquet'), columnData: [{ name: 'id', data: ['a'] }] });
  await assert.rejects(read(folder, 'other.parquet'), /other\.parquet: .*no metadata/);
  // The long text fills a group of rows, so that the next row is the first of another one.
  const long: Rows = [[{ id: 'long', text: 'a'.repeat(2 ** 19) }, Float32Array.of(7, 8, 9)], ...twoRows];
  await writeEmbeddings(path.join(folder, 'set.parquet'), [...long, [{ id: 'short' }, Float32Array.of(1)]]);
  const set = await openEmbeddingSet(folder, 'set.parquet');
  assert.deepEqual(await set.vectorsAt([0]), [Float32Array.of(7, 8, 9)]);
  await assert.rejects(set.vectorsAt([1]), /set\.parquet: .*dimension 3 in row 3;/);
});

it('invalid embedding metadata is rejected with the name of the field', () => {
  const commit = 'a1'.repeat(20);
  for (const samples of ['picture', 'clip', 'text']) {
    assert.deepEqual(parseMetadata({ ...about, samples, commit }, 'a.json'), { ...about, samples, commit });
  }
  for (const [field, value] of [
    ['version', null],
    ['version', {}],
    ['width', { ...about, width: 0 }],
    ['samples', { ...about, samples: 'sound' }],
    ['commit', { ...about, commit: 'main' }],
    ['set.0', { ...about, set: [1] }],
  ] as const) {
    const message = new RegExp(`^a\\.json: found no valid "${field}"`);
    assert.throws(() => parseMetadata(value, 'a.json'), { code: 'DataInvalid', message });
  }
});

it('a Parquet file is produced while its embeddings are read', async () => {
  const [count, width] = [8, 2 ** 17];
  let read = 0;
  function* vectors() {
    while (read++ < count) yield [new Float32Array(width)];
  }
  const entryAt = (row: number) => ({ id: String(row) });
  const chunks = parquetChunks({ about: { ...about, width }, count, fields: ['id'], unreadable: [], entryAt, vectors });
  const { value } = await chunks.next();
  assert.deepEqual([read, Math.floor(value.length / (4 * width))], [4, 4]);
});
