// Logs a run's metrics to MLflow in the background. Updates that fail are queued and retried, with one warning.

import { setTimeout as delay } from 'node:timers/promises';
import { reasonOf } from '@thaw/common/network/fetch-failure.ts';
import type { Tracker } from '../tracker.ts';
import { ArtifactsRefusal, type MlflowRunOptions, openMlflowRun } from './mlflow-run.ts';
import { MlflowRefusal } from './mlflow-store.ts';
import { type MlflowUpdate, mergeUpdates, mlflowUpdates } from './mlflow-updates.ts';

export interface MlflowOptions extends MlflowRunOptions {
  readonly warn: (message: string) => void;
  /** Delay after a successful request. `retryMilliseconds` is the delay after a failed one. */
  readonly paceMilliseconds?: number;
  readonly retryMilliseconds?: number;
}

/** Maximum number of queued requests, of up to 1,000 metrics each. The oldest are dropped first. */
const requestsMax = 1000;
/** Flush timeout at the end of a run, for a reachable and an unreachable server. */
const closingMilliseconds = { answering: 10_000, away: 2000 } as const;

export async function openMlflowTracker(options: MlflowOptions): Promise<Tracker> {
  const { warn, location, paceMilliseconds = 2000, retryMilliseconds = 15_000 } = options;
  const run = await openMlflowRun(options);
  const waiting: MlflowUpdate[] = [];
  const closing = new AbortController();
  let lastQueued = run.sequence;
  let sending: Promise<void> | null = null;
  let isUnreachable = false;
  let isWarned = false;
  const warnOnce = (message: string): void => {
    if (!isWarned) warn(message);
    isWarned = true;
  };

  /** Sends an update. Returns false if it must be retried. */
  const trySend = async (update: MlflowUpdate): Promise<boolean> => {
    try {
      await run.send(update);
      isUnreachable = false;
      return true;
    } catch (thrown) {
      const reason = reasonOf(thrown);
      // A rejected update would be rejected again and block the queue forever.
      const isRefused = thrown instanceof MlflowRefusal;
      isUnreachable = !isRefused;
      const later = isRefused ? 'the rejected values are skipped' : 'logging will be retried';
      if (thrown instanceof ArtifactsRefusal) warn(`MLflow at ${location}: ${reason}`);
      else warnOnce(`MLflow at ${location}: ${reason}; training continues, and ${later}`);
      return isRefused;
    }
  };
  const sendAll = async (): Promise<void> => {
    for (let next = waiting[0]; next; next = waiting[0]) {
      const isDone = await trySend(next);
      if (isDone) waiting.splice(waiting.indexOf(next), 1);
      else if (closing.signal.aborted) return;
      const pause = isDone ? paceMilliseconds : retryMilliseconds;
      await delay(pause, undefined, { signal: closing.signal, ref: false }).catch(() => undefined);
    }
  };
  const send = (): void => {
    sending ??= sendAll().finally(() => {
      sending = null;
    });
  };
  const enqueue = (update: MlflowUpdate): void => {
    // The first update may be in flight.
    const last = waiting.length > 1 ? waiting.pop() : undefined;
    const merged = last && mergeUpdates(last, update);
    waiting.push(...(merged ? [merged] : [...(last ? [last] : []), update]));
    if (waiting.length > requestsMax) waiting.splice(1, 1);
  };

  return {
    async add(news) {
      for (const update of mlflowUpdates(news, lastQueued)) enqueue(update);
      lastQueued = Math.max(lastQueued, news.events.at(-1)?.event.sequence ?? 0);
      if (waiting.length > 0) send();
    },
    async close() {
      closing.abort();
      if (waiting.length > 0) send();
      const timeoutMilliseconds = closingMilliseconds[isUnreachable ? 'away' : 'answering'];
      await Promise.race([sending, delay(timeoutMilliseconds, undefined, { ref: false })]);
      if (waiting.length > 0) warn(`could not log the run's outcome to MLflow at ${location}; see the output folder`);
    },
  };
}
