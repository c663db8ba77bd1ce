import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { viewQueues } from './decoding-pool.ts';

it('requests share one limit on decoded samples, in order, and a closed request frees its share', async () => {
  const read: unknown[] = [];
  const enqueue = viewQueues(async (sample) => [String(read.push(sample))], 3);
  const [first, second] = [enqueue(['a', 'b', 'c', 'd']), enqueue(['e', 'f', 'g', 'h'])];
  await turn();
  assert.equal(read.join(''), 'abc');
  assert.deepEqual([await first.take(2), read.join('')], [[['1'], ['2']], 'abcde']);
  first.close();
  assert.deepEqual(await second.take(3), [['5'], ['6'], ['7']]);
});
