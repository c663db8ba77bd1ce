// Features of texts in length buckets. Each bucket has its own feature source, with shorter rows and programs. The
// trainable layers receive rows of the full length.

import type { ProgressBoard } from '../comms/progress-board.ts';
import type { FeatureSource } from './feature-source.ts';
import type { FeatureStore } from './feature-store.ts';
import type { Demand, SampleRef } from './level.ts';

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
  /** Opens a bucket's source on first use. It must use this store and this board, which all buckets share. */
  open(length: number, shared: Pick<BucketFeatureOptions, 'store' | 'board'>): BucketSource;
}

export function featuresOfBuckets(options: BucketFeatureOptions): FeatureSource {
  const { lengthOf, parts } = options;
  const floats = parts.reduce((sum, part) => sum + part.floats, 0);
  const scratch = new Float32Array(floats);
  const budget = sharedBudget(options.store);
  const progress = sharedProgress(options.board);
  const opened = new Map<number, BucketSource>();
  const bucketAt = (length: number): BucketSource => {
    const bucket = opened.get(length) ?? options.open(length, { store: budget.storeOf(length), board: progress.board });
    opened.set(length, bucket);
    return bucket;
  };
  /** Calls `work` for each bucket that has samples in either list. */
  const inBuckets = async (lists: readonly (readonly SampleRef[])[], work: Work): Promise<void> => {
    const groups = new Map<number, [SampleRef[], SampleRef[]]>();
    for (const [i, refs] of lists.entries()) {
      for (const ref of refs) {
        const group = groups.get(lengthOf(ref)) ?? [[], []];
        group[i]?.push(ref);
        groups.set(lengthOf(ref), group);
      }
    }
    for (const [length, group] of groups) await work(bucketAt(length).source, ...group);
  };
  const fill = (lists: readonly (readonly SampleRef[])[], work: Work): Promise<void> => {
    budget.begin();
    progress.begin(lists[0]?.length ?? 0);
    return inBuckets(lists, async (source, refs, later) => {
      progress.advance(refs.length);
      if (refs.length > 0) await work(source, refs, later);
    });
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
    fill: (refs, later = []) => fill([refs, later], (source, ...lists) => source.fill(...lists)),
    share: (refs) => fill([refs], (source, own) => source.share(own)),
    prepare: (refs, upcoming = []) => inBuckets([refs, upcoming], (source, ...lists) => source.prepare(...lists)),
    rows(refs, rows, into) {
      const features = into?.fill(0, refs.length * floats) ?? new Float32Array(rows * floats);
      return { features, present: refs.map((ref, i) => copyRow(ref, features.subarray(i * floats, (i + 1) * floats))) };
    },
    isPresent: (ref) => bucketAt(lengthOf(ref)).source.isPresent(ref),
  };
}

type Work = (source: FeatureSource, refs: SampleRef[], others: SampleRef[]) => Promise<void>;

/**
 * Makes the buckets of one fill reserve the store together. Otherwise the rows that one bucket caches for a later stage
 * would evict those that another bucket needs now.
 */
function sharedBudget(store: FeatureStore) {
  const demanded = new Map<number, readonly Demand[]>();
  const storeOf = (length: number): FeatureStore => {
    const reserveLevels: FeatureStore['reserveLevels'] = (demands, isForOthers) => {
      const all = [...demanded.set(length, demands).values()];
      const byPriority = demands.flatMap((_, index) => all.flatMap((ofBucket) => ofBucket[index] ?? []));
      store.reserveLevels(byPriority, isForOthers);
    };
    return Object.assign(Object.create(store), { reserveLevels });
  };
  return { storeOf, begin: (): void => demanded.clear() };
}

/** Shows the buckets of one fill as one phase. Its total includes the samples of the buckets that have not started. */
function sharedProgress(board: ProgressBoard) {
  let [waiting, hasEntered] = [0, false];
  const enter: ProgressBoard['enter'] = (phase, total = 0) => {
    if (!hasEntered) board.enter(phase);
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
