// Partitions a split into fixed, numbered parts for evaluation. A part's samples, and therefore its sums, do not depend
// on which trainer computes it. Parts consist of whole blocks, so no block is computed twice.

import { keyedStream } from '../random/stream.ts';

const partsMax = 64;

/** A GPU evaluates a part in one batch if it can, and needs about this many samples to outlast the host's launches. */
const gpuPartSamples = 128;

interface PartitionedJob {
  readonly trainers: { readonly gpus: number };
  readonly data: { readonly shards: number };
}

/** GPU jobs have fewer and larger parts, but at least one for each shard. */
export function evaluationPartCount(samples: number, blockSize: number, job?: PartitionedJob): number {
  const parts = Math.min(partsMax, Math.ceil(samples / blockSize));
  if (!job?.trainers.gpus) return parts;
  const { shards } = job.data;
  return Math.min(parts, shards * Math.ceil(samples / gpuPartSamples / shards));
}

/** The sample indices of each part, in order. */
export function evaluationParts(
  samples: number,
  blockSize: number,
  parts = evaluationPartCount(samples, blockSize),
): number[][] {
  const blocks = Math.ceil(samples / blockSize);
  const start = (part: number): number => Math.min(samples, Math.floor((blocks * part) / parts) * blockSize);
  return Array.from({ length: parts }, (_, part) =>
    Array.from({ length: start(part + 1) - start(part) }, (_unused, i) => start(part) + i),
  );
}

/**
 * Spreads the parts of a subset over a split with `samples` samples, by drawing one sample from each of equal ranges. That
 * keeps the shares of sorted classes, and a member evaluates the samples that it has cached for the whole split.
 */
export function spreadOver(samples: number, parts: number[][]): number[][] {
  const size = parts.reduce((sum, { length }) => sum + length, 0);
  if (size === samples) return parts;
  const stream = keyedStream(0, 'split', 'subset');
  const start = (range: number): number => Math.floor((range * samples) / size);
  return parts.map((part) => part.map((range) => start(range) + stream.below(start(range + 1) - start(range))));
}

/**
 * Assigns parts to the owners of the shards, in contiguous runs. Members of equal speed, whose numbers of shards differ by
 * at most one, get equal shares. Otherwise, the parts follow the shards. Results do not depend on the owner.
 */
export function assignParts(parts: number, shardOwners: readonly number[]): number[] {
  const owners = shardOwners.toSorted((a, b) => a - b);
  const members = [...new Set(owners)];
  const loads = members.map((member) => owners.lastIndexOf(member) - owners.indexOf(member));
  const shares = Math.max(...loads) - Math.min(...loads) > 1 ? owners : members;
  return Array.from({ length: parts }, (_, part) => shares[Math.floor((part * shares.length) / parts)] ?? 0);
}

/** Maps each part that a member owns to its sample indices. `owners` is the result of assignParts(). */
export function partsOwnedBy(member: number, owners: readonly number[], parts: number[][]): Map<number, number[]> {
  return new Map([...parts.entries()].filter(([part]) => owners[part] === member));
}

/**
 * A GPU computes a block faster than the host launches it, so it evaluates a part's blocks together, up to the size of
 * a micro-batch. Batches never span parts, and so do not depend on the trainers. `partSamples` is the largest part's size.
 */
export function deviceBatchSize(partSamples: number, blockSize: number, microBatch: number): number {
  const partBlocks = Math.ceil(Math.max(1, partSamples) / blockSize);
  const batches = Math.ceil(partBlocks / Math.max(1, Math.floor(microBatch / blockSize)));
  return blockSize * Math.ceil(partBlocks / batches);
}

/** Whether a GPU evaluates these layers in such batches. The compilation check covers only the block size. */
export function joinsBlocks(layers: readonly string[], isCompiled: boolean): boolean {
  return !isCompiled || !layers.some((path) => path.startsWith('backbone/'));
}
