// A lock file that lets one trainer download a blob while others with the same cache wait. The owner touches the file
// periodically, so a dead owner's lock goes stale. This also works across containers that cannot see each other's
// processes. The lock is only an optimization: if two trainers both think they own it, they download to separate files.

import { rm, stat, utimes } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { createExclusive } from '@thaw/common/system/write-file.ts';

export interface LockTiming {
  readonly pollMilliseconds: number;
  /** How long the lock file may go untouched before its owner is presumed dead. */
  readonly staleMilliseconds: number;
}

export const defaultLockTiming: LockTiming = { pollMilliseconds: 200, staleMilliseconds: 10_000 };

/** Owners touch the lock file this many times per `staleMilliseconds`. */
const touchesPerStale = 10;

export interface HostWork {
  /** Whether another process has already done the work. */
  isDone(): Promise<boolean>;
  work(): Promise<void>;
}

/**
 * Does the work unless another process of the host does it. Resolves when it is done. Throws what `work` throws, and
 * StorageFailed.
 */
export async function onePerHost(
  file: string,
  { isDone, work }: HostWork,
  timing: LockTiming = defaultLockTiming,
): Promise<void> {
  // The timeout counts polls instead of elapsed time, because a paused machine stalls the owner too.
  const pollsMax = timing.staleMilliseconds / timing.pollMilliseconds;
  let lastTouch = { modified: Number.NaN, polls: 0 };
  while (!(await isDone())) {
    if (await createExclusive(file, '', 'starting a blob download')) {
      await asOwner(file, timing, async () => {
        if (!(await isDone())) await work();
      });
      return;
    }
    const modified = (await stat(file).catch(() => null))?.mtimeMs ?? Number.NaN;
    if (modified !== lastTouch.modified) lastTouch = { modified, polls: 0 };
    else if (++lastTouch.polls > pollsMax) await rm(file, { force: true });
    await delay(timing.pollMilliseconds);
  }
}

async function asOwner(file: string, { staleMilliseconds }: LockTiming, work: () => Promise<void>): Promise<void> {
  const touchTimer = setInterval(() => {
    const now = new Date();
    utimes(file, now, now).catch(() => undefined);
  }, staleMilliseconds / touchesPerStale);
  try {
    await work();
  } finally {
    clearInterval(touchTimer);
    await rm(file, { force: true });
  }
}
