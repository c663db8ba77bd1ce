import assert from 'node:assert/strict';
import { test } from 'node:test';
import { wayLines } from './way-lines.ts';

const way = (name: string, epochSeconds: number | null) => {
  return { name, epochSeconds, memoryBytes: 6e9, trainableParameters: 1e6, brokerBytesPerStep: 226.8e6 };
};

test('ways to train are compared within 80 columns, with the connection that their times are for', () => {
  const ways = [way('the last 2 blocks', 451), way('all layers', 1689)];
  for (const [trainers, head] of [
    [1, /an epoch$/],
    [2, /an epoch over 1 Gbit\/s$/],
  ] as const) {
    const lines = wayLines(ways, trainers);
    assert.match(lines[1] ?? '', head);
    assert.match(lines.at(-1) ?? '', /^better for \d trainers?: the last 2 blocks; /);
    assert.ok(lines.every(({ length }) => length <= 80));
  }
});

test('where no time is known, it is said how to measure it', () => {
  assert.match(wayLines([way('adapters', null), way('all layers', null)], 2).at(-1) ?? '', /--measure/);
  assert.deepEqual(wayLines([way('adapters', null)], 2), []);
});

test('each way has what it sends, its memory and its time, and a single trainer sends nothing', () => {
  const ways = [way('adapters', 12.34), way('the last block', 451), way('all layers', null)];
  assert.deepEqual(wayLines(ways, 2).slice(2, -1), [
    'adapters           226.8 MB           6.0 GB             about 12.3 s',
    'the last block     226.8 MB           6.0 GB             about 7:31',
    'all layers         226.8 MB           6.0 GB             not known',
  ]);
  assert.match(wayLines(ways, 1)[2] ?? '', /^adapters +nothing +6\.0 GB/);
});
