// Measures the recent read throughput, which limits prefetching. Samples further ahead are not downloaded yet, because
// they may be reassigned to another trainer.

const periodMilliseconds = 1000;

export class ReadThroughput {
  readonly #monotonic: () => number;
  /** Bytes read in the previous period, and so far in the current one. */
  #before = 0;
  #now = 0;
  #began = Number.NEGATIVE_INFINITY;

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  record(bytes: number): void {
    this.#turn();
    this.#now += bytes;
  }

  /** Bytes read in the last one to two seconds. */
  get recentBytes(): number {
    this.#turn();
    return this.#before + this.#now;
  }

  /** Starts a new measuring period if the current one is over. */
  #turn(): void {
    const time = this.#monotonic();
    const periods = (time - this.#began) / periodMilliseconds;
    if (periods < 1) return;
    this.#before = periods < 2 ? this.#now : 0;
    this.#now = 0;
    this.#began = time;
  }
}
