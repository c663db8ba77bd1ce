import assert from 'node:assert/strict';
import { it } from 'node:test';
import { shardScale } from './shard-scale.ts';

it('a batch of 256 keeps gradient elements from 1e-6 on, and its sum cannot overflow', () => {
  for (const shards of [16, 64, 128]) {
    const { elementMax, unit } = shardScale({ shards, statistics: { layout: [], samplesMax: 256 } } as never);
    assert.equal(Math.round(1e-6 * unit), 1);
    assert.ok(shards * elementMax * unit <= 2 ** 30);
  }
});
