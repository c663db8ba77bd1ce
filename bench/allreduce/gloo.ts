// PyTorch's Gloo all-reduce on this machine: the baseline of the all-reduce benchmark.

import { fileURLToPath } from 'node:url';
import type { Python } from '../../test/support/python.ts';
import type { Host } from './hosts.ts';

export interface GlooRounds {
  readonly members: number;
  readonly megabytes: number;
  /** Duration of each round on the slowest member. */
  readonly milliseconds: readonly number[];
}

export interface GlooOptions {
  readonly members: readonly number[];
  readonly megabytes: readonly number[];
  readonly seconds: number;
  /** A fixed number of rounds, instead of as many as take `seconds`. */
  readonly rounds?: number;
  /** Each member's simulated host; loopback by default. */
  readonly hosts?: readonly Host[];
}

export async function runGloo(python: Python, options: GlooOptions): Promise<GlooRounds[]> {
  const script = fileURLToPath(new URL('./gloo.py', import.meta.url));
  const stdout = await python.run(script, [JSON.stringify(options)]);
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '[]') as GlooRounds[];
}
