// A process's clocks: a monotonic clock with drift, which also affects its timers, and a wall clock that may jump at
// any time. No decision may depend on either.

import type { VirtualTime } from './virtual-time.ts';

/** The initial wall-clock time, in milliseconds since 1970. */
const wallMilliseconds = 1_800_000_000_000;

export class ProcessClock {
  readonly #time: VirtualTime;
  /** Local seconds per true second. */
  readonly #rate: number;
  #jumped = 0;

  constructor(time: VirtualTime, rate: number) {
    this.#time = time;
    this.#rate = rate;
  }

  monotonic(): number {
    return this.#time.now * this.#rate;
  }

  wall(): number {
    return Math.floor(wallMilliseconds + this.#jumped + this.monotonic());
  }

  /** Shifts the wall clock. */
  jump(milliseconds: number): void {
    this.#jumped += milliseconds;
  }

  /** Converts local milliseconds to true milliseconds. */
  trueMilliseconds(own: number): number {
    return own / this.#rate;
  }
}
