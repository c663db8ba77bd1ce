// Partitions the training set into V shards, depending only on sample IDs, labels and V. Samples are assigned round
// robin, class by class, in order of their ID hashes. Shard sizes differ by at most one.

import { classesIn } from '../labels/annotations.ts';
import type { Column, NumberColumn } from './columns.ts';
import { assignParts } from './evaluation-parts.ts';
import { hashOrder } from './hash-order.ts';
import type { DataManifest, SampleColumns } from './manifest.ts';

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

/** This share of the part is divided equally among the classes, as far as they have samples. */
const equalShare = 0.5;

interface PartOptions extends Pick<SampleColumns, 'labels' | 'regions'> {
  readonly classes: number;
  readonly size: number;
}

/**
 * Selects a part of the training set that keeps the shares of the classes, and has enough samples of the rare ones.
 * Returns `size` of the rows, in their order. `rows` must be sorted by class, and be in random order within a class.
 * Each class gets its guaranteed samples first. The rest are evenly spaced, and so proportional to the classes.
 */
function stratifiedPart(rows: Uint32Array, { labels, regions, classes, size }: PartOptions): Uint32Array {
  if (size >= rows.length) return rows;
  const guaranteed = Math.floor((equalShare * size) / Math.max(1, classes));
  const counts = new Uint32Array(classes);
  const isTaken = new Uint8Array(labels.length);
  let taken = 0;
  for (const row of classes > 0 ? rows : []) {
    const own = regions ? [...classesIn(regions.at(row) as Uint8Array)] : [labels[row] as number];
    if (own.every((label) => (counts[label] as number) >= guaranteed)) continue;
    for (const label of own) (counts[label] as number) += 1;
    isTaken[row] = 1;
    taken += 1;
  }
  const others = rows.filter((row) => !isTaken[row]);
  const wanted = size - taken;
  for (let i = 0; i < wanted; i++) isTaken[others[Math.floor(((i + 0.5) * others.length) / wanted)] as number] = 1;
  return rows.filter((row) => isTaken[row]);
}
