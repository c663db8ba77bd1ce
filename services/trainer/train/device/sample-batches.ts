// Feeds a device in a stage without frozen layers. Its batches are the samples' bytes, which the device converts. All
// samples of the next step are read while the current one computes.

import { setImmediate as turn } from 'node:timers/promises';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { FeatureSourceOptions } from '../../cache/feature-options.ts';
import type { FeatureSource } from '../../cache/feature-source.ts';
import { type Row, refKey, type SampleRef } from '../../cache/level.ts';
import type { StageProgram } from '../../engine/engine.ts';
import type { BatchSource } from '../stage/batch-source.ts';
import { featuresOfSamples } from '../step/mixed-input.ts';

export interface SampleBatchOptions extends Pick<FeatureSourceOptions, 'loadBlock' | 'blockSize' | 'board'> {
  readonly program: StageProgram;
  readonly rowBytes: number;
}

type Rows = ReadonlyMap<string, Row>;

/** `source` fills the cache of decoded samples. */
export function sampleBatches(source: FeatureSource, options: SampleBatchOptions): BatchSource {
  const { rowBytes, board } = options;
  const keyOf = (refs: readonly SampleRef[]): string => refs.map(refKey).join();
  let prepared: Rows = new Map();
  let next: { readonly key: string; readonly rows: Promise<Rows> } | null = null;
  const batch = (refs: readonly SampleRef[], rows: number) => {
    const samples = new Uint8Array(rows * rowBytes);
    const present = refs.map((ref, position) => {
      const row = prepared.get(refKey(ref));
      invariant(row !== undefined, `the sample ${refKey(ref)} was not prepared`);
      if (row !== 'bad') samples.set(row, position * rowBytes);
      return row !== 'bad';
    });
    return { features: { samples }, present };
  };
  return {
    ...source,
    async prepare(refs, upcoming = []) {
      const started = performance.now();
      prepared = await (next?.key === keyOf(refs) ? next.rows : readRows(refs, options));
      board.waited((performance.now() - started) / 1000);
      next = { key: keyOf(upcoming), rows: readRows(upcoming, options) };
      next.rows.catch(() => {}); // the next call throws the error, if it needs these rows
      // Computing blocks this thread, so yield to the event loop first to let the reads start.
      await turn();
    },
    batch,
    rows(refs, rows) {
      const { features, present } = batch(refs, refs.length);
      return { features: featuresOfSamples(options, { input: features.samples, present }, rows), present };
    },
  };
}

async function readRows(
  refs: readonly SampleRef[],
  { loadBlock, blockSize, rowBytes, board }: SampleBatchOptions,
): Promise<Rows> {
  const rows = new Map<string, Row>();
  const blocks = Array.from({ length: Math.ceil(refs.length / blockSize) }, async (_, index) => {
    const block = refs.slice(index * blockSize, (index + 1) * blockSize);
    const { input, present } = await loadBlock(block);
    for (const [row, ref] of block.entries()) {
      rows.set(refKey(ref), present[row] ? input.subarray(row * rowBytes, (row + 1) * rowBytes) : 'bad');
    }
    board.tick();
  });
  await Promise.all(blocks);
  return rows;
}
