// The discrete-event clock, which jumps from one event to the next. Simultaneous events run in scheduling order, so
// runs are deterministic.

interface ScheduledEvent {
  readonly at: number;
  readonly order: number;
  readonly happen: () => void;
}

export class VirtualTime {
  /** Milliseconds. */
  now = 0;
  #asked = 0;
  /** A binary heap: the first one is due next. */
  readonly #due: ScheduledEvent[] = [];

  after(milliseconds: number, happen: () => void): void {
    this.#due.push({ at: this.now + milliseconds, order: this.#asked++, happen });
    this.#rise(this.#due.length - 1);
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const next = this.#due[0];
    if (!next) return false;
    const last = this.#due.pop() as ScheduledEvent;
    if (this.#due.length > 0) {
      this.#due[0] = last;
      this.#sink(0);
    }
    this.now = next.at;
    next.happen();
    return true;
  }

  #rise(from: number): void {
    for (let i = from; i > 0; ) {
      const parent = (i - 1) >> 1;
      if (!this.#swapped(parent, i)) return;
      i = parent;
    }
  }

  #sink(from: number): void {
    for (let i = from; ; ) {
      const [left, right] = [2 * i + 1, 2 * i + 2];
      if (left >= this.#due.length) return;
      const child = right < this.#due.length && this.#isBefore(right, left) ? right : left;
      if (!this.#swapped(i, child)) return;
      i = child;
    }
  }

  #swapped(above: number, below: number): boolean {
    if (!this.#isBefore(below, above)) return false;
    const [a, b] = [this.#due[above] as ScheduledEvent, this.#due[below] as ScheduledEvent];
    this.#due[above] = b;
    this.#due[below] = a;
    return true;
  }

  #isBefore(i: number, j: number): boolean {
    const [a, b] = [this.#due[i] as ScheduledEvent, this.#due[j] as ScheduledEvent];
    return a.at < b.at || (a.at === b.at && a.order < b.order);
  }
}
