import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { inStoringOrder } from './job-extractor.ts';

test('a store with room for a tenth of the samples holds a tenth of every shard, and no test sample', () => {
  const refsOf = (set: 'train' | 'test', length: number) =>
    Array.from({ length }, (_, index) => ({ set, index, view: 0 }));
  const stored = inStoringOrder([...refsOf('train', 32_000), ...refsOf('test', 500)]).slice(0, 3200);
  const byShard = groupBy(stored, ({ set, index }) => `${set} ${Math.floor(index / 1000)}`);
  assert.equal(byShard.size, 32);
  for (const { length } of byShard.values()) assert.ok(Math.abs(length - 100) <= 3, String(length));
});
