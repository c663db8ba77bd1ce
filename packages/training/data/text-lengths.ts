// The length buckets of a job's texts. The manifest lists each sequence at its bucket's length, so no text is read.

import { columnsOf } from '@thaw/common/data/manifest.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { type Bucket, bucketOf, supportsBuckets } from '@thaw/graph/length-buckets.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { tokenBytes, tokensInput } from '@thaw/tasks/modalities/texts/token-sequences.ts';
import type { InputBlock, LoadBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import type { JobContext } from '../stage/job-context.ts';

export type LengthOf = (ref: SampleRef) => number;

/** Returns a function from a sample to its bucket's length; null if all samples have the length of the model's input. */
export function lengthsIn({ job, manifest, graph }: Pick<JobContext, 'job' | 'manifest' | 'graph'>): LengthOf | null {
  if (!(job.model.preprocessing as Partial<TextSettings>).hasBuckets || !supportsBuckets(graph)) return null;
  return ({ set, index }) => (columnsOf(manifest, set).byteLengths[index] as number) / tokenBytes;
}

/** Returns the distinct lengths of a job's texts, shortest first. */
export function distinctLengths({ manifest }: Pick<JobContext, 'manifest'>): number[] {
  const bytes = new Set<number>();
  for (const { byteLengths } of Object.values(manifest.sets)) for (const one of byteLengths) bytes.add(one);
  return Array.from(bytes, (one) => one / tokenBytes).sort((a, b) => a - b);
}

export interface BucketModel extends Bucket {
  /** Shares the weights of the full-length model. */
  readonly model: EngineModel;
  /** Reads a block of texts at the bucket's length, and truncates longer ones. */
  readonly loadBlock: LoadBlock;
}

/** `loadBlock` reads blocks for the full-length model. */
export function bucketModel(full: Pick<BucketModel, 'model' | 'loadBlock'>, length: number): BucketModel {
  const bucket = bucketOf(full.model.graph, length);
  const [fullBlockSize, rowBytes] = [blockSizeOf(full.model.graph), length * tokenBytes];
  const loadBlock: LoadBlock = async (refs, following = []): Promise<InputBlock> => {
    const [input, present] = [new Uint8Array(bucket.blockSize * rowBytes), [] as boolean[]];
    for (let start = 0; start < refs.length; start += fullBlockSize) {
      const end = Math.min(refs.length, start + fullBlockSize);
      const loaded = await full.loadBlock(refs.slice(start, end), [...refs.slice(end), ...following]);
      const fullBytes = loaded.input.length / fullBlockSize;
      for (let row = 0; row < end - start; row++)
        input.set(loaded.input.subarray(row * fullBytes, row * fullBytes + rowBytes), (start + row) * rowBytes);
      present.push(...loaded.present.slice(0, end - start));
    }
    return { input, present };
  };
  return { ...bucket, model: full.model.onGraph(bucket.graph, tokensInput({ tokens: length })), loadBlock };
}
