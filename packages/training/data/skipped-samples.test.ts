import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SkippedSamples } from './skipped-samples.ts';

const listing = (recovery: string, ...indices: number[]) => ({ splits: [{ name: 'train', indices }], recovery });

test("a trainer keeps its own skipped samples until a recovery, and then only the directive's", () => {
  const skipped = new SkippedSamples();
  skipped.add('train', [1]);
  assert.deepEqual([skipped.follow(listing('', 2)), skipped.key], [false, 'train/1,train/2']);
  assert.deepEqual([skipped.follow(listing('1.1', 2)), skipped.key], [true, 'train/2']);
});

test('an incomplete block is loaded again only if samples have recovered during its load', async () => {
  const [skipped, results] = [new SkippedSamples(), [false, false, true]];
  const load = skipped.reloading(async () => ({ input: new Uint8Array(), present: results.splice(0, 1) }));
  assert.deepEqual((await load([])).present, [false]);
  const loading = load([]);
  skipped.follow(listing('1.1'));
  assert.deepEqual((await loading).present, [true]);
});
