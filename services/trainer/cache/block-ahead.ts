// Prefetches at most one block of samples. The prefetched block is discarded if a different one is requested next.

import type { InputBlock, LoadBlock } from './input-level.ts';
import { refKey, type SampleRef } from './level.ts';

export interface BlockAhead {
  /** Returns the prefetched block, or loads it now. `following` lists the upcoming samples, as in LoadBlock. */
  take(refs: readonly SampleRef[], following?: readonly SampleRef[]): Promise<InputBlock>;
  start(refs: readonly SampleRef[], following?: readonly SampleRef[]): void;
}

export function blockAhead(loadBlock: LoadBlock): BlockAhead {
  const keyOf = (refs: readonly SampleRef[]): string => refs.map(refKey).join();
  let ahead: { readonly key: string; readonly block: Promise<InputBlock> } | null = null;
  return {
    take(refs, following) {
      const block = ahead?.key === keyOf(refs) ? ahead.block : loadBlock(refs, following);
      ahead = null;
      return block;
    },
    start(refs, following) {
      if (refs.length === 0) return;
      ahead = { key: keyOf(refs), block: loadBlock(refs, following) };
      ahead.block.catch(() => {}); // take() surfaces the error; a discarded block must not reject unhandled
    },
  };
}
