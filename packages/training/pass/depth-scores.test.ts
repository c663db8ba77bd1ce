import assert from 'node:assert/strict';
import { it } from 'node:test';
import { compileChangedPrograms } from '../../setup/set-up.mjs';
import { startScoring } from './depth-scores.ts';

it('the probes are fitted again only if the features have changed', async () => {
  await compileChangedPrograms();
  const rows = new Map<string, Uint8Array>();
  const store = {
    discoverTrusted: async () => undefined,
    read: async ({ key }: { key: string }) => [rows.get(key)],
    reserveSpare: async () => true,
    write: ({ key }: { key: string }, [[, row]]: [[unknown, Uint8Array]]) => rows.set(key, row),
    flush: async () => undefined,
  };
  const score = async (seed: number) => {
    const samples = Array.from({ length: 16 }, (_, row) => ({ fold: (row >> 1) % 4, labels: [row % 2] }));
    const features = Float32Array.from({ length: 16 * 8 }, (_, i) => ((i >> 3) % 2) + 0.1 * Math.sin(seed * i));
    const problem = { features, shape: [2, 4], samples, poolings: ['mean'], classes: 2, hasTags: false, penalty: 1 };
    let isFitted = false;
    const pause = async () => {
      isFitted = true;
    };
    const scored = await startScoring(problem as never, { store, ref: {}, pause } as never);
    await scored.keep();
    return { scores: await scored.scores, isFitted };
  };
  const first = await score(1);
  assert.deepEqual(first, { scores: [{ score: 1, samples: 16 }], isFitted: true });
  assert.deepEqual(await score(1), { ...first, isFitted: false });
  assert.equal((await score(2)).isFitted, true);
});
