// The simulation's only source of randomness: one seed, with a separate stream per purpose so that an extra sample in
// one does not shift the others.

import { philox } from '@thaw/common/random/stream.ts';

const purposes = {
  job: 1,
  faults: 2,
  network: 3,
  pace: 4,
  disk: 5,
  names: 6,
  clocks: 7,
  fuzz: 8,
  sharing: 9,
  mesh: 10,
  rounds: 11,
  uploads: 12,
  idling: 13,
  nodes: 14,
  devices: 15,
  subsets: 16,
  restarts: 17,
  fallback: 18,
  accumulation: 19,
  shards: 28,
  copies: 29,
} as const;

export type Purpose = keyof typeof purposes;

export interface SeededRandom {
  /** An integer in an inclusive range. */
  between(least: number, most: number): number;
  happens(share: number): boolean;
  pick<T>(list: readonly T[]): T;
  /** Hex digits, eight per sampled number. */
  hex(digits: number): string;
}

/** `seed` is an integer below 2^32. */
export function seededRandom(seed: number, purpose: Purpose): SeededRandom {
  const stream = philox(seed, purposes[purpose]);
  return {
    between: (least, most) => least + stream.below(most - least + 1),
    happens: (share) => stream.uniform() < share,
    pick<T>(list: readonly T[]): T {
      return list[stream.below(list.length)] as T;
    },
    hex(digits) {
      let text = '';
      while (text.length < digits) text += stream.uint32().toString(16).padStart(8, '0');
      return text.slice(0, digits);
    },
  };
}
