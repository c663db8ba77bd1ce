// Tracks the samples that a trainer's startup checks could not download. Reporting one makes all trainers skip it. A job
// with compact copies may not need its file any more, so there it is reported only when training cannot read it either.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import type { RowSourceOptions, UnreadableSample } from './row-source.ts';
import { SkippedSamples } from './skipped-samples.ts';

export interface UncheckedSamples {
  readonly samples: SkippedSamples;
  /** Receives the loader's bad samples. */
  readonly onBad: RowSourceOptions['onBad'];
  /** Returns the loader for the checks. With copies, it gives an empty block if the whole bucket refuses reads. */
  forChecks(loadBlock: LoadBlock, blockBytes: number): LoadBlock;
  /** Ends the checks, and returns the loader for training. */
  afterChecks(loadBlock: LoadBlock): LoadBlock;
}

export function uncheckedSamples(report: RowSourceOptions['onBad'], hasCopies: boolean): UncheckedSamples {
  const samples = new SkippedSamples();
  const withheld = new Set<UnreadableSample>();
  let isChecking = true;
  return {
    samples,
    onBad(bad) {
      for (const sample of bad) {
        if (!isChecking || sample.index === undefined) continue;
        samples.add(sample.set, [sample.index]);
        if (hasCopies) withheld.add(sample);
      }
      const others = bad.filter((sample) => !withheld.has(sample));
      if (others.length > 0) report(others);
    },
    forChecks: (loadBlock, blockBytes) => (refs) =>
      loadBlock(refs).catch((thrown: unknown) => {
        if (!hasCopies || toThawError(thrown).code !== 'SourceNotFound') throw thrown;
        for (const { set, index } of refs) samples.add(set, [index]);
        return { input: new Uint8Array(blockBytes), present: refs.map(() => false) };
      }),
    afterChecks(loadBlock) {
      isChecking = false;
      if (withheld.size === 0) return loadBlock;
      return async (refs, ...rest) => {
        const block = await loadBlock(refs, ...rest);
        const unread = refs.filter((_, row) => !block.present[row]);
        const due = [...withheld].filter((one) =>
          unread.some(({ set, index }) => set === one.set && index === one.index),
        );
        for (const sample of due) withheld.delete(sample);
        if (due.length > 0) report(due);
        return block;
      };
    },
  };
}
