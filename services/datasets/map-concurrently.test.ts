import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { mapConcurrently } from './map-concurrently.ts';

test('a few items are worked on ahead, and their results and errors come in their order', async () => {
  const journal: string[] = [];
  const work = async (item: string): Promise<string> => {
    journal.push(item);
    if (item === 'd') throw new Error('d is torn');
    await turn();
    return item.toUpperCase();
  };
  await assert.rejects(async () => {
    for await (const result of mapConcurrently('abcd', work, 3)) journal.push(result);
  }, /d is torn/);
  assert.equal(journal.join(''), 'abcAdBC');
});
