import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DecodingShell } from './decoding-shell.ts';
import type { DecodingShells } from './decoding-shells.ts';
import { GatheredWork } from './gathered-work.ts';

/** Shells that run nothing: what they would do is the work itself. */
function shells(atOnce: number, hasProgram = true): DecodingShells {
  const use = async <T>(work: (shell: DecodingShell) => Promise<T>): Promise<T> => {
    if (!hasProgram) throw new Error('there is no ffmpeg');
    return work({} as DecodingShell);
  };
  return { atOnce, use } as DecodingShells;
}

test('divides what is asked for at once among the shells, a few videos in each run', async () => {
  const runs: number[][] = [];
  const work = new GatheredWork<number, number>(shells(2), async (_shell, requests) => {
    runs.push([...requests]);
    return requests.map((request) => 10 * request);
  });
  const asked = Array.from({ length: 17 }, (_, i) => i);
  assert.deepEqual(await Promise.all(asked.map((one) => work.ask(one))), asked.map((one) => 10 * one)); // biome-ignore format: one line
  assert.deepEqual(runs.map(({ length }) => length), [7, 5, 3, 1, 1]); // biome-ignore format: one line
});

test('a run that fails, and a shell that cannot be had, leave the work to others', async () => {
  const work = new GatheredWork<number, number>(shells(1), async (_shell, requests) => {
    if (requests.includes(3)) throw new Error('broken');
    return requests;
  });
  assert.deepEqual(await Promise.all([1, 2, 3].map((one) => work.ask(one))), [null, null, null]);
  assert.deepEqual(await Promise.all([1, 2].map((one) => work.ask(one))), [1, 2]);
  const nowhere = new GatheredWork<number, number>(shells(1, false), async (_shell, requests) => requests);
  assert.deepEqual(await Promise.all([1, 2].map((one) => nowhere.ask(one))), [null, null]);
});

test('a request that a run does not answer is left to be done alone, and the others are not', async () => {
  const work = new GatheredWork<number, number>(shells(1), async () => [0, null]);
  assert.deepEqual(await Promise.all([1, 2, 3].map((one) => work.ask(one))), [0, null, null]);
});
