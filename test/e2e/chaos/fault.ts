// What a fault is: something that is done to a run under way, that ends by itself, and that the run has to outlive.

import type { SeededRandom } from '../../sim/random.ts';
import type { RunUnderTest } from './run-under-test.ts';

export interface Struck {
  /** `trainer 4711 is stopped for 1.2 s`. */
  readonly words: string;
  /** Process numbers of those that may be lost by it; nobody else may. */
  readonly victims: readonly number[];
  /** Resolves when it is over, by itself or because the run is. */
  readonly healed: Promise<void>;
}

export interface Fault {
  readonly kind: string;
  /** False on a machine, or for a user, that cannot do it. */
  isPossible(): Promise<boolean>;
  /** Null where there is nothing to do it to. */
  strike(run: RunUnderTest, chance: SeededRandom): Promise<Struck | null>;
}

export const always = async (): Promise<boolean> => true;
export const atOnce: Promise<void> = Promise.resolve();
