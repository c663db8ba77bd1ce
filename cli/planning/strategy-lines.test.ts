import assert from 'node:assert/strict';
import { test } from 'node:test';
import { strategyLines } from './strategy-lines.ts';

const way = (name: string, epochSeconds: number | null) => {
  return { name, epochSeconds, memoryBytes: 6e9, trainableParameters: 1e6, brokerBytesPerStep: 226.8e6 };
};

test('the fine-tuning strategy table fits 80 columns and names the assumed bandwidth', () => {
  const ways = [way('the last 2 blocks', 451), way('all layers', 1689)];
  for (const [trainers, head] of [
    [1, /epoch time$/],
    [2, /epoch at 1 Gbit\/s$/],
  ] as const) {
    const lines = strategyLines(ways, trainers);
    assert.match(lines[1] ?? '', head);
    assert.match(lines.at(-1) ?? '', /^recommended for \d trainers?: the last 2 blocks; /);
    assert.ok(lines.every(({ length }) => length <= 80));
  }
});

test('the fine-tuning strategy table suggests --measure if epoch times are unknown', () => {
  assert.match(strategyLines([way('adapters', null), way('all layers', null)], 2).at(-1) ?? '', /--measure/);
  assert.deepEqual(strategyLines([way('adapters', null)], 2), []);
});

test("the fine-tuning strategy table shows each strategy's network traffic, memory use and time", () => {
  const ways = [way('adapters', 12.34), way('the last block', 451), way('all layers', null)];
  assert.deepEqual(strategyLines(ways, 2).slice(2, -1), [
    'adapters           226.8 MB           6.0 GB             about 12.3 s',
    'the last block     226.8 MB           6.0 GB             about 7:31',
    'all layers         226.8 MB           6.0 GB             unknown',
  ]);
  assert.match(strategyLines(ways, 1)[2] ?? '', /^adapters +none +6\.0 GB/);
});
