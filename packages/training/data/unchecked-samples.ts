// Tracks the samples that a trainer's startup checks could not download. Reporting one makes all trainers skip it. A job
// with compact copies may not need its file any more, so there it is reported only when training cannot read it either.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import type { RowSourceOptions } from './row-source.ts';
import { SkippedSamples } from './skipped-samples.ts';

export interface UncheckedSamples {
  readonly samples: SkippedSamples;
  /** Receives the loader's bad samples. */
  readonly onBad: RowSourceOptions['onBad'];
  /** Returns the loader for the checks. With copies, it gives an empty block if the whole bucket refuses reads. */
  forChecks(loadBlock: LoadBlock, blockBytes: number): LoadBlock;
  endChecks(): void;
}

export function uncheckedSamples(report: RowSourceOptions['onBad'], hasCopies: boolean): UncheckedSamples {
  const samples = new SkippedSamples();
  let isChecking = true;
  return {
    samples,
    onBad(bad) {
      if (!isChecking) return report(bad);
      for (const { set, index } of bad) if (index !== undefined) samples.add(set, [index]);
      const others = bad.filter(({ index }) => !hasCopies || index === undefined);
      if (others.length > 0) report(others);
    },
    forChecks: (loadBlock, blockBytes) => (refs) =>
      loadBlock(refs).catch((thrown: unknown) => {
        if (!hasCopies || toThawError(thrown).code !== 'SourceNotFound') throw thrown;
        for (const { set, index } of refs) samples.add(set, [index]);
        return { input: new Uint8Array(blockBytes), present: refs.map(() => false) };
      }),
    endChecks() {
      isChecking = false;
    },
  };
}
