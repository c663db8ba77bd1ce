import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Demand, Level, SampleRef } from '../level.ts';
import { type MemoryRows, memoryRows } from './memory-rows.ts';

const rowBytes = 10;
const first: Level = { key: 'a', name: 'first', rowBytes };
const second: Level = { key: 'b', name: 'second', rowBytes };

const refs = (count: number): SampleRef[] =>
  Array.from({ length: count }, (_, index) => ({ set: 'train', index, view: 0 }));
const wants = (level: Level, count: number): Demand => ({ level, refs: refs(count) });

function fill(rows: MemoryRows, level: Level, count: number): void {
  rows.put(
    level,
    refs(count).map((ref) => [ref, new Uint8Array(rowBytes)]),
  );
}

/** Indices of the samples whose rows a level holds. */
const heldBy = (rows: MemoryRows, level: Level): number[] =>
  refs(9).flatMap((ref) => (rows.get(level, ref) ? [ref.index] : []));

describe("a four-entry memory cache that holds three entries of one layer's features", () => {
  for (const [what, demands, expected] of [
    ['gives one entry to a lower-priority layer', [wants(first, 3), wants(second, 4)], [[0, 1, 2], [0]]],
    ['gives all entries to a higher-priority layer', [wants(second, 4), wants(first, 3)], [[], [0, 1, 2, 3]]],
    [
      'keeps the newest entries of a layer that is no longer requested',
      [wants(second, 2)],
      [
        [1, 2],
        [0, 1],
      ],
    ],
  ] as const) {
    it(what, () => {
      const rows = memoryRows(4 * rowBytes);
      rows.reserveLevels([wants(first, 3)]);
      fill(rows, first, 3);
      rows.reserveLevels(demands);
      fill(rows, second, 4);
      assert.deepEqual([heldBy(rows, first), heldBy(rows, second)], expected);
      assert.equal(rows.bytes, 4 * rowBytes);
    });
  }
});

it('the memory cache frees the features of layers that are no longer needed', () => {
  const rows = memoryRows(2.5 * rowBytes);
  const [bad, good] = refs(2) as [SampleRef, SampleRef];
  const row = new Uint8Array(rowBytes).fill(1);
  rows.reserveLevels([wants(first, 3)]);
  rows.put(first, [
    [bad, 'bad'],
    [good, row],
  ]);
  row.fill(2);
  assert.deepEqual([rows.roomFor(first), rows.get(first, bad), rows.get(first, good)?.[0]], [1, 'bad', 1]);
  rows.retain([first]);
  assert.equal(rows.bytes, rowBytes);
  rows.reserveLevels([wants(second, 3)]);
  assert.deepEqual([rows.bytes, rows.roomFor(second)], [0, 2]);
  fill(rows, second, 3);
  rows.retain([first]);
  assert.deepEqual([rows.bytes, heldBy(rows, second)], [0, []]);
});

it('the memory cache copies a Buffer view, so that the larger backing buffer can be freed', () => {
  const rows = memoryRows(1e6);
  const ref = { set: 'train', index: 0, view: 0 } as const;
  rows.reserveLevels([wants(first, 1)]);
  rows.put(first, [[ref, Buffer.alloc(1000).subarray(0, rowBytes)]]);
  assert.equal((rows.get(first, ref) as Uint8Array).buffer.byteLength, rowBytes);
});
