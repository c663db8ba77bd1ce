// Follows a symbolic link to a result, such as that of a job that repeats: whenever it leads to another one, that is
// served. A result that cannot be opened changes nothing, and is tried again later.

import { lstat, realpath } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

export interface Following {
  /** The folder that is served at first. */
  readonly from: string;
  /** Serves the result in a folder. Throws why it cannot. */
  readonly serve: (folder: string) => Promise<void>;
  readonly failed: (folder: string, thrown: unknown) => void;
  readonly signal: AbortSignal;
  readonly lookMilliseconds?: number;
}

/** Looks that are left out after a failure. */
const looksAfterFailure = 30;

/** The folder that a link leads to; the path itself where it is none, or leads nowhere. */
export async function linkedFolder(out: string): Promise<string> {
  const isLink = (await lstat(out).catch(() => null))?.isSymbolicLink();
  return isLink ? realpath(out).catch(() => out) : out;
}

/** Resolves once the signal is aborted, and no model is being opened any more. */
export async function followLink(out: string, following: Following): Promise<void> {
  const { serve, failed, signal, lookMilliseconds = 2000 } = following;
  let served = following.from;
  for (let looks = 1; ; ) {
    await delay(looks * lookMilliseconds, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    looks = 1;
    const folder = await linkedFolder(out);
    if (folder === served || folder === out) continue;
    try {
      await serve(folder);
      served = folder;
    } catch (thrown) {
      failed(folder, thrown);
      looks = looksAfterFailure;
    }
  }
}
