// Reports tokenization progress. A gigabyte of text takes about 15 minutes.

import type { Clock } from '@thaw/common/system/clock.ts';

/** Called with a progress message, such as `3000 of 70000 texts`. */
export type ChunkingCallback = (message: string) => void;

const reportEveryMilliseconds = 5000;

export interface ChunkingProgress {
  /** Number of samples in all splits. */
  readonly total: number;
  readonly noun: string;
  /** Receives the progress messages. */
  readonly cutting: ChunkingCallback | undefined;
  readonly clock: Pick<Clock, 'monotonic'>;
}

/** Returns a function to call after each sample. Nothing is reported in the first interval. */
export function chunkingProgress({ total, noun, cutting, clock }: ChunkingProgress): () => void {
  let [done, reportedAt] = [0, clock.monotonic()];
  return () => {
    done += 1;
    const now = clock.monotonic();
    if (now - reportedAt < reportEveryMilliseconds) return;
    reportedAt = now;
    cutting?.(`${done} of ${total} ${noun}s`);
  };
}
