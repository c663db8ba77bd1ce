// Reports tokenization progress. A gigabyte of text takes about 15 minutes.

import type { Clock } from '@thaw/common/system/clock.ts';

/** Called with a progress message, such as `3000 of 70000 texts`. */
export type Cutting = (how: string) => void;

const toldEveryMilliseconds = 5000;

export interface CutProgress {
  /** Number of samples in all splits. */
  readonly total: number;
  readonly noun: string;
  readonly cutting: Cutting | undefined;
  readonly clock: Pick<Clock, 'monotonic'>;
}

/** Returns a function to call after each sample. Nothing is reported in the first interval. */
export function cutProgress({ total, noun, cutting, clock }: CutProgress): () => void {
  let [done, toldAt] = [0, clock.monotonic()];
  return () => {
    done += 1;
    const now = clock.monotonic();
    if (now - toldAt < toldEveryMilliseconds) return;
    toldAt = now;
    cutting?.(`${done} of ${total} ${noun}s`);
  };
}
