import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { indexPack, packBlock, packHeader } from './pack-file.ts';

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

function indexed(magic: string, count: number) {
  const pack = Buffer.concat([header, indexOf(magic, count), Buffer.alloc(count * row.length, row)]);
  return indexPack(
    (position, length) => pack.subarray(position, position + length),
    { from: 0, to: pack.length },
    kind,
  );
}

test('packs are written and read in the format that caches of earlier runs have', () => {
  assert.deepEqual([packHeader(kind), packBlock(header.length, [{ sample, row }]).index], [header, indexOf('BLCK', 1)]);
  const places = new Map([[sample, { offset: 120, checksum }]]);
  assert.deepEqual(indexed('BLCK', 1), { places, end: 122, damage: null, unfinished: false });
});

test('a block has its magic and 1 to 4096 rows, whatever its checksum says', () => {
  const refused = 'the block at byte 64 is not whole';
  assert.deepEqual(
    [indexed('BLOK', 1), indexed('BLCK', 0), indexed('BLCK', 4096), indexed('BLCK', 4097)].map(({ damage }) => damage),
    [refused, refused, null, refused],
  );
});
