import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { fc } from '../../../test/support/fast-check.ts';
import { semaphore } from './semaphore.ts';

test('the semaphore starts tasks in order and within its capacity, even if some tasks fail', async () => {
  const tasks = fc.array(fc.record({ weight: fc.integer({ min: 1, max: 12 }), fails: fc.boolean() }));
  const property = fc.asyncProperty(tasks, async (all) => {
    const run = semaphore(10);
    const started: number[] = [];
    let used = 0;
    const running = all.map(({ weight, fails }, index) =>
      run(weight, async () => {
        used += weight;
        if (used <= 10 || used === weight) started.push(index);
        await turn();
        used -= weight;
        if (fails) throw new Error('failed');
      }),
    );
    await Promise.allSettled(running);
    assert.deepEqual(started, [...all.keys()]);
  });
  await fc.assert(property);
});

test('the semaphore runs tasks concurrently while they fit its capacity', () => {
  const run = semaphore(10);
  const started: number[] = [];
  for (const weight of [4, 6, 1]) void run(weight, async () => started.push(weight));
  assert.deepEqual(started, [4, 6]);
});
