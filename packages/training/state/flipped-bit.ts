// Fault injection for Thaw's own tests: flips one bit of this trainer's weights after a given step, as faulty memory
// would. The comparison of state digests must detect it. It works only when THAW_TEST_RUN is set.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TrainState } from './train-state.ts';

/** The bit to flip, counted from the lowest: it changes a weight by a millionth or so. */
const flippedBit = 3;

/**
 * Reads THAW_TEST_FLIP_BIT: `trainer-1@40` corrupts trainer-1 after step 40. Returns the step for this trainer, or null
 * if it is not targeted. Throws SettingInvalid outside tests.
 */
export function flipBitAfter(env: NodeJS.ProcessEnv, trainer: string): number | null {
  const text = env.THAW_TEST_FLIP_BIT;
  if (!text) return null;
  const [, name, step] = /^([^@]+)@(\d+)$/.exec(text) ?? [];
  if (env.THAW_TEST_RUN && name !== undefined) return name === trainer ? Number(step) : null;
  const expected = env.THAW_TEST_RUN ? 'the name of a trainer and a step, such as trainer-1@40' : 'it to be unset';
  const why = "it corrupts weights and is only for Thaw's own tests";
  throw new ThawError('SettingInvalid', `THAW_TEST_FLIP_BIT: found "${text}"; expected ${expected}: ${why}`);
}

/** Flips a bit in the first value of the first tensor that was trained. */
export function flipBit(state: TrainState): void {
  for (const { value, updates } of state.values()) {
    if (updates === 0) continue;
    const bits = new Int32Array(value.buffer, value.byteOffset, 1);
    bits[0] = (bits[0] ?? 0) ^ (1 << flippedBit);
    return;
  }
}
