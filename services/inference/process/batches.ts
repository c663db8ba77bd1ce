// Groups decoded samples into batches of equal row size. Each shape of a batch needs its own program.

import type { FullLengthRow } from '@thaw/tasks/modalities/modality.ts';
import type { SizedModels } from './sized-models.ts';

export interface BatchShape {
  readonly rowBytes: number;
  readonly rows: number;
}

/** `block` may have fewer or shorter rows than the shape. */
type Batch = BatchShape & { readonly block: readonly FullLengthRow[] };

/** Yields full blocks. Where a last block is not padded, its samples run individually. */
export function* blocks(models: SizedModels, samples: readonly FullLengthRow[]): Generator<Batch> {
  for (const rowBytes of new Set(samples.map(({ bytes }) => bytes.length))) {
    const { blockSize, padsBlocks } = models.sized(rowBytes);
    const sameSize = samples.filter(({ bytes }) => bytes.length === rowBytes);
    yield* batchesOf(sameSize, { rowBytes, sizes: padsBlocks ? [blockSize] : [blockSize, 1] });
  }
}

/**
 * Yields batches without padding rows, for low latency. `sizes` are the efficient batch sizes at the training size,
 * largest first. A sample that runs alone is padded only to the next coarse size.
 */
export function* smallBatches(
  { usual, coarseSizes }: SizedModels,
  samples: readonly FullLengthRow[],
  sizes: readonly number[],
): Generator<Batch> {
  const { rowBytes } = usual.reader;
  const fitting = samples.filter(({ bytes }) => bytes.length <= rowBytes);
  const alone = samples.filter(({ bytes }) => bytes.length > rowBytes);
  for (const batch of batchesOf(fitting, { rowBytes, sizes })) {
    if (batch.rows > 1) yield batch;
    else alone.push(...batch.block);
  }
  for (const sample of alone) {
    const { length } = sample.bytes;
    yield { block: [sample], rows: 1, rowBytes: coarseSizes.find((size) => size >= length) ?? length };
  }
}

function* batchesOf(
  samples: readonly FullLengthRow[],
  { rowBytes, sizes }: { readonly rowBytes: number; readonly sizes: readonly number[] },
): Generator<Batch> {
  for (let start = 0; start < samples.length; ) {
    const rows = sizes.find((size) => size <= samples.length - start) ?? (sizes.at(-1) as number);
    yield { block: samples.slice(start, start + rows), rowBytes, rows };
    start += rows;
  }
}
