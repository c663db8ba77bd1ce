// A deduplicating work queue of keys to reconcile. Each key is queued at most once and processed by one worker at a
// time.

export interface WorkQueue {
  add(key: string): void;
}

export interface WorkQueueOptions {
  readonly work: (key: string) => Promise<void>;
  /** Number of keys that are worked on at the same time. */
  readonly workers: number;
}

export function workQueue({ work, workers }: WorkQueueOptions): WorkQueue {
  const waiting = new Set<string>();
  const active = new Set<string>();
  const next = (): void => {
    for (const key of waiting) {
      if (active.size >= workers) return;
      if (active.has(key)) continue;
      waiting.delete(key);
      active.add(key);
      void work(key).finally(() => {
        active.delete(key);
        next();
      });
    }
  };
  return {
    add(key) {
      waiting.add(key);
      // Defer to a microtask, so that a batch of changes causes one reconciliation.
      queueMicrotask(next);
    },
  };
}
