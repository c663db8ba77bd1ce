import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodePrints, encodePrints, type PrintRecord, withEarlierPrints } from './print-record.ts';

function aRecord(rows: readonly number[], rules = 'prints 1'): PrintRecord {
  return {
    rules,
    rowBytes: 2,
    prints: Uint8Array.from(rows.flatMap((row) => [row, 10])),
    labels: Int32Array.from(rows),
  };
}

test('a record is read as it was written, and a damaged or newer one is refused', () => {
  const bytes = encodePrints(aRecord([1, 2, 3]));
  assert.deepEqual(decodePrints(bytes, 'file'), aRecord([1, 2, 3]));
  for (const damaged of [bytes.subarray(1), bytes.subarray(0, -1), new Uint8Array()])
    assert.throws(() => decodePrints(damaged, 'file'), { code: 'ModelInvalid' });
  assert.throws(() => decodePrints(Buffer.from('{"version":2}\n'), 'file'), { code: 'VersionUnknown' });
});

test('a record gains the earlier fingerprints that it lacks, if they are of its kind', () => {
  assert.deepEqual(withEarlierPrints(aRecord([1, 2]), aRecord([2, 3])), aRecord([1, 2, 3]));
  assert.deepEqual(withEarlierPrints(aRecord([1, 2]), aRecord([3], 'texts 1')), aRecord([1, 2]));
});
