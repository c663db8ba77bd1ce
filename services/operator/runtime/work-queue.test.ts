import assert from 'node:assert/strict';
import { it } from 'node:test';
import { settled } from '../testing/api-server.ts';
import { workQueue } from './work-queue.ts';

it('the work queue runs each key serially, deduplicates waiting keys, and limits concurrency', async () => {
  const begun: string[] = [];
  const ends = new Map<string, () => void>();
  const work = (key: string) =>
    new Promise<void>((resolve) => {
      begun.push(key);
      ends.set(key, resolve);
    });
  const queue = workQueue({ work, workers: 2 });
  const begunAfter = async (change: () => void): Promise<string> => {
    change();
    await settled();
    return begun.splice(0).join();
  };
  const adding = (keys: string) => () => [...keys].map(queue.add);
  const ending = (key: string) => () => ends.get(key)?.();
  assert.equal(await begunAfter(adding('aa')), 'a');
  assert.equal(await begunAfter(adding('aabc')), 'b');
  assert.equal(await begunAfter(ending('b')), 'c');
  assert.equal(await begunAfter(ending('a')), 'a');
  assert.equal(await begunAfter(ending('a')), '');
});
