// Watches a symlink to a trained model, such as that of a recurring job, and reloads the model when the target changes.
// If the new model cannot be loaded, the old one stays in service and loading is retried later.

import { lstat, realpath } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

export interface FollowOptions {
  /** The folder served initially. */
  readonly from: string;
  /** Serves the model in a folder. Throws on failure. */
  readonly serve: (folder: string) => Promise<void>;
  readonly failed: (folder: string, thrown: unknown) => void;
  readonly signal: AbortSignal;
  readonly pollMilliseconds?: number;
}

/** Number of polling intervals to wait after a failure. */
const intervalsAfterFailure = 30;

/** Resolves a symlink. Returns the path itself if it is not a symlink or is dangling. */
export async function linkedFolder(out: string): Promise<string> {
  const isLink = (await lstat(out).catch(() => null))?.isSymbolicLink();
  return isLink ? realpath(out).catch(() => out) : out;
}

/** Resolves once the signal is aborted and no model is loading. */
export async function followLink(out: string, following: FollowOptions): Promise<void> {
  const { serve, failed, signal, pollMilliseconds = 2000 } = following;
  let served = following.from;
  for (let intervals = 1; ; ) {
    await delay(intervals * pollMilliseconds, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    intervals = 1;
    const folder = await linkedFolder(out);
    if (folder === served || folder === out) continue;
    try {
      await serve(folder);
      served = folder;
    } catch (thrown) {
      failed(folder, thrown);
      intervals = intervalsAfterFailure;
    }
  }
}
