// Partitions the training set into V shards, depending only on sample IDs, labels and V. Samples are assigned round
// robin, class by class, in order of their ID hashes. Shard sizes differ by at most one.

import type { Column, NumberColumn } from './columns.ts';
import { assignParts } from './evaluation-parts.ts';
import { hashOrder } from './hash-order.ts';
import type { DataManifest, SampleColumns } from './manifest.ts';
import { stratifiedPart } from './stratified-part.ts';

/** Returns the training set rows of each shard. With `samplesMax`, the shards divide a stratified part of the set. */
export function shardTrainSet(
  { classes, sets }: Pick<DataManifest, 'classes' | 'sets'>,
  shards: number,
  samplesMax = Number.POSITIVE_INFINITY,
): Uint32Array[] {
  const { ids, labels, regions, timeRanges } = sets.train;
  if (regions && timeRanges) return shardByFile(sets.train, shards);
  const ordered = new Uint32Array(ids.length);
  let next = 0;
  for (const rows of rowsByClass(labels, classes.length)) {
    ordered.set(byHash(rows, ids), next);
    next += rows.length;
  }
  const part = stratifiedPart(ordered, { ...sets.train, classes: classes.length, size: samplesMax });
  return Array.from({ length: shards }, (_, shard) =>
    Uint32Array.from(
      { length: shardSize(part.length, shards, shard) },
      (_row, i) => part[i * shards + shard] as number,
    ),
  );
}

/**
 * Shards the parts of long videos. Parts of one video go to the same or adjacent shards, so a trainer reads few videos.
 */
function shardByFile({ ids, paths }: Pick<SampleColumns, 'ids' | 'paths'>, shards: number): Uint32Array[] {
  const files = new Map<string, number[]>();
  for (const [row, path] of [...paths].entries()) {
    const rows = files.get(path) ?? [];
    files.set(path, rows);
    rows.push(row);
  }
  const names = [...files.keys()];
  const order = hashOrder(names.length, (index) => names[index] as string);
  const rows = Uint32Array.from([...order].flatMap((index) => files.get(names[index] as string) as number[]));
  let start = 0;
  return Array.from({ length: shards }, (_, shard) => {
    const end = start + shardSize(ids.length, shards, shard);
    const shardRows = rows.subarray(start, end);
    start = end;
    return shardRows;
  });
}

/** The owner of each shard of a stage. A stage's own `shards` are spread over the owners of the job's, and some may get none. */
export function stageOwners(shardOwners: readonly number[], shards = shardOwners.length): readonly number[] {
  return shards === shardOwners.length ? shardOwners : assignParts(shards, shardOwners);
}

export function shardSize(samples: number, shards: number, shard: number): number {
  return Math.floor(samples / shards) + (shard < samples % shards ? 1 : 0);
}

/** Rows of the training set by class, or a single group if there are no classes. */
function rowsByClass(labels: NumberColumn, classes: number): Uint32Array[] {
  if (classes === 0) return [Uint32Array.from({ length: labels.length }, (_, row) => row)];
  const sizes = new Uint32Array(classes);
  for (const label of labels) (sizes[label] as number) += 1;
  const rows = Array.from(sizes, (size) => new Uint32Array(size));
  const filled = new Uint32Array(classes);
  for (let row = 0; row < labels.length; row++) {
    const label = labels[row] as number;
    (rows[label] as Uint32Array)[filled[label] as number] = row;
    (filled[label] as number) += 1;
  }
  return rows;
}

function byHash(rows: Uint32Array, ids: Column<string>): Uint32Array {
  const order = hashOrder(rows.length, (index) => ids.at(rows[index] as number) as string);
  return order.map((index) => rows[index] as number);
}
