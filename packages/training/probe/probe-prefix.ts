// The determinism check for frozen prefixes: at every cache boundary of the schedule, a sample's features must not
// depend on its position in a block or on the other samples. As in a cache fill, one forward pass covers all boundaries
// up to the deepest. A boundary whose layers are folded differently runs its own program.

import type { EngineModel, StageProgram } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Partition } from '@thaw/graph/graph.ts';
import { partitionIn } from '@thaw/graph/length-buckets.ts';
import { isPrefixOf, prefixComputes, sameBoundary } from '@thaw/graph/stages/feature-levels.ts';
import type { BucketModel } from '../data/text-lengths.ts';
import { nondeterminismError, sameBytes } from './determinism.ts';

/** One block through the frozen layers, up to one boundary or several: [blockSize, boundaryFloats] of each. */
type Prefix = (input: Uint8Array) => readonly Float32Array[];

export interface PrefixFeaturesOptions {
  readonly model: EngineModel;
  /** The prefix/suffix partition of each stage in the schedule. */
  readonly partitions: readonly Partition[];
  readonly input: Uint8Array;
  /** Whether each sample has a fixed position in a block, so that its features may depend on that position. */
  readonly hasFixedPositions: boolean;
  /** Reports progress after each forward pass. */
  readonly tick: () => void;
}

type PrefixOf = Pick<StageProgram, 'partition' | 'features'>;

/** Returns a memoized function for the block's features at a program's boundary. Shared passes run up front. */
export function prefixFeatures(options: PrefixFeaturesOptions) {
  const { model, partitions, input, hasFixedPositions, tick } = options;
  const blockSize = blockSizeOf(model.graph);
  const stable = (prefix: Prefix) =>
    stableFeatures(prefix, { input, blockSize }, hasFixedPositions ? otherNeighbors : rearranged);
  const featuresByBoundary = new Map<string, Float32Array>();
  const keyOf = ({ boundary }: Partition): string => boundary.join();
  const ticked = (prefix: Prefix): Prefix => {
    return (block) => {
      const features = prefix(block);
      tick();
      return features;
    };
  };
  for (const targets of sharedPasses(model, partitions)) {
    const program = model.prefixProgram({ from: null, targets, blockSize });
    try {
      const prefix = ticked((block) => program.run(block));
      for (const [i, features] of stable(prefix).entries()) {
        featuresByBoundary.set(keyOf(targets[i] as Partition), features);
      }
    } finally {
      program.dispose();
    }
  }
  return (program: PrefixOf): Float32Array => {
    const key = keyOf(program.partition);
    const cached = featuresByBoundary.get(key);
    if (cached) return cached;
    const [features] = stable(ticked((block) => [program.features(block)]));
    featuresByBoundary.set(key, features as Float32Array);
    return features as Float32Array;
  };
}

export type ProbedBucket = BucketModel & { readonly input: Uint8Array };

/** Checks the frozen prefix of a length bucket in the same way. `partition` is that of the full-length model. */
export function checkBucket(bucket: ProbedBucket, partition: Partition, hasFixedPositions: boolean): void {
  if (!prefixComputes(partition)) return;
  const { model, blockSize } = bucket;
  const program = model.prefixProgram({ from: null, targets: [partitionIn(bucket, partition)], blockSize });
  try {
    stableFeatures(program.run, bucket, hasFixedPositions ? otherNeighbors : rearranged);
  } finally {
    program.dispose();
  }
}

/** Groups the boundaries that one pass can produce, deepest first. Boundaries that share no pass are omitted. */
function sharedPasses(model: EngineModel, partitions: readonly Partition[]): Partition[][] {
  const groups: Partition[][] = [];
  const deepestFirst = partitions.filter(prefixComputes).sort((a, b) => b.prefix.length - a.prefix.length);
  for (const one of deepestFirst) {
    if (groups.flat().some((other) => sameBoundary(one, other))) continue;
    const canSharePass = (targets: readonly Partition[]): boolean =>
      isPrefixOf(one, targets[0] as Partition) && model.canPass({ from: null, targets: [...targets, one] });
    const group = groups.find(canSharePass);
    if (group) group.push(one);
    else groups.push([one]);
  }
  return groups.filter(({ length }) => length > 1);
}

/** A rearrangement of a block: new positions for its first rows, with all other rows zero. */
interface Arrangement {
  /** The cause that the error message names if this arrangement changes a sample's features. */
  readonly dependsOn: string;
  /** How much of the block is filled, from 0 to 1. */
  readonly part: number;
  /** Only every n-th of those rows is used; 1 by default. */
  readonly stride?: number;
  readonly positionInBlock: (row: number, blockSize: number) => number;
}

interface Block {
  readonly input: Uint8Array;
  readonly blockSize: number;
}

/** Half of the block's samples in reverse order, with a gap after each. Their features must not change. */
const rearranged: Arrangement = {
  dependsOn: 'its position in the batch and the other samples',
  part: 1 / 2,
  positionInBlock: (row, blockSize) => blockSize - 2 - 2 * row,
};

/** Every other sample of the first half keeps its position, so both near and distant neighbors change. */
const otherNeighbors: Arrangement = {
  dependsOn: 'the other samples in the batch',
  part: 1 / 2,
  stride: 2,
  positionInBlock: (row) => row,
};

/** Each change in isolation, to identify the cause of a mismatch. */
const changes: readonly Arrangement[] = [
  { dependsOn: 'its position in the batch', part: 1, positionInBlock: (row, blockSize) => blockSize - 1 - row },
  otherNeighbors,
];

/**
 * Computes a block's features, and throws EngineUnavailable if they depend on its arrangement. Forward passes dominate
 * the cost of the check, so more than two run only to diagnose a failure.
 */
function stableFeatures(prefix: Prefix, block: Block, other: Arrangement): readonly Float32Array[] {
  const { input } = block;
  const features = prefix(input);
  const isStableIn = (arrangement: Arrangement): boolean => isStable(prefix, { ...block, features }, arrangement);
  if (isStableIn(other)) return features;
  const defect = (other === rearranged && changes.find((change) => !isStableIn(change))) || other;
  const again = [prefix(input), prefix(input)];
  const isRepeatable = again.every((found) => features.every((first, i) => sameBytes(first, found[i] as Float32Array)));
  if (!isRepeatable) throw nondeterminismError('the output of the frozen prefix differs between two runs');
  throw nondeterminismError(`a sample's features depend on ${defect.dependsOn}`);
}

function isStable(
  prefix: Prefix,
  { input, blockSize, features }: Block & { readonly features: readonly Float32Array[] },
  { part, stride = 1, positionInBlock }: Arrangement,
): boolean {
  const rows = Array.from({ length: Math.ceil((part * blockSize) / stride) }, (_, i) => i * stride);
  const rowBytes = input.length / blockSize;
  const arranged = new Uint8Array(input.length);
  for (const row of rows) {
    arranged.set(input.subarray(row * rowBytes, (row + 1) * rowBytes), positionInBlock(row, blockSize) * rowBytes);
  }
  const found = prefix(arranged);
  return features.every((boundaryFeatures, i) => {
    const others = found[i] as Float32Array;
    const floats = boundaryFeatures.length / blockSize;
    const rowOf = (all: Float32Array, row: number) => all.subarray(row * floats, (row + 1) * floats);
    return rows.every((row) => sameBytes(rowOf(boundaryFeatures, row), rowOf(others, positionInBlock(row, blockSize))));
  });
}
