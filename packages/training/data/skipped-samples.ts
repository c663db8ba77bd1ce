// The samples whose objects are unavailable. They read as bad samples even from the cache, so that the weights do not
// depend on which trainer has cached them.

import type { SamplePosition } from '@thaw/common/data/sample-file.ts';
import type { SkippedSamples__Output } from '@thaw/proto/gen/thaw/v1/SkippedSamples.ts';
import type { LoadBlock } from '../cache/input-level.ts';

export type IsSkipped = (sample: SamplePosition) => boolean;

export const noneSkipped: IsSkipped = () => false;

export class SkippedSamples {
  readonly #keys = new Set<string>();
  #recovery = '';

  readonly has: IsSkipped = ({ set, index }) => this.#keys.size > 0 && this.#keys.has(`${set}/${index}`);

  add(split: string, indices: readonly number[]): void {
    for (const index of indices) this.#keys.add(`${split}/${index}`);
  }

  /** Adopts a directive's list. Returns true if samples have recovered, so that cached failures must be dropped. */
  follow(listed: SkippedSamples__Output | null | undefined): boolean {
    const { splits = [], recovery = '' } = listed ?? {};
    const haveRecovered = recovery !== this.#recovery;
    this.#recovery = recovery;
    if (haveRecovered) this.#keys.clear();
    for (const { name, indices } of splits) this.add(name, indices);
    return haveRecovered;
  }

  /** Returns a loader that repeats an incomplete block if samples have recovered meanwhile, so that it is not cached. */
  reloading(loadBlock: LoadBlock): LoadBlock {
    return async (...request) => {
      for (;;) {
        const recovery = this.#recovery;
        const block = await loadBlock(...request);
        if (recovery === this.#recovery || !block.present.includes(false)) return block;
      }
    };
  }

  /** Identifies the samples so far; empty if there are none. */
  get key(): string {
    return [...this.#keys].sort().join();
  }
}

export function withoutSkipped(loadBlock: LoadBlock, isSkipped: IsSkipped, rowBytes: number): LoadBlock {
  return async (refs, following) => {
    const block = await loadBlock(refs, following);
    if (!refs.some(isSkipped)) return block;
    const input = Uint8Array.from(block.input);
    for (const [row, ref] of refs.entries()) if (isSkipped(ref)) input.fill(0, row * rowBytes, (row + 1) * rowBytes);
    return { input, present: refs.map((ref, row) => block.present[row] === true && !isSkipped(ref)) };
  };
}
