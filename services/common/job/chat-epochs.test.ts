import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJobFile } from './parse.ts';
import { resolveStages } from './resolve.ts';

test('a small dataset gets more epochs for chat, but not for language modeling', () => {
  const epochsOf = (task: string, rows: number, more = ''): unknown => {
    const text = `task: ${task}\nmodel: {source: 'hf:a/b', adapters: {rank: 8}}\ndata: {source: 'file:a.jsonl', shards: 4}\n${more}`;
    const { spec } = parseJobFile(text, 'a.yaml').job;
    const labels = { names: [], values: new Uint32Array(rows) };
    const [{ length } = { length: null }, ...others] = resolveStages(spec, { blocks: 6, labels });
    assert.equal(others.length, 0);
    return length;
  };
  for (const [rows, epochs] of [[20, 10], [150, 6], [160, 5], [5000, 3]] as const) // biome-ignore format: a table
    assert.deepEqual(epochsOf('chat', rows), { kind: 'epochs', epochs }, `${rows} rows`);
  assert.deepEqual(epochsOf('languageModeling', 20), { kind: 'epochs', epochs: 3 });
  const said = 'train: {schedule: {preset: full, epochs: 2}}';
  assert.deepEqual(epochsOf('chat', 20, said), { kind: 'epochs', epochs: 2 });
});
