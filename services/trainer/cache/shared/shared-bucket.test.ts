import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Level } from '../level.ts';
import { type BucketFiles, sharedBucket } from './shared-bucket.ts';
import { sharedFile } from './shared-file.ts';

const level = (rowBytes: number): Level => ({ key: 'a'.repeat(64), name: 'level a', rowBytes });
const rowsOf = (count: number, rowBytes: number) =>
  Array.from({ length: count }, (_, i) => ({
    sample: i.toString(16).padStart(32, '0'),
    row: new Uint8Array(rowBytes).fill(i + 1),
  }));

/** A bucket that counts what is read of it. */
function aBucket() {
  const files = new Map<string, Uint8Array>();
  const read = { requests: 0, bytes: 0 };
  const bucket: BucketFiles = {
    list: async (folder) =>
      [...files].map(([name, { length }]) => ({ name: name.slice(folder.length + 1), bytes: length })),
    async read(folder, name, ranges) {
      const bytes = files.get(`${folder}/${name}`) as Uint8Array;
      read.requests += ranges.length;
      read.bytes += ranges.reduce((sum, { from, to }) => sum + to - from, 0);
      return ranges.map(({ from, to }) => bytes.slice(from, to));
    },
    write: async (folder, name, bytes) => void files.set(`${folder}/${name}`, bytes),
  };
  return { bucket, files, read };
}

test('only the indices and the requested rows of a bucket file are read', async () => {
  for (const [count, rowBytes] of [
    [3, 100_000],
    [2500, 16],
    [300, 4],
  ] as const) {
    const { bucket, read } = aBucket();
    const location = sharedBucket('s3://bucket', bucket);
    const rows = rowsOf(count, rowBytes);
    const file = sharedFile(level(rowBytes), rows);
    const { length } = file.bytes;
    await location.write(level(rowBytes), file);
    assert.deepEqual(await location.names(level(rowBytes)), [file.name]);
    const locations = await location.index(level(rowBytes), file.name);
    assert.deepEqual(locations, file.locations);
    assert.equal(read.bytes, length - count * rowBytes);

    Object.assign(read, { requests: 0, bytes: 0 });
    const wanted = [rows.at(-1), rows[0]].map((row) => {
      const { sample = '' } = row ?? {};
      return { sample, location: locations.get(sample) as NonNullable<ReturnType<typeof locations.get>> };
    });
    const found = await location.read(level(rowBytes), file.name, wanted);
    assert.deepEqual(
      found.map((row) => new Uint8Array(row ?? [])),
      [rows.at(-1)?.row, rows[0]?.row],
    );
    assert.equal(read.requests, count === 300 ? 1 : 2, 'nearby rows are read at once');
  }
});

test('a file of a bucket that is damaged, cut or foreign is refused', async () => {
  const { bucket, files } = aBucket();
  const location = sharedBucket('s3://bucket', bucket);
  const file = sharedFile(level(64), rowsOf(5, 64));
  await location.write(level(64), file);
  const [[name, bytes]] = files as unknown as [[string, Uint8Array]];
  const harmed = [
    bytes.slice(0, -3),
    bytes.map((byte, i) => (i === 80 ? byte ^ 1 : byte)),
    new Uint8Array(999),
    new Uint8Array(),
  ];
  for (const other of harmed) {
    files.set(name, other);
    await location.names(level(64));
    await assert.rejects(location.index(level(64), file.name));
  }
  files.set(
    name,
    bytes.map((byte, i) => (i === bytes.length - 1 ? byte ^ 1 : byte)),
  );
  await location.names(level(64));
  const locations = await location.index(level(64), file.name);
  const rows = await location.read(
    level(64),
    file.name,
    [...locations].map(([sample, at]) => ({ sample, location: at })),
  );
  assert.deepEqual(
    rows.map((row) => row !== null),
    [true, true, true, true, false],
  );
});

const [kibibyte, mebibyte] = [2 ** 10, 2 ** 20];

// biome-ignore format: a table
const requests: readonly [what: string, rowBytes: number, offsets: number[], ranges: string[]][] = [
  ['64 KiB apart are read at once', 8, [64 * kibibyte + 8, 0], ['0-65552']],
  ['further apart are read singly', 8, [64 * kibibyte + 9, 0], ['0-8', '65545-65553']],
  ['in a row are read 8 MiB at a time', 4 * mebibyte, [0, 4 * mebibyte, 8 * mebibyte], ['0-8388608', '8388608-12582912']],
];

for (const [what, rowBytes, offsets, expected] of requests) {
  test(`rows that are ${what}, and are lost if the response is truncated`, async () => {
    const asked: string[] = [];
    const read: BucketFiles['read'] = async (_level, _name, ranges) => {
      asked.push(...ranges.map(({ from, to }) => `${from}-${to}`));
      return [new Uint8Array(1)];
    };
    const wanted = offsets.map((offset) => ({ sample: '', location: { offset, checksum: Buffer.alloc(16) } }));
    const rows = await sharedBucket('s3://bucket', { ...aBucket().bucket, read }).read(level(rowBytes), 'file', wanted);
    assert.deepEqual([asked, rows], [expected, offsets.map(() => null)]);
  });
}
