// Tracks a FineTuneJob or FineTuneSweep with `kubectl get --watch`, reopening the watch whenever the API server closes
// it.

import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ClusterObject, type ObjectRef, readObject } from './cluster-job.ts';
import type { KubectlProcess } from './kubectl.ts';

export interface WatchedObject<T> {
  /** The newest state; null once the object is deleted. */
  readonly now: T | null;
  /** Resolves at the next change. */
  changed(): Promise<void>;
  stop(): void;
}

interface WatchEvent<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: T;
}

const reopenMilliseconds = 1000;

export function watchObject<T extends ClusterObject>(named: ObjectRef, first: T): WatchedObject<T> {
  const { kubectl, name, resource } = named;
  let now: T | null = first;
  const stopping = new AbortController();
  const { signal } = stopping;
  let running: KubectlProcess | null = null;
  let waiting: (() => void)[] = [];
  const update = (found: T | null): void => {
    // A different UID means that the object was deleted and recreated.
    now = found?.metadata.uid === first.metadata.uid ? found : null;
    for (const resolve of waiting) resolve();
    waiting = [];
  };
  const watch = async (): Promise<void> => {
    running = kubectl.start(['get', resource, name, '--watch', '--output-watch-events', '--output=json']);
    createInterface({ input: running.output }).on('line', (line) => {
      const event = JSON.parse(line) as WatchEvent<T>;
      if (event.type === 'ADDED' || event.type === 'MODIFIED') update(event.object);
      if (event.type === 'DELETED') update(null);
    });
    await running.ended;
  };
  const keepWatching = async (): Promise<void> => {
    while (now !== null) {
      await watch();
      if (signal.aborted) return;
      // The object may have been deleted in the meantime. An unreachable cluster is retried later.
      await readObject<T>(named).then(update, (thrown: unknown) => {
        if (toThawError(thrown).code === 'Cancelled') throw thrown;
      });
      await delay(reopenMilliseconds, undefined, { signal });
    }
  };
  keepWatching().catch((thrown: unknown) => {
    if (!signal.aborted && toThawError(thrown).code !== 'Cancelled') throw thrown;
  });
  return {
    get now() {
      return now;
    },
    changed: () =>
      new Promise((resolve) => {
        waiting.push(resolve);
      }),
    stop() {
      stopping.abort();
      running?.stop();
    },
  };
}

/** The first state for which `predicate` returns true. Throws NotRunning when the object is deleted. */
export async function untilObject<T extends ClusterObject>(
  named: ObjectRef,
  first: T,
  predicate: (now: T) => boolean,
): Promise<T> {
  const watched = watchObject(named, first);
  try {
    for (;;) {
      const { now } = watched;
      if (now === null) throw new ThawError('NotRunning', `the ${first.kind} ${named.name} was deleted`);
      if (predicate(now)) return now;
      await watched.changed();
    }
  } finally {
    watched.stop();
  }
}
