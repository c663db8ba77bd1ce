// The probe's look at frozen prefixes: a sample has the same features wherever it lies in a block and whatever lies
// beside it, at every boundary of the schedule. One pass over the samples serves all boundaries on the way to the
// deepest, as a stage's own fill does it; what no pass can serve beside others, because it folds otherwise, runs its
// own program.

import { blockSizeOf } from '@thaw/common/data/block-size.ts';
import type { Partition } from '@thaw/common/model/graph.ts';
import { isOnTheWay, prefixComputes, sameBoundary } from '@thaw/common/model/stages/feature-levels.ts';
import type { EngineModel, StageProgram } from '../../engine/engine.ts';
import { sameBytes, unstable } from './same-bits.ts';

/** One block through the frozen layers, up to one boundary or several: [blockSize, boundaryFloats] of each. */
type Prefix = (input: Uint8Array) => readonly Float32Array[];

export interface PrefixFeaturesOptions {
  readonly model: EngineModel;
  /** Where each stage of the schedule cuts the network. */
  readonly partitions: readonly Partition[];
  readonly input: Uint8Array;
  /** Whether each sample has a fixed position in a block, so that its features may depend on that position. */
  readonly hasFixedPositions: boolean;
  readonly tick: () => void;
}

type PrefixOf = Pick<StageProgram, 'partition' | 'features'>;

/** Features of the block at a program's boundary. Each boundary is computed when it is first asked for, or before. */
export function prefixFeatures(options: PrefixFeaturesOptions) {
  const { model, partitions, input, hasFixedPositions, tick } = options;
  const blockSize = blockSizeOf(model.graph);
  const stable = (prefix: Prefix) =>
    stableFeatures(prefix, { input, blockSize }, hasFixedPositions ? otherNeighbours : rearranged);
  const known = new Map<string, Float32Array>();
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
        known.set(keyOf(targets[i] as Partition), features);
      }
    } finally {
      program.dispose();
    }
  }
  return (program: PrefixOf): Float32Array => {
    const key = keyOf(program.partition);
    const held = known.get(key);
    if (held) return held;
    const [features] = stable(ticked((block) => [program.features(block)]));
    known.set(key, features as Float32Array);
    return features as Float32Array;
  };
}

/** Groups of boundaries that one pass gives, the deepest first. A boundary that shares with none is in no group. */
function sharedPasses(model: EngineModel, partitions: readonly Partition[]): Partition[][] {
  const groups: Partition[][] = [];
  const deepestFirst = partitions.filter(prefixComputes).sort((a, b) => b.prefix.length - a.prefix.length);
  for (const one of deepestFirst) {
    if (groups.flat().some((other) => sameBoundary(one, other))) continue;
    const leadsToIt = (targets: readonly Partition[]): boolean =>
      isOnTheWay(one, targets[0] as Partition) && model.canPass({ from: null, targets: [...targets, one] });
    const group = groups.find(leadsToIt);
    if (group) group.push(one);
    else groups.push([one]);
  }
  return groups.filter(({ length }) => length > 1);
}

/** Another arrangement of a block: where its first rows lie in it; all other rows are zero. */
interface Arrangement {
  readonly dependsOn: string;
  /** How much of the block is filled, from 0 to 1. */
  readonly part: number;
  /** Only every n-th of those rows is used; 1 by default. */
  readonly stride?: number;
  readonly placeInBlock: (row: number, blockSize: number) => number;
}

interface Block {
  readonly input: Uint8Array;
  readonly blockSize: number;
}

/** Half of a block's samples, the last ones first, with a gap behind each: there they must have the same features. */
const rearranged: Arrangement = {
  dependsOn: 'its place in the block and its neighbours',
  part: 1 / 2,
  placeInBlock: (row, blockSize) => blockSize - 2 - 2 * row,
};

/** Every other sample of the first half keeps its position, so both near and distant neighbours change. */
const otherNeighbours: Arrangement = {
  dependsOn: 'its neighbours',
  part: 1 / 2,
  stride: 2,
  placeInBlock: (row) => row,
};

/** Each change by itself, to tell which one matters. */
const changes: readonly Arrangement[] = [
  { dependsOn: 'its place in the block', part: 1, placeInBlock: (row, blockSize) => blockSize - 1 - row },
  otherNeighbours,
];

/**
 * Computes a block's features, and throws EngineUnavailable where they depend on its arrangement. A pass costs most of
 * the probe, so that there are more than two only to tell which defect it is.
 */
function stableFeatures(prefix: Prefix, block: Block, other: Arrangement): readonly Float32Array[] {
  const { input } = block;
  const features = prefix(input);
  const isStableIn = (arrangement: Arrangement): boolean => isStable(prefix, { ...block, features }, arrangement);
  if (isStableIn(other)) return features;
  const defect = (other === rearranged && changes.find((change) => !isStableIn(change))) || other;
  const again = [prefix(input), prefix(input)];
  const repeats = again.every((found) => features.every((first, i) => sameBytes(first, found[i] as Float32Array)));
  if (!repeats) throw unstable('a prefix block differs between two runs');
  throw unstable(`a sample's features depend on ${defect.dependsOn}`);
}

function isStable(
  prefix: Prefix,
  { input, blockSize, features }: Block & { readonly features: readonly Float32Array[] },
  { part, stride = 1, placeInBlock }: Arrangement,
): boolean {
  const rows = Array.from({ length: Math.ceil((part * blockSize) / stride) }, (_, i) => i * stride);
  const rowBytes = input.length / blockSize;
  const arranged = new Uint8Array(input.length);
  for (const row of rows) {
    arranged.set(input.subarray(row * rowBytes, (row + 1) * rowBytes), placeInBlock(row, blockSize) * rowBytes);
  }
  const found = prefix(arranged);
  return features.every((ofBoundary, i) => {
    const others = found[i] as Float32Array;
    const floats = ofBoundary.length / blockSize;
    const rowOf = (all: Float32Array, row: number) => all.subarray(row * floats, (row + 1) * floats);
    return rows.every((row) => sameBytes(rowOf(ofBoundary, row), rowOf(others, placeInBlock(row, blockSize))));
  });
}
