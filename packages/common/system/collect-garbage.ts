// Forces garbage collection. V8 does not account for SharedArrayBuffers, so it may never free hundreds of megabytes of
// them. Code that releases such memory triggers a collection in every thread that used it.

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * Delay before collecting. A trainer releases memory during a membership change, when other trainers are waiting for
 * it.
 */
const laterMilliseconds = 10_000;

let collect: (() => void) | null = null;
let requests = 0;

/** Collects this thread's garbage after a delay, which every call restarts. */
export function collectGarbageLater(): void {
  const request = ++requests;
  setTimeout(() => {
    if (request === requests) collectGarbage();
  }, laterMilliseconds).unref();
}

/** Collects this thread's garbage at once, which takes a tenth of a second. */
export function collectGarbage(): void {
  if (!collect) {
    // Only contexts that are made after this have `gc`.
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
  }
  collect();
}
