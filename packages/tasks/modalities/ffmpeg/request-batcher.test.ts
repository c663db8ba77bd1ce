import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { DecodingShell } from './decoding-shell.ts';
import type { DecodingShells } from './decoding-shells.ts';
import { RequestBatcher } from './request-batcher.ts';

/** Fake shells that only call the work function. */
function shells(atOnce: number, hasProgram = true): DecodingShells {
  const use = async <T>(work: (shell: DecodingShell) => Promise<T>): Promise<T> => {
    if (!hasProgram) throw new Error('there is no ffmpeg');
    return work({} as DecodingShell);
  };
  return { atOnce, use } as DecodingShells;
}

test('concurrent video decoding requests are split into small batches across the decoder processes', async () => {
  const runs: number[][] = [];
  const work = new RequestBatcher<number, number>(shells(2), async (_shell, requests) => {
    runs.push([...requests]);
    return requests.map((request) => 10 * request);
  });
  const asked = Array.from({ length: 17 }, (_, i) => i);
  assert.deepEqual(await Promise.all(asked.map((one) => work.submit(one))), asked.map((one) => 10 * one)); // biome-ignore format: one line
  assert.deepEqual(runs.map(({ length }) => length), [7, 5, 3, 1, 1]); // biome-ignore format: one line
});

test('requests that keep arriving share a run', async () => {
  const runs: number[] = [];
  const work = new RequestBatcher<number, number>(shells(1), async (_shell, requests) => {
    runs.push(requests.length);
    return requests;
  });
  const results = [work.submit(0)];
  // Timers of one duration fire in order, so each request arrives in another pause.
  for (const request of [1, 2, 3]) {
    const later = delay(4);
    results.push(work.submit(request));
    await later;
  }
  assert.deepEqual([await Promise.all(results), runs], [[0, 1, 2, 3], [4]]);
});

test('when a batch of decoding requests throws, each caller gets null so that it can retry individually', async () => {
  const work = new RequestBatcher<number, number>(shells(1), async (_shell, requests) => {
    if (requests.includes(3)) throw new Error('broken');
    return requests;
  });
  assert.deepEqual(await Promise.all([1, 2, 3].map((one) => work.submit(one))), [null, null, null]);
  assert.deepEqual(await Promise.all([1, 2].map((one) => work.submit(one))), [1, 2]);
  const nowhere = new RequestBatcher<number, number>(shells(1, false), async (_shell, requests) => requests);
  assert.deepEqual(await Promise.all([1, 2].map((one) => nowhere.submit(one))), [null, null]);
});

test('a partly failed decoding batch still returns the results of the successful requests', async () => {
  const work = new RequestBatcher<number, number>(shells(1), async () => [0, null]);
  assert.deepEqual(await Promise.all([1, 2, 3].map((one) => work.submit(one))), [0, null, null]);
});
