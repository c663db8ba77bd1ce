import assert from 'node:assert/strict';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { type LockTiming, onePerHost } from './one-per-host.ts';

const patience: LockTiming = { pollMilliseconds: 5, staleMilliseconds: 250 };

test('if the holder of the per-host lock fails its task, exactly one waiting caller runs the task again', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'lock');
  let [done, atOnce, calls] = [false, 0, 0];
  const work = async (): Promise<void> => {
    calls += 1;
    atOnce += 1;
    assert.equal(atOnce, 1, 'two at once');
    await new Promise((resolve) => setImmediate(resolve));
    atOnce -= 1;
    if (calls === 1) throw new Error('the first one fails');
    done = true;
  };
  const all = Array.from({ length: 4 }, () => onePerHost(file, { isDone: async () => done, work }, patience));
  const failed = (await Promise.allSettled(all)).filter(({ status }) => status === 'rejected');
  assert.deepEqual([calls, failed.length], [2, 1]);
  assert.deepEqual(await readdir(folder), []);
});

test('the per-host lock is taken over from a dead owner, but not from a slow one', async (context) => {
  const file = path.join(await temporaryFolder(context), 'lock');
  let [done, calls] = [false, 0];
  const isDone = async (): Promise<boolean> => done;
  const work = async (): Promise<void> => {
    calls += 1;
  };
  let waiter: Promise<void> | undefined;
  const longWork = async (): Promise<void> => {
    waiter = onePerHost(file, { isDone, work }, patience);
    // Longer than a dead owner is waited for.
    await new Promise((resolve) => setTimeout(resolve, 3 * patience.staleMilliseconds));
    done = true;
  };
  await onePerHost(file, { isDone, work: longWork }, patience);
  await waiter;
  assert.equal(calls, 0);
  done = false;
  await writeFile(file, '');
  await onePerHost(file, { isDone, work }, patience);
  assert.equal(calls, 1);
});
