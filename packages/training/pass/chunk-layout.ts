// Divides a pass's samples into chunks, in the same way in every process. Pure.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { hashOrder } from '@thaw/common/data/hash-order.ts';
import { columnsOf, fileNameOf } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { hasRemoteData } from '@thaw/job/remote-data.ts';
import { type BlockLayout, packBlocks } from '../cache/block-positions.ts';
import { copyRef, type SampleRef } from '../cache/level.ts';
import type { JobContext } from '../stage/job-context.ts';

/** A local file is divided among chunks if it has more than this fraction of all samples. */
const localFileShareMax = 1 / 32;

/** The compact copies of a job. They follow the shards, so that a trainer later reads few packs. */
export function allCopies({ manifest, shards }: Pick<JobContext, 'manifest' | 'shards'>): SampleRef[] {
  return [
    ...shards.flatMap((rows) => Array.from(rows, (index) => copyRef({ set: 'train', index }))),
    ...Array.from({ length: manifest.sets.validation.ids.length }, (_, index) => copyRef({ set: 'validation', index })),
  ];
}

interface RunChunkOptions extends BlockLayout, Pick<JobContext, 'job' | 'manifest'> {
  readonly chunks: number;
  readonly runToken: string;
}

/** Each run has its own order, so that concurrent runs on the same data find each other's chunks in the store. */
export function runChunks(
  refs: readonly SampleRef[],
  { job, manifest, runToken, ...options }: RunChunkOptions,
): SampleRef[][] {
  const layout = chunkLayout(refs, {
    ...options,
    fileOf: ({ set, index }) => fileNameOf(columnsOf(manifest, set), index),
    fileSamplesMax: hasRemoteData(job) ? refs.length : localFileShareMax * refs.length,
  });
  return Array.from(
    hashOrder(options.chunks, (chunk) => `${runToken} ${chunk}`),
    (chunk) => layout[chunk] ?? [],
  );
}

interface ChunkOptions<Sample> extends BlockLayout<Sample> {
  readonly chunks: number;
  /** Samples of one file stay in one chunk, so that the file is downloaded once for all its clips and views. */
  readonly fileOf: (sample: Sample) => string;
  /** A file with more samples than this is divided among chunks nevertheless. */
  readonly fileSamplesMax: number;
}

/**
 * Divides the samples of the extraction pass into chunks of about equal work. All trainers of a job compute the same
 * layout, so the coordinator needs to know only the number of chunks. Keeps the order of `samples` as far as possible.
 * A chunk is empty if a long file before it has taken its share.
 */
export function chunkLayout<Sample>(samples: readonly Sample[], options: ChunkOptions<Sample>): Sample[][] {
  const { chunks, fileOf, fileSamplesMax, blockSize } = options;
  const files = [...groupBy(samples, fileOf).values()];
  const isByBlock = files.length === samples.length;
  // Chunks of whole blocks leave few of a GPU's fixed positions unused.
  const units = isByBlock
    ? packBlocks(samples, options)
    : files.flatMap((file) => (file.length > fileSamplesMax ? packBlocks(file, { blockSize }) : [file]));
  const workOf = (unit: readonly Sample[]): number => (isByBlock ? 1 : unit.length);
  const totalWork = sumOf(units.map(workOf));
  const layout = Array.from({ length: chunks }, (): Sample[][] => []);
  let work = 0;
  for (const unit of units) {
    layout[Math.floor((work * chunks) / totalWork)]?.push(unit);
    work += workOf(unit);
  }
  return layout.map((chunk) => chunk.flat());
}
