import assert from 'node:assert/strict';
import { readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import fc from 'fast-check';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { openVectorSet, requirePlace, vectorWriter } from './vector-files.ts';
import type { About, Entry } from './vector-set.ts';

const about: About = { version: 1, model: 'out', set: [], digest: 'sha256:1', samples: 'text', width: 3, folder: '.' };

type Rows = readonly (readonly [Entry, Float32Array])[];
const twoRows: Rows = [
  [{ id: 'a' }, Float32Array.of(1, 2, 3)],
  [{ id: 'b' }, Float32Array.of(4, 5, 6)],
];

async function write(file: string, rows: Rows, changes: object = {}): Promise<void> {
  const record = { ...about, width: rows[0]?.[1].length ?? 1, ...changes };
  const writer = await vectorWriter(file, record, ['id', 'text', 'file', 'offset', 'bytes']);
  for (const [entry, vector] of rows) writer.add([entry], [vector]);
  await writer.finish();
  writer.discard();
}

async function read(folder: string, name: string): Promise<Rows> {
  const set = await openVectorSet(folder, name);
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
  it(`${name}: reads the entries and the bits that were written`, async (context) => {
    const folder = await temporaryFolder(context);
    const text = fc.string({ unit: 'binary' });
    const entry = fc.record(
      { id: text, text, offset: fc.maxSafeNat() },
      { requiredKeys: ['id'], noNullPrototype: true },
    );
    const vector = fc.float32Array({ minLength: 3, maxLength: 3, noNaN: true });
    const property = fc.asyncProperty(fc.array(fc.tuple(entry, vector), { minLength: 1 }), async (rows) => {
      await write(path.join(folder, name), rows);
      assert.deepEqual(await read(folder, name), rows);
    });
    await fc.assert(property, { seed: 1, numRuns: 25 });
  });

  it(`${name}: reads a set of several parts`, async (context) => {
    const folder = await temporaryFolder(context);
    const rows: Rows = Array.from({ length: 300 }, (_, row) => [
      { id: String(row), text: 'é🦊'.repeat(2500) },
      new Float32Array(4000).fill(row),
    ]);
    await write(path.join(folder, name), rows);
    assert.deepEqual(await read(folder, name), rows);
  });

  it(`${name}: leaves earlier vectors and nothing else when it is given up`, async (context) => {
    const folder = await temporaryFolder(context);
    await write(path.join(folder, name), twoRows);
    const before = await readdir(folder);
    await requirePlace(folder, name);
    const writer = await vectorWriter(path.join(folder, name), about, ['id']);
    writer.add([{ id: 'c' }], [Float32Array.of(7, 8, 9)]);
    writer.discard();
    assert.deepEqual([await readdir(folder), await read(folder, name)], [before, twoRows]);
  });

  it(`${name}: refuses a later version, a torn file, and to replace a file of others`, async (context) => {
    const folder = await temporaryFolder(context);
    const file = path.join(folder, name);
    await writeFile(file, 'mine');
    await assert.rejects(requirePlace(folder, name), { code: 'OutputConflict' });
    await assert.rejects(read(folder, name), { code: 'DataInvalid' });
    await write(file, twoRows, { version: 2 });
    await assert.rejects(read(folder, name), { code: 'VersionUnknown' });
    await write(file, twoRows);
    await truncate(file, 140);
    await assert.rejects(read(folder, name), { code: 'DataInvalid' });
  });
}

it('writes the header of NumPy, and refuses ids or vectors of another run', async (context) => {
  const folder = await temporaryFolder(context);
  const [file, ids] = [path.join(folder, 'set.npy'), path.join(folder, 'set.ids.jsonl')];
  await write(file, twoRows);
  const bytes = await readFile(file);
  const header = "\x93NUMPY\x01\x00v\x00{'descr': '<f4', 'fortran_order': False, 'shape': (2, 3), }";
  assert.equal(bytes.toString('latin1', 0, 128), `${header.padEnd(127)}\n`);
  await writeFile(file, bytes.fill(0, 128));
  await assert.rejects(read(folder, 'set.npy'), /set\.npy: found other vectors than set\.about\.json names/);
  await writeFile(ids, '{"id":"b"}\n{"id":"a"}\n');
  await assert.rejects(read(folder, 'set.npy'), /set\.ids\.jsonl: found other ids/);
  await rm(ids);
  await assert.rejects(read(folder, 'set.npy'), /set\.ids\.jsonl: found no such file/);
});

it('says what is there in the place of vectors, or of their folder', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'set.csv': '', 'folder.npy/a': '', 'torn.npy': '', 'torn.about.json': '{' });
  await writeFiles(folder, { 'bare.npy': '', 'bare.about.json': JSON.stringify(about) });
  for (const [name, code, message] of [
    ['barr.npy', 'SourceNotFound', /^barr\.npy: does not exist; .*bare\.npy/],
    ['set.csv', 'DataInvalid', /^set\.csv: found another kind of file/],
    ['folder.npy', 'DataInvalid', /^folder\.npy: found no file/],
    ['torn.npy', 'DataInvalid', /^torn\.about\.json: found what cannot be read/],
    ['bare.npy', 'DataInvalid', /^bare\.about\.json: found no count or no digests/],
  ] as const) {
    await assert.rejects(openVectorSet(folder, name), { code, message });
  }
  await assert.rejects(requirePlace(folder, 'set.csv/below/a.npy'), { code: 'StorageFailed' });
  await assert.rejects(vectorWriter(path.join(folder, 'set.csv/a.npy'), about, ['id']), { code: 'StorageFailed' });
});
