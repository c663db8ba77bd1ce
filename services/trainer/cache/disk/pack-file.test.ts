import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { indexPack, packBlock, packHeader, packRowsIn } from './pack-file.ts';

const kind = { levelKey: 'ab'.repeat(32), rowBytes: 2 };
const sample = 'cd'.repeat(16);
const row = Buffer.of(7, 8);

const checksumOf = (...parts: Buffer[]): Buffer =>
  createHash('sha256').update(Buffer.concat(parts)).digest().subarray(0, 16);
const withChecksum = (...parts: Buffer[]): Buffer => Buffer.concat([...parts, checksumOf(...parts)]);
const word = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer);

const header = withChecksum(Buffer.from('THAWROWS'), word(1), word(2), Buffer.from(kind.levelKey, 'hex'));
const checksum = checksumOf(Buffer.from(sample, 'hex'), row);
const entry = Buffer.concat([Buffer.from(sample, 'hex'), checksum]);
const indexOf = (magic: string, count: number): Buffer =>
  withChecksum(Buffer.from(magic), word(count), Buffer.alloc(count * entry.length, entry));

function indexedFrom(from: number, ...parts: Buffer[]) {
  const pack = Buffer.concat(parts);
  const read = (position: number, length: number) => pack.subarray(position, position + length);
  const index = indexPack(read, { from, to: pack.length }, kind);
  return { ...index, damage: index.damage && /byte \d+/.exec(index.damage)?.[0] };
}

const indexed = (magic: string, count: number) =>
  indexedFrom(0, header, indexOf(magic, count), Buffer.alloc(count * row.length, row));

test('packs are written and read in the format that caches of earlier runs have', () => {
  assert.deepEqual([packHeader(kind), packBlock(header.length, [{ sample, row }]).index], [header, indexOf('BLCK', 1)]);
  const locations = new Map([[sample, { offset: 120, checksum }]]);
  assert.deepEqual(indexed('BLCK', 1), { locations, end: 122, damage: null, unfinished: false });
});

test('a block needs its magic number and 1 to 4096 rows, even with a valid checksum', () => {
  const refused = 'byte 64';
  assert.deepEqual(
    [indexed('BLOK', 1), indexed('BLCK', 0), indexed('BLCK', 4096), indexed('BLCK', 4097)].map(({ damage }) => damage),
    [refused, refused, null, refused],
  );
});

const block = Buffer.concat([indexOf('BLCK', 1), row]);
const nothing = { locations: new Map(), damage: null, unfinished: false };
const cutOff = { ...nothing, end: 122, damage: 'byte 122' };

for (const [what, from, parts, expected] of [
  ['is just being made', 0, [], { ...nothing, end: 0 }],
  ['has not grown', 122, [header, block], { ...nothing, end: 122 }],
  [
    'has grown',
    122,
    [header, block, block],
    { ...nothing, locations: new Map([[sample, { offset: 178, checksum }]]), end: 180 },
  ],
  ['has room for its next block', 122, [header, block, Buffer.alloc(58)], { ...cutOff, unfinished: true }],
  ['lacks its last byte', 122, [header, block, block.subarray(0, -1)], cutOff],
] as const) {
  test(`a pack that ${what} reports the offset to resume reading at`, () => {
    assert.deepEqual(indexedFrom(from, ...parts), expected);
  });
}

test('a block has 24 bytes of overhead, plus 32 per row', () => {
  assert.deepEqual(
    [0, 57, 58, 91, 92].map((bytes) => packRowsIn(bytes, 2)),
    [0, 0, 1, 1, 2],
  );
});
