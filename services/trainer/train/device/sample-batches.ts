// Feeds a device in a stage without a frozen prefix. Its batches are the samples' bytes, which the device converts.

import type { RowFeatureSource } from '../../cache/feature-source.ts';
import type { SampleRef } from '../../cache/level.ts';
import type { StageProgram } from '../../engine/engine.ts';
import { type BatchSource, reusedBuffer } from '../stage/batch-source.ts';
import { featuresOfSamples } from '../step/mixed-input.ts';

export interface SampleBatchOptions {
  readonly program: StageProgram;
  readonly blockSize: number;
  readonly rowBytes: number;
}

/** The rows of `source` are decoded samples. */
export function sampleBatches(source: RowFeatureSource, options: SampleBatchOptions): BatchSource {
  const { rowBytes } = options;
  const batchBuffer = reusedBuffer(Uint8Array);
  const join = (refs: readonly SampleRef[], samples: Uint8Array) => {
    source.copyRows(refs, samples);
    return { features: { samples }, present: refs.map(source.isPresent) };
  };
  return {
    ...source,
    batch: (refs, rows) => join(refs, batchBuffer(rows * rowBytes)),
    rows(refs, rows) {
      const { features, present } = join(refs, new Uint8Array(refs.length * rowBytes));
      return { features: featuresOfSamples(options, { input: features.samples, present }, rows), present };
    },
  };
}
