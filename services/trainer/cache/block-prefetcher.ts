// Prefetches at most one block of samples. The prefetched block is discarded if a different one is requested next.

import type { InputBlock, LoadBlock } from './input-level.ts';
import { refKey, type SampleRef } from './level.ts';

export interface BlockPrefetcher {
  /** Returns the prefetched block, or loads it now. `following` lists the upcoming samples, as in LoadBlock. */
  take(refs: readonly SampleRef[], following?: readonly SampleRef[]): Promise<InputBlock>;
  /** Starts prefetching a block. */
  start(refs: readonly SampleRef[], following?: readonly SampleRef[]): void;
}

export function blockPrefetcher(loadBlock: LoadBlock): BlockPrefetcher {
  const keyOf = (refs: readonly SampleRef[]): string => refs.map(refKey).join();
  let prefetched: { readonly key: string; readonly block: Promise<InputBlock> } | null = null;
  return {
    take(refs, following) {
      const block = prefetched?.key === keyOf(refs) ? prefetched.block : loadBlock(refs, following);
      prefetched = null;
      return block;
    },
    start(refs, following) {
      if (refs.length === 0) return;
      prefetched = { key: keyOf(refs), block: loadBlock(refs, following) };
      prefetched.block.catch(() => {}); // take() surfaces the error; a discarded block must not reject unhandled
    },
  };
}
