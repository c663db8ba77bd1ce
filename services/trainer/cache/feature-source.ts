// Provides the features of a step. They come from the cache, whose rows for the next step are read ahead. Rows that the
// cache has no room for are computed for each use.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { prefetchCapacity } from '@thaw/common/modalities/loader-layout.ts';
import { blockPipeline } from './block-pipeline.ts';
import { type CacheFiller, cacheFiller, noFiller } from './cache-filler.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import { type Entry, type Level, type Row, refKey, type SampleRef } from './level.ts';
import { costsOf } from './level-costs.ts';
import { floatBytesOf } from './storage-dtype.ts';

export interface FeatureRows {
  /** Boundary features, [rows, boundaryFloats]; absent rows are zero. */
  readonly features: Float32Array;
  /** Whether each sample could be read. */
  readonly present: readonly boolean[];
}

export interface FeatureSource extends CacheFiller {
  /**
   * Makes all of `refs` readable by rows() until the next call, even if they do not fit in the store. `upcoming` is the
   * `refs` of the next call, which start to load.
   */
  prepare(refs: readonly SampleRef[], upcoming?: readonly SampleRef[]): Promise<void>;
  /** Copies the features of prepared `refs` into a batch, zero-padded to `rows` rows. `into` is overwritten with it. */
  rows(refs: readonly SampleRef[], rows: number, into?: Float32Array): FeatureRows;
  /** Whether a prepared sample could be read. */
  isPresent(ref: SampleRef): boolean;
}

/** Rows that were read from a persistent tier, by refKey(). */
type StoredRows = Map<string, { readonly row: Row; readonly tier: 'disk' | 'shared' }>;

export function featureSource(options: FeatureSourceOptions): FeatureSource {
  const { level, inputLevel, boundaryFloats: floats, store, counts, wait } = options;
  const [pipeline, target] = [blockPipeline(options), level ?? inputLevel];
  /** The prepared rows that are not in the memory tier. */
  let transient = new Map<string, Row>();
  let rowsAhead: Promise<StoredRows | undefined> | undefined;

  const findRow = (ref: SampleRef): Row | undefined =>
    transient.get(refKey(ref)) ?? (level ? store.memory.get(level, ref) : undefined);

  const preparedRow = (ref: SampleRef): Row => {
    const row = findRow(ref);
    invariant(row !== undefined, `the features of ${refKey(ref)} were not prepared`);
    return row;
  };

  /** Reads the rows that are in a persistent tier, and counts the hits of all tiers. */
  const readCached = async (cached: Level, refs: readonly SampleRef[]): Promise<void> => {
    const [started, costs] = [performance.now(), costsOf(counts.costs, cached)];
    const ahead = rowsAhead && (await wait(rowsAhead));
    const read = await wait(
      readStored(
        cached,
        refs.filter((ref) => !ahead?.has(refKey(ref))),
        options,
      ),
    );
    for (const ref of refs) {
      const stored = ahead?.get(refKey(ref)) ?? read.get(refKey(ref));
      if (stored) transient.set(refKey(ref), stored.row);
      else if (findRow(ref) === undefined) continue;
      counts[`${stored?.tier ?? 'memory'}Hits`] += 1;
      costs.served += 1;
    }
    if (transient.size > 0) costs.readSeconds += (performance.now() - started) / 1000;
  };

  const keep = (entries: readonly Entry[]): void => {
    if (level) store.write(level, entries);
    for (const [ref, row] of entries) {
      if (level && store.tierOf(level, ref) === 'memory') continue;
      if (level && !(options.hasFreshViews && ref.set === 'train')) counts.misses += 1;
      transient.set(refKey(ref), row === 'bad' ? row : row.slice());
    }
  };

  return {
    ...(target ? cacheFiller(target, pipeline, options) : noFiller),
    async prepare(refs, upcoming = []) {
      transient = new Map();
      if (level) {
        await readCached(level, refs);
        // If reading ahead fails, the next call reads the rows again and throws.
        rowsAhead = readStored(level, upcoming.slice(0, prefetchCapacity(level.rowBytes)), options).catch(
          () => undefined,
        );
      }
      const uncached = upcoming.filter((ref) => !level || store.tierOf(level, ref) === null);
      await pipeline.compute(
        refs.filter((ref) => findRow(ref) === undefined),
        uncached,
        keep,
      );
    },
    rows(refs, rows, into) {
      const features = into ?? new Float32Array(rows * floats);
      const present = refs.map((ref, position) => {
        const row = preparedRow(ref);
        const destination = features.subarray(position * floats, (position + 1) * floats);
        if (row === 'bad') destination.fill(0);
        else viewBytes(destination).set(floatBytesOf(row, level));
        return row !== 'bad';
      });
      into?.fill(0, refs.length * floats);
      return { features, present };
    },
    isPresent: (ref) => preparedRow(ref) !== 'bad',
  };
}

/** Reads those of `refs` that are cached, but not in memory. Corrupt rows are left out. */
async function readStored(
  level: Level,
  refs: readonly SampleRef[],
  { store }: FeatureSourceOptions,
): Promise<StoredRows> {
  const stored = refs.flatMap((ref) => {
    const tier = store.tierOf(level, ref);
    return tier === 'disk' || tier === 'shared' ? [{ ref, tier }] : [];
  });
  const rows = await store.read(
    level,
    stored.map(({ ref }) => ref),
  );
  await store.throttle();
  return new Map(
    stored.flatMap(({ ref, tier }, i) => (rows[i] ? [[refKey(ref), { row: rows[i], tier }] as const] : [])),
  );
}
