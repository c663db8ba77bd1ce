// A fault is a temporary disruption that is injected into an active run, and that the run must survive.

import type { SeededRandom } from '../../sim/random.ts';
import type { RunUnderTest } from './run-under-test.ts';

export interface InjectedFault {
  /** For example, `trainer 4711 is stopped for 1.2 s`. */
  readonly description: string;
  /** The pids of the only processes that this fault may cause to be lost. */
  readonly victims: readonly number[];
  /** Resolves when the fault or the run has ended. */
  readonly healed: Promise<void>;
}

export type Trigger = { readonly delayMilliseconds: number } & (
  | { readonly step: number }
  /** The n-th event of that kind, from 1. */
  | { readonly event: string; readonly nth: number }
);

export interface Fault {
  readonly kind: string;
  /** Set if the fault has an effect only at this time. */
  readonly when?: Trigger;
  /** False if this machine or user cannot inject the fault. */
  isPossible(): Promise<boolean>;
  /** Returns null if the fault has no target. */
  inject(run: RunUnderTest, random: SeededRandom): Promise<InjectedFault | null>;
}

export const always = async (): Promise<boolean> => true;
export const atOnce: Promise<void> = Promise.resolve();
