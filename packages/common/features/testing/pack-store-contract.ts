// The behavior that every PackStore has.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { encodePack, indexRange, type Pack, type PackLevel, rowRange } from '../pack.ts';
import type { PackStore } from '../pack-store.ts';

export const aLevel = (digit: string, rowBytes = 1000): PackLevel => ({ key: digit.repeat(64), name: digit, rowBytes });

/** A pack in which the row of sample n is filled with n. */
export function aPack(level: PackLevel, ...samples: number[]): Pack {
  const origin = { check: '0'.repeat(32), machine: '0'.repeat(32) };
  const rows = samples.map((n) => [String(n).padStart(32, '0'), new Uint8Array(level.rowBytes).fill(n)] as const);
  return encodePack(level, { origin, rowSeconds: 0 }, new Map(rows));
}

export function packStoreContract(subject: string, open: (context: TestContext) => Promise<PackStore>): void {
  test(`${subject} lists a written pack under its level, and reads its ranges in the requested order`, async (context) => {
    const [store, level] = [await open(context), aLevel('a', 700_000)];
    const { name, bytes } = aPack(level, 1, 2, 3);
    assert.deepEqual([await store.list(level), await store.reserve([level.key], bytes.length)], [[], bytes.length]);
    assert.equal(await store.write(level, { name, bytes: bytes.slice() }), null);
    assert.deepEqual([await store.list(level), await store.list(aLevel('b'))], [[name], []]);
    for (const ranges of [[indexRange(level, name)], [2, 0, 1].map((row) => rowRange(level, name, row))]) {
      const expected = ranges.map((range) => bytes.slice(range.offset, range.offset + range.bytes));
      assert.deepEqual(await store.read(level, ranges), expected);
    }
  });

  test(`${subject} returns null for the ranges of a missing pack, and for those past the end of one`, async (context) => {
    const [store, level] = [await open(context), aLevel('a')];
    const [stored, missing] = [aPack(level, 1), aPack(level, 2)];
    await store.write(level, stored);
    const row = rowRange(level, stored.name, 0);
    const found = await store.read(level, [rowRange(level, missing.name, 0), { ...row, bytes: row.bytes + 1 }, row]);
    assert.deepEqual(
      found.map((bytes) => bytes?.[0] ?? null),
      [null, null, 1],
    );
    assert.deepEqual(await store.read(level, [indexRange(level, missing.name)]), [null]);
  });
}
