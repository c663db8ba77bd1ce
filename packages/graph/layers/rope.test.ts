// Expected angles follow Su et al. (2021), and Llama 3.1's RoPE scaling, which classifies each frequency by its number
// of rotations over the original context length.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { anglesAt, type RopeConfig } from './rope.ts';

/**
 * Llama 3.1's factors, with an original context length over which the highest frequency (one radian per position) makes
 * this many rotations.
 */
const llama3 = (turns: number): RopeConfig => ({
  base: 10_000,
  scaling: { kind: 'llama3', factor: 8, low: 1, high: 4, places: turns * 2 * Math.PI },
});

for (const [what, facts, expected] of [
  ['are powers of the base', { base: 10_000 }, [1, 0.01]],
  [
    'are divided by the factor with linear scaling',
    { base: 10_000, scaling: { kind: 'linear', factor: 4 } },
    [1 / 4, 0.01 / 4],
  ],
  ['in the high band are unchanged by Llama 3 scaling', llama3(500), [1, 0.01]],
  ['in the low band are divided by the factor with Llama 3 scaling', llama3(5), [1, 0.01 / 8]],
  ['in the middle band are interpolated by Llama 3 scaling', llama3(2.5), [(1 + 1 / 8) / 2, 0.01 / 8]],
] as const satisfies readonly [string, RopeConfig, readonly number[]][]) {
  test(`RoPE frequencies ${what}`, async () => {
    await tf.setBackend('cpu');
    const layer = { path: 'rotary', kind: 'Rotary', config: { ...facts, heads: 2 } };
    // Two heads of two pairs each, at the third position.
    const { cosines, sines } = anglesAt(tf, layer, { before: 2, count: 1, width: 8 });
    const [c, s] = [cosines.dataSync(), sines.dataSync()];
    for (const [pair, step] of expected.entries()) {
      const angle = Math.atan2(s[pair] as number, c[pair] as number);
      assert.ok(Math.abs(angle - 2 * step) < 1e-6, `pair ${pair}: found ${angle}; expected ${2 * step}`);
    }
  });
}
