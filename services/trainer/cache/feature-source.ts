// Provides features, computing each at most once as long as they fit in the store. A missing row is computed from the
// deepest cached boundary before it, or else from the sample. Intermediate outputs that later stages need are cached
// too. The next blocks are prefetched while the current one is computed. Blocks always have the engine's fixed size;
// short blocks are zero-padded, and the padding rows are discarded.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { prefetchCapacity } from '@thaw/common/modalities/loader-layout.ts';
import { blockFeed, type PlannedBlock } from './block-feed.ts';
import { packBlocks } from './block-positions.ts';
import { blockRunner } from './block-runner.ts';
import { blocksToFill, type FillRequest } from './blocks-to-fill.ts';
import { discoverRows } from './disk/discover-rows.ts';
import type { FeatureSourceOptions, Route } from './feature-options.ts';
import type { FeatureStore } from './feature-store.ts';
import { type Entry, type Level, type Row, refKey, type SampleRef } from './level.ts';
import { addTiming, costsOf, rowSeconds, type Timing } from './level-costs.ts';
import { floatBytesOf } from './storage-dtype.ts';
import { fitOf } from './store-fit.ts';

export interface FeatureRows {
  /** Boundary features, [rows, boundaryFloats]; absent rows are zero. */
  readonly features: Float32Array;
  /** Whether each sample could be read. */
  readonly present: readonly boolean[];
}

export interface FeatureSource {
  /**
   * Computes and caches the missing rows of `refs` in order, until the store is full. This is a separate progress
   * phase. `later` lists samples that will be needed eventually; they fill the unused positions of the last block at no
   * extra cost.
   */
  fill(refs: readonly SampleRef[], later?: readonly SampleRef[]): Promise<void>;
  /**
   * Computes the rows of `refs` that no trainer has, and writes them only to the shared cache: other trainers may need
   * them, and this process needs its local space for other rows.
   */
  share(refs: readonly SampleRef[]): Promise<void>;
  /**
   * Makes all of `refs` readable by rows() until the next call, even if they do not fit in the store. `upcoming` is the
   * `refs` of the next call; their first cache misses are prefetched, and with `blocksAhead` also their rows on disk.
   */
  prepare(refs: readonly SampleRef[], upcoming?: readonly SampleRef[]): Promise<void>;
  /** Copies the features of prepared `refs` into a batch, zero-padded to `rows` rows. `into` is overwritten with it. */
  rows(refs: readonly SampleRef[], rows: number, into?: Float32Array): FeatureRows;
  /** Whether a prepared sample could be read. */
  isPresent(ref: SampleRef): boolean;
}

/** Bytes copied between two cancellation checks. */
const replicateBytes = 16 * 2 ** 20;
const replicateRowsMax = 1024;

export function featureSource(options: FeatureSourceOptions): FeatureSource {
  const { level, boundaryFloats: floats, store, counts, blockSize, blocksAhead } = options;
  const feed = blockFeed(options);
  const costs = level && costsOf(counts.costs, level);
  /** Rows held for a single use, because they did not fit in the cache or are cached only on disk. */
  let transient = new Map<string, Row>();
  /** Rows that are being read from disk for the next prepare(). */
  let rowsAhead: Promise<Map<string, Row> | undefined> | undefined;
  let reportedFull = false;

  const isCached = (ref: SampleRef): boolean => level !== null && store.tierOf(level, ref) !== null;

  const preparedRow = (ref: SampleRef): Row => {
    const row = transient.get(refKey(ref)) ?? (level ? store.inMemory(level, ref) : undefined);
    invariant(row !== undefined, `the features of ${refKey(ref)} were not prepared`);
    return row;
  };

  /** Returns the samples that are not cached. Counts the hits per tier and reads the rows that are on disk. */
  const absentOf = async (refs: readonly SampleRef[]): Promise<readonly SampleRef[]> => {
    if (!level || !costs) return refs;
    const started = performance.now();
    const prefetched = await rowsAhead;
    rowsAhead = undefined;
    const others = prefetched ? refs.filter((ref) => !prefetched.has(refKey(ref))) : refs;
    transient = new Map([...(prefetched ?? []), ...(await readFromDisk(level, others, store))]);
    const read = transient.size > 0 ? refs.filter((ref) => transient.has(refKey(ref))).length : 0;
    if (read > 0) costs.readSeconds += (performance.now() - started) / 1000;
    const absent = refs.filter((ref) => !transient.has(refKey(ref)) && store.inMemory(level, ref) === undefined);
    counts.diskHits += read;
    counts.memoryHits += refs.length - absent.length - read;
    costs.served += refs.length - absent.length;
    return absent;
  };

  /** Runs the prefix over refs block by block; the block after the last one is the first of `upcoming`. */
  const compute: Compute = async (refs, keep, upcoming = []) => {
    const damaged: SampleRef[] = [];
    const blocksToRun = plannedBlocks(refs, options);
    const blocks = [
      ...blocksToRun,
      ...plannedBlocks(upcoming, options).filter(({ route }) => blocksAhead || !route.from),
    ];
    if (blocksAhead && blocksToRun.length === 0) feed.prefetch(blocks, 0);
    const runner = blockRunner(options, keep);
    try {
      for (const [index, { route, refs: wanted }] of blocksToRun.entries()) {
        const started = performance.now();
        const loaded = await feed.take(blocks, index);
        damaged.push(...loaded.lost);
        if (loaded.refs.length > 0) runner.run(route, loaded);
        if (index === blocksToRun.length - 1) runner.flush();
        recordTime(route, { seconds: (performance.now() - started) / 1000, rows: wanted.length }, options);
        await store.shared?.throttle();
        await options.checkCanceled();
      }
    } finally {
      runner.flush();
    }
    if (damaged.length > 0) await compute(damaged, keep);
  };

  const reportIfFull = (refs: readonly SampleRef[], targetLevel: Level): void => {
    const fit = fitOf(store, targetLevel, refs);
    if (reportedFull || fit.cached === fit.wanted) return;
    reportedFull = true;
    options.onFull?.({ ...fit, what: level ? 'features' : 'pixels' });
  };

  const fill = async (refs: readonly SampleRef[], isForOthers: boolean, later: readonly SampleRef[]): Promise<void> => {
    const { inputLevel, routes, board, positionOf } = options;
    const extra = level && !positionOf ? later.slice(0, blockSize) : [];
    const all = [...refs, ...extra];
    await discoverRows(all, options);
    const passes = routes.at(-1)?.passes ?? [];
    const demanded = [...(level ? [level] : []), ...passes, ...(inputLevel ? [inputLevel] : [])];
    const demands = demanded.map((wanted) => ({ level: wanted, refs: all }));
    store.reserveLevels(demands, isForOthers);
    const targetLevel = level ?? inputLevel;
    if (!targetLevel) return;
    await replicateRows(targetLevel, refs, options);
    const room = store.roomFor(targetLevel);
    const uncached = (batch: readonly SampleRef[]) => batch.filter((ref) => store.tierOf(targetLevel, ref) === null);
    const absent = uncached(refs).slice(0, room);
    if (absent.length > 0) board.enter('features', absent.length);
    try {
      const spare = extra.slice(0, room - absent.length);
      if (level) await computeToStore({ level, refs: absent, spare }, compute, options);
      else await decode(absent, options);
    } finally {
      // Publish partial results too if the fill was interrupted.
      await store.shared?.publish();
    }
    if (!isForOthers) reportIfFull(refs, targetLevel);
  };

  return {
    fill: (refs, later = []) => fill(refs, false, later),
    share: (refs) => fill(refs, true, []),
    async prepare(refs, upcoming = []) {
      transient = new Map();
      const absent = await absentOf(refs);
      const requestedKeys = new Set(absent.map(refKey));
      const keep = (entries: readonly Entry[]): void => {
        if (level) store.write(level, entries);
        for (const [ref, row] of entries) {
          if (!requestedKeys.has(refKey(ref)) || (level && store.tierOf(level, ref) === 'memory')) continue;
          counts.misses += level ? 1 : 0;
          transient.set(refKey(ref), row === 'bad' ? row : row.slice());
        }
      };
      if (level && blocksAhead) {
        // If prefetching fails, the next call reads the rows again and throws.
        const first = upcoming.slice(0, prefetchCapacity(level.rowBytes));
        rowsAhead = readFromDisk(level, first, store).catch(() => undefined);
      }
      await compute(
        absent,
        keep,
        upcoming.filter((ref) => !isCached(ref)),
      );
    },
    rows(refs, rows, into) {
      const features = into ?? new Float32Array(rows * floats);
      const present = refs.map((ref, position) => {
        const row = preparedRow(ref);
        const target = features.subarray(position * floats, (position + 1) * floats);
        if (row === 'bad') target.fill(0);
        else viewBytes(target).set(floatBytesOf(row, level));
        return row !== 'bad';
      });
      into?.fill(0, refs.length * floats);
      return { features, present };
    },
    isPresent: (ref) => preparedRow(ref) !== 'bad',
  };
}

/** Runs the frozen prefix on `refs`, passes each block's rows to `keep`, and starts prefetching `upcoming`. */
type Compute = (
  refs: readonly SampleRef[],
  keep: (entries: readonly Entry[]) => void,
  upcoming?: readonly SampleRef[],
) => Promise<void>;

/** Records a block's duration, and reports the total time per row, from sample to boundary, to the disk tier. */
function recordTime({ from, passes }: Route, block: Timing, { level, counts, store }: FeatureSourceOptions): void {
  if (!level) return;
  const { fromInput, fromCached } = costsOf(counts.costs, level);
  addTiming(from ? fromCached : fromInput, block.seconds, block.rows);
  const before = from ? rowSeconds(costsOf(counts.costs, from).fromInput) : 0;
  const seconds = rowSeconds(fromInput) || before + rowSeconds(fromCached);
  for (const written of [level, ...passes]) store.disk?.timed?.(written, seconds);
}

/** Computes rows into the store. Spare samples go into a block that is read from the samples. */
async function computeToStore(
  { level, refs, spare }: FillRequest,
  compute: Compute,
  options: FeatureSourceOptions,
): Promise<void> {
  const keep = (entries: readonly Entry[]): void => {
    options.store.write(level, entries);
    costsOf(options.counts.costs, level).filled += entries.length;
  };
  // Fixed positions fill blocks only if many samples are packed at once, and prefetching needs the blocks in advance.
  if (options.positionOf || options.blocksAhead) return compute(refs, keep);
  for (const [{ from }, group] of groupByRoute(refs, options)) {
    const blocks = blocksToFill({ level, refs: group, spare: from ? [] : spare }, options);
    for await (const { block, following } of blocks) await compute(block, keep, following);
  }
}

/** Copies rows between memory, the local disk and the shared cache, to every tier that lacks them. */
async function replicateRows(
  level: Level,
  refs: readonly SampleRef[],
  { level: boundary, store, counts, board, checkCanceled }: FeatureSourceOptions,
): Promise<void> {
  const costs = boundary && costsOf(counts.costs, boundary);
  const rows = store.toReplicate(level, refs);
  if (rows.length > 0) board.enter('features', rows.length);
  const batchRows = Math.max(1, Math.min(replicateRowsMax, Math.floor(replicateBytes / level.rowBytes)));
  for (let start = 0; start < rows.length; start += batchRows) {
    const started = performance.now();
    const batch = rows.slice(start, start + batchRows);
    await store.replicate(level, batch);
    if (costs) costs.readSeconds += (performance.now() - started) / 1000;
    board.tick(batch.length);
    await checkCanceled();
  }
}

type RouteChoice = Pick<FeatureSourceOptions, 'routes' | 'store'>;

/** Returns the first route whose starting level is cached for the sample. */
function routeOf(ref: SampleRef, { routes, store }: RouteChoice): Route {
  const route = routes.find(({ from }) => from === null || store.tierOf(from, ref) !== null);
  invariant(route !== undefined, 'the last route to the features starts from the samples');
  return route;
}

/** Groups samples by route, preserving the order of both. */
function groupByRoute(refs: readonly SampleRef[], options: RouteChoice): Map<Route, SampleRef[]> {
  const groups = new Map<Route, SampleRef[]>(options.routes.map((route) => [route, []]));
  for (const ref of refs) groups.get(routeOf(ref, options))?.push(ref);
  return groups;
}

/** Plans the blocks to compute, preserving the order of routes and samples. */
function plannedBlocks(refs: readonly SampleRef[], options: FeatureSourceOptions): PlannedBlock[] {
  return [...groupByRoute(refs, options)].flatMap(([route, group]) =>
    packBlocks(group, options).map((block) => ({ route, refs: block })),
  );
}

/** Caches decoded samples, for a frozen prefix that computes nothing. */
async function decode(refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  // Nothing is computed here, so a CPU gains nothing from prefetching.
  const feed = blockFeed({ ...options, blocksAhead: options.blocksAhead ?? 0 });
  const blocks = plannedBlocks(refs, options);
  for (const index of blocks.keys()) {
    options.board.tick((await feed.take(blocks, index)).refs.length);
    await options.checkCanceled();
  }
}

/** Reads those of `refs` that are cached only on disk, by refKey(). Corrupt rows are left out. */
async function readFromDisk(level: Level, refs: readonly SampleRef[], store: FeatureStore): Promise<Map<string, Row>> {
  const onDisk = refs.filter((ref) => store.tierOf(level, ref) === 'disk');
  const rows = onDisk.length > 0 ? await store.read(level, onDisk) : [];
  return new Map(onDisk.flatMap((ref, i) => (rows[i] === undefined ? [] : [[refKey(ref), rows[i]] as const])));
}
