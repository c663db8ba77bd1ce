// Features of texts in length buckets. Each bucket has its own feature source, with shorter rows and programs. The
// trainable layers receive rows of the full length.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import type { ProgressBoard } from '../link/progress-board.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import type { FeatureSource } from './feature-source.ts';
import type { FeatureStore } from './feature-store.ts';
import type { Demand, SampleRef } from './level.ts';
import { nothingUpcoming, type Upcoming } from './read-ahead.ts';

/** One tensor of a cache boundary in a full-length row. */
export interface RowPart {
  readonly floats: number;
  /** The value at positions after the bucket's length. */
  readonly padding: number;
}

export interface BucketSource {
  readonly source: FeatureSource;
  /** The floats of each boundary tensor in the bucket's rows. */
  readonly sizes: readonly number[];
}

export interface BucketFeatureOptions {
  readonly lengthOf: (ref: SampleRef) => number;
  readonly parts: readonly RowPart[];
  readonly store: FeatureStore;
  readonly board: ProgressBoard;
  /** Opens a bucket's source on first use. It must use these options, which all buckets share. */
  open(length: number, shared: Pick<FeatureSourceOptions, 'reserve' | 'board'>): BucketSource;
}

export function featuresOfBuckets(options: BucketFeatureOptions): FeatureSource {
  const { lengthOf, parts } = options;
  const floats = parts.reduce((sum, part) => sum + part.floats, 0);
  const scratch = new Float32Array(floats);
  const budget = sharedBudget(options.store);
  const progress = sharedProgress(options.board);
  const opened = new Map<number, BucketSource>();
  const bucketAt = (length: number): BucketSource => {
    const bucket =
      opened.get(length) ?? options.open(length, { reserve: budget.reserveOf(length), board: progress.board });
    opened.set(length, bucket);
    return bucket;
  };
  /** Divides both lists among the buckets that have samples in either. */
  const inBuckets = (refs: readonly SampleRef[], upcoming: readonly SampleRef[] = []) => {
    const [own, next] = [
      groupBy(refs, (ref) => String(lengthOf(ref))),
      groupBy(upcoming, (ref) => String(lengthOf(ref))),
    ];
    return Array.from(new Set([...own.keys(), ...next.keys()]), (length) => ({
      source: bucketAt(Number(length)).source,
      refs: own.get(length) ?? [],
      upcoming: next.get(length) ?? [],
    }));
  };
  const copyRow = (ref: SampleRef, row: Float32Array): boolean => {
    const { source, sizes } = bucketAt(lengthOf(ref));
    const short = scratch.subarray(
      0,
      sizes.reduce((sum, size) => sum + size, 0),
    );
    const [isPresent = false] = source.rows([ref], 1, short).present;
    let [from, to] = [0, 0];
    for (const [i, part] of parts.entries()) {
      const size = sizes[i] as number;
      row.set(short.subarray(from, from + size), to);
      row.fill(part.padding, to + size, to + part.floats);
      [from, to] = [from + size, to + part.floats];
    }
    return isPresent;
  };
  return {
    async fill(all, purpose) {
      budget.begin();
      progress.begin(all.length);
      for (const { source, refs } of inBuckets(all)) {
        progress.advance(refs.length);
        await source.fill(refs, purpose);
      }
    },
    async beginSharing(all) {
      budget.begin();
      for (const { source, refs } of inBuckets(all)) await source.beginSharing(refs);
    },
    countUnshared: (all) => sumOf(inBuckets(all).map(({ source, refs }) => source.countUnshared(refs))),
    async share(...lists) {
      for (const { source, refs, upcoming } of inBuckets(...lists)) await source.share(refs, upcoming);
    },
    async prepare(all, upcoming = nothingUpcoming) {
      for (const [length, refs] of groupBy(all, lengthOf)) {
        // Each bucket looks as far ahead as the longest one, so that together they keep to one byte limit.
        const { source, sizes } = bucketAt(length);
        const inBucket: Upcoming = (count) =>
          upcoming(Math.max(all.length, Math.ceil((count * sumOf(sizes)) / floats))).filter(
            (ref) => lengthOf(ref) === length,
          );
        await source.prepare(refs, inBucket);
      }
    },
    rows(refs, rows, into) {
      const features = into?.fill(0, refs.length * floats) ?? new Float32Array(rows * floats);
      return { features, present: refs.map((ref, i) => copyRow(ref, features.subarray(i * floats, (i + 1) * floats))) };
    },
    isPresent: (ref) => bucketAt(lengthOf(ref)).source.isPresent(ref),
  };
}

/**
 * Makes the buckets of one fill reserve the store together. Otherwise the rows that one bucket caches for a later stage
 * would evict those that another bucket needs now.
 */
function sharedBudget(store: FeatureStore) {
  const demanded = new Map<number, Record<'current' | 'later', readonly Demand[]>>();
  const reserveOf =
    (length: number): FeatureStore['reserve'] =>
    (current, later, purpose) => {
      const all = [...demanded.set(length, { current, later }).values()];
      const byPriority = later.flatMap((_, index) => all.flatMap((bucket) => bucket.later[index] ?? []));
      return store.reserve(
        all.flatMap((bucket) => bucket.current),
        byPriority,
        purpose,
      );
    };
  return { reserveOf, begin: (): void => demanded.clear() };
}

/** Shows the buckets of one fill as one phase. Its total includes the samples of the buckets that have not started. */
function sharedProgress(board: ProgressBoard) {
  let [waiting, hasEntered] = [0, false];
  const enter: ProgressBoard['enter'] = (phase, total = 0) => {
    if (!hasEntered) board.enter(phase);
    if (phase !== 'features') return;
    hasEntered = true;
    board.set({ total: board.get('done') + total + waiting });
  };
  return {
    board: { ...board, enter },
    begin(samples: number): void {
      [waiting, hasEntered] = [samples, false];
    },
    advance(samples: number): void {
      waiting -= samples;
    },
  };
}
