// Counts the unfinished transfers from one source, so that a heartbeat can tell waiting from hanging.

export class PendingWork {
  #count = 0;

  get isBusy(): boolean {
    return this.#count > 0;
  }

  during<T>(work: Promise<T>): Promise<T> {
    this.#count += 1;
    return work.finally(() => {
      this.#count -= 1;
    });
  }
}
