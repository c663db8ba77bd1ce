import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  bytesOfPack,
  decodeIndex,
  decodeRow,
  encodePack,
  indexRange,
  isPackName,
  type PackRange,
  rowRange,
} from './pack.ts';

const level = { key: 'a'.repeat(64), name: 'pooled', rowBytes: 3 };
const origin = { check: 'c'.repeat(32), machine: 'd'.repeat(32) };
const rows = new Map([1, 2].map((n) => [String(n).repeat(32), Uint8Array.of(n, 0, 255)]));
const { name, bytes } = encodePack(level, { origin, rowSeconds: 0.5 }, rows);

function decode(file: Uint8Array, asLevel = level) {
  const part = (range: PackRange) => file.subarray(range.offset, range.offset + range.bytes);
  const index = decodeIndex(asLevel, name, part(indexRange(asLevel, name)));
  return (
    index && { ...index, rows: index.samples.map((sample, row) => decodeRow(sample, part(rowRange(level, name, row)))) }
  );
}

test('cached features are unchanged after encoding and decoding', () => {
  assert.deepEqual(decode(bytes), { origin, rowSeconds: 0.5, samples: [...rows.keys()], rows: [...rows.values()] });
  assert.deepEqual([isPackName(name), bytesOfPack(name)], [true, bytes.length]);
});

test('a flipped bit anywhere in a feature cache file, except in its timing metadata, is detected', () => {
  const undetected = [...bytes.keys()].filter((at) =>
    decode(bytes.with(at, (bytes[at] as number) ^ 1))?.rows.every(Boolean),
  );
  assert.deepEqual(undetected, [64, 65, 66, 67]);
});

test('a feature cache file written for another cache key is rejected', () => {
  assert.equal(decode(bytes, { ...level, key: 'b'.repeat(64) }), null);
});

test('the same features get the same cache file name, however long they took to compute', () => {
  assert.equal(encodePack(level, { origin, rowSeconds: 9 }, rows).name, name);
});

test('the feature cache does not mistake temporary files or files in an older format for its own', () => {
  const names = ['123-0123456789abcdef.pack', `${'a'.repeat(64)}.pack`, `${name}.1f.part`, `../${name}`];
  assert.deepEqual(names.filter(isPackName), []);
});
