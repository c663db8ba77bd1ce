// Pauses a process, like SIGSTOP. Its events are queued and run when it resumes.

export class ProcessPause {
  #kept: (() => void)[] | null = null;

  get isStopped(): boolean {
    return this.#kept !== null;
  }

  stop(): void {
    this.#kept ??= [];
  }

  /** Returns whether the action was queued. */
  keeps(happen: () => void): boolean {
    this.#kept?.push(happen);
    return this.#kept !== null;
  }

  /** Resumes, and calls `run` for each queued action in order. */
  wake(run: (happen: () => void) => void): void {
    const kept = this.#kept ?? [];
    this.#kept = null;
    for (const happen of kept) run(happen);
  }
}
