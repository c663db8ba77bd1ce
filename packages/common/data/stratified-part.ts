// Selects a part of the training set that keeps the shares of the classes, and has enough samples of the rare ones.

import { classesIn } from '../labels/annotations.ts';
import type { SampleColumns } from './manifest.ts';

/** This share of the part is divided equally among the classes, as far as they have samples. */
const equalShare = 0.5;

interface PartOptions extends Pick<SampleColumns, 'labels' | 'regions'> {
  readonly classes: number;
  readonly size: number;
}

/**
 * Returns `size` of the rows, in their order. `rows` must be sorted by class, and be in random order within a class.
 * Each class gets its guaranteed samples first. The rest are evenly spaced, and so proportional to the classes.
 */
export function stratifiedPart(rows: Uint32Array, { labels, regions, classes, size }: PartOptions): Uint32Array {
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
