// Feeds a device in a stage without frozen layers. Its batches are the samples' bytes, which the device converts. All
// samples of the next step are read while the current one computes.

import { setImmediate as turn } from 'node:timers/promises';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { FeatureSourceOptions } from '../../cache/feature-options.ts';
import type { FeatureSource } from '../../cache/feature-source.ts';
import type { CachedInput } from '../../cache/input-level.ts';
import { type Row, refKey, type SampleRef } from '../../cache/level.ts';
import type { StageProgram } from '../../engine/engine.ts';
import { type BatchSource, reusedBuffer } from '../stage/batch-source.ts';
import { featuresOfSamples } from '../step/mixed-input.ts';

export interface SampleBatchOptions
  extends Pick<FeatureSourceOptions, 'blockSize' | 'board' | 'wait'>,
    Pick<CachedInput, 'loadRows'> {
  readonly program: StageProgram;
  readonly rowBytes: number;
}

type Rows = ReadonlyMap<string, Row>;

/** `source` fills the cache of decoded samples. */
export function sampleBatches(source: FeatureSource, options: SampleBatchOptions): BatchSource {
  const { rowBytes } = options;
  const keyOf = (refs: readonly SampleRef[]): string => refs.map(refKey).join();
  let prepared: Rows = new Map();
  let next: { readonly key: string; readonly rows: Promise<Rows> } | null = null;
  const batchBuffer = reusedBuffer(Uint8Array);
  const join = (refs: readonly SampleRef[], samples: Uint8Array) => {
    samples.fill(0, refs.length * rowBytes);
    const present = refs.map((ref, position) => {
      const row = prepared.get(refKey(ref));
      invariant(row !== undefined, `the sample ${refKey(ref)} was not prepared`);
      if (row === 'bad') samples.fill(0, position * rowBytes, (position + 1) * rowBytes);
      else samples.set(row, position * rowBytes);
      return row !== 'bad';
    });
    return { features: { samples }, present };
  };
  return {
    ...source,
    async prepare(refs, upcoming = []) {
      prepared = await options.wait(next?.key === keyOf(refs) ? next.rows : readRows(refs, options), 'samples');
      next = { key: keyOf(upcoming), rows: readRows(upcoming, options) };
      next.rows.catch(() => {}); // the next call throws the error, if it needs these rows
      // Computing blocks this thread, so yield to the event loop first to let the reads start.
      await turn();
    },
    batch: (refs, rows) => join(refs, batchBuffer(rows * rowBytes)),
    isPresent: (ref) => prepared.get(refKey(ref)) !== 'bad',
    rows(refs, rows) {
      const { features, present } = join(refs, new Uint8Array(refs.length * rowBytes));
      return { features: featuresOfSamples(options, { input: features.samples, present }, rows), present };
    },
  };
}

async function readRows(refs: readonly SampleRef[], { loadRows, blockSize, board }: SampleBatchOptions): Promise<Rows> {
  const rows = new Map<string, Row>();
  const blocks = Array.from({ length: Math.ceil(refs.length / blockSize) }, async (_, index) => {
    const block = refs.slice(index * blockSize, (index + 1) * blockSize);
    for (const [at, row] of (await loadRows(block)).entries()) rows.set(refKey(block[at] as SampleRef), row);
    board.tick();
  });
  await Promise.all(blocks);
  return rows;
}
