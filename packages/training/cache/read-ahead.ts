// The one queue through which rows reach training, evaluation and feature extraction (ADR 41):
//
//   upcoming samples -> planLoads() -> loads in flight -> frozen layers -> arrived rows -> take()
//
// Loads run in other threads, and start in the order of their use. Bytes limit the reads from the cache, and the loader's
// depth limits the blocks that are being decoded. The frozen layers run in this thread, when a block's first row is due.

import { setImmediate as turn } from 'node:timers/promises';
import { readAheadBytes } from '@thaw/tasks/modalities/loader-layout.ts';
import { type BlockRunner, blockRunner } from './block-runner.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import type { Tier } from './feature-store.ts';
import { followingMax } from './input-level.ts';
import { type Entry, type Row, refKey, type SampleRef } from './level.ts';
import { addTiming, costsOf } from './level-costs.ts';
import { type Load, type LoadPurpose, planLoads, startLoad } from './row-loads.ts';

/** Returns the samples that are used next, in order. It need not return more than `count`. */
export type Upcoming = (count: number) => readonly SampleRef[];

export const nothingUpcoming: Upcoming = () => [];

/** More rows than this would hide no more latency, however small they are. */
const windowRowsMax = 1024;
/** The queue is refilled when this share of its rows has been taken. */
const refillShare = 1 / 4;

export class ReadAhead {
  readonly #options: FeatureSourceOptions;
  readonly #bytesMax: number;
  #purpose: LoadPurpose = 'reading';
  /** In the order of their first use. */
  #loads = new Set<Load>();
  /** Both maps are keyed by refKey(). A row that was decoded or computed has no tier. */
  readonly #loadOf = new Map<string, Load>();
  readonly #arrived = new Map<string, { readonly row: Row; readonly tier: Tier | null }>();
  #rowsUntilRefill = 0;
  #badRowDrops = 0;

  constructor(options: FeatureSourceOptions) {
    this.#options = options;
    this.#bytesMax = readAheadBytes[options.blocksAhead ? 'gpu' : 'cpu'];
  }

  /** Returns the rows of `refs` by refKey(), from wherever they are. */
  async take(refs: readonly SampleRef[], upcoming: Upcoming): Promise<Map<string, Row>> {
    const { level, store } = this.#options;
    this.#use('reading');
    const rows = new Map<string, Row>();
    const due = refs.filter((ref) => {
      const key = refKey(ref);
      const row = level && !this.#isQueued(key) && store.memory.get(level, ref);
      if (row) rows.set(key, this.#counted(row, 'memory'));
      return !row;
    });
    // A job whose rows are all in memory does not pay for looking ahead.
    if (due.length === 0 && this.#loads.size === 0) return rows;
    this.#rowsUntilRefill -= refs.length;
    if (this.#rowsUntilRefill <= 0 || !due.every((ref) => this.#isQueued(refKey(ref)))) {
      const windowRows = this.#windowRows(refs.length);
      const window = upcoming(windowRows).slice(0, windowRows);
      this.#rowsUntilRefill = refillShare * window.length;
      this.#follow(due, window, windowRows / 2);
    }
    await this.#complete(due, (entries) => this.#keepComputed(entries));
    for (const key of due.map(refKey)) {
      const found = this.#arrived.get(key);
      if (found) rows.set(key, this.#counted(found.row, found.tier));
      this.#arrived.delete(key);
    }
    return rows;
  }

  /** Computes `refs` into the store. Upcoming samples fill the unused positions of their blocks. */
  async cache(refs: readonly SampleRef[], upcoming: readonly SampleRef[]): Promise<void> {
    const { level, store, counts } = this.#options;
    this.#use('caching');
    this.#follow(refs, upcoming, 0);
    // Without frozen layers, loading a sample is what caches it.
    if (!level) return this.#complete(refs, null);
    await this.#complete(refs, (entries) => {
      store.write(level, entries);
      costsOf(counts.costs, level).filled += entries.length;
    });
  }

  /** Empties the queue if its rows were loaded for another purpose, or may lack samples that are readable again. */
  #use(purpose: LoadPurpose): void {
    const { badRowDrops } = this.#options.store.memory;
    if (purpose !== this.#purpose || badRowDrops !== this.#badRowDrops) this.#follow([], [], 0);
    this.#badRowDrops = badRowDrops;
    this.#purpose = purpose;
  }

  #isQueued(key: string): boolean {
    return this.#loadOf.has(key) || this.#arrived.has(key);
  }

  /** The window covers the next step, even if that is larger than the byte limit. */
  #windowRows(stepRows: number): number {
    const { level, sampleRows, boundaryFloats } = this.#options;
    const rowBytes = (level ?? sampleRows)?.rowBytes ?? boundaryFloats * Float32Array.BYTES_PER_ELEMENT;
    return Math.max(stepRows, Math.min(windowRowsMax, Math.floor(this.#bytesMax / rowBytes)));
  }

  /**
   * Makes the queue hold these samples and no others. Loads that have started stay, and the rest is planned again. A short
   * last block that begins at `upcoming[openFrom]` or later is left out, because the next call may have more samples for it.
   */
  #follow(due: readonly SampleRef[], upcoming: readonly SampleRef[], openFrom: number): void {
    const wanted = new Map([...due, ...upcoming].map((ref) => [refKey(ref), ref]));
    const positions = new Map(Array.from(wanted.keys(), (key, position) => [key, position]));
    const firstUse = ({ refs }: Load): number => Math.min(...refs.map((ref) => positions.get(refKey(ref)) ?? Infinity));
    for (const key of this.#arrived.keys()) if (!wanted.has(key)) this.#arrived.delete(key);
    for (const load of this.#loads) if (!load.result || firstUse(load) === Infinity) this.#remove(load);
    const unplanned = [...wanted].flatMap(([key, ref]) => (this.#isQueued(key) ? [] : [ref]));
    const planned = planLoads(unplanned, this.#purpose, this.#options);
    const last = planned.at(-1);
    if (last?.route && last.refs.length < this.#options.blockSize && firstUse(last) >= due.length + openFrom)
      planned.pop();
    const ordered = [...this.#loads, ...planned].map((load) => ({ load, position: firstUse(load) }));
    this.#loads = new Set();
    for (const { load } of ordered.sort((a, b) => a.position - b.position)) this.#add(load);
  }

  #add(load: Load): void {
    this.#loads.add(load);
    for (const ref of load.refs) this.#loadOf.set(refKey(ref), load);
  }

  #remove(load: Load): void {
    this.#loads.delete(load);
    for (const ref of load.refs) this.#loadOf.delete(refKey(ref));
  }

  /** Starts the first loads that fit the limits. On a CPU, decoding competes with computing, so it gets one block. */
  #startLoads(stepBlocks: number): void {
    const { blocksAhead = 0, sampleRows } = this.#options;
    // A step that takes samples computes all its blocks at once, so the next step's must load meanwhile.
    const isByStep = sampleRows && this.#purpose === 'reading';
    let blocksLeft = Math.max(1 + blocksAhead, isByStep ? stepBlocks : 0);
    let bytesLeft = this.#bytesMax;
    for (const load of this.#loads) {
      if ((load.decodes ? blocksLeft : bytesLeft) > 0) void this.#start(load);
      if (load.decodes) blocksLeft -= 1;
      else bytesLeft -= load.bytes;
    }
  }

  #start(load: Load): NonNullable<Load['result']> {
    if (load.result) return load.result;
    const following = load.decodes ? [...this.#loads].filter((one) => one !== load && one.decodes && !one.result) : [];
    load.result = startLoad(load, following.flatMap(({ refs }) => refs).slice(0, followingMax), this.#options);
    // The error surfaces when the rows are due. A discarded load must not reject unhandled.
    load.result.catch(() => {});
    return load.result;
  }

  /** Finishes the loads that contain `refs`. `keep` receives the rows that the frozen layers compute. */
  async #complete(refs: readonly SampleRef[], keep: ((entries: readonly Entry[]) => void) | null): Promise<void> {
    const { level, store, counts, board, wait, checkCanceled } = this.#options;
    const due = [...new Set(refs.flatMap((ref) => this.#loadOf.get(refKey(ref)) ?? []))];
    const runner = keep && blockRunner({ ...this.#options, isRecomputing: this.#purpose === 'reading' }, keep);
    const corrupt: SampleRef[] = [];
    if (due.length === 0) this.#startLoads(0);
    try {
      for (const load of due) {
        const started = performance.now();
        const loaded = await this.#receive(load, due.length, runner);
        corrupt.push(...loaded.corrupt);
        if (!runner) board.tick(load.refs.length);
        else if ('rows' in loaded) for (const [key, found] of loaded.rows) this.#arrived.set(key, found);
        else if (loaded.refs.length > 0) runner.run(loaded.route, loaded);
        if (load === due.at(-1)) runner?.flush();
        const [costs, seconds] = [level && costsOf(counts.costs, level), (performance.now() - started) / 1000];
        if (costs && load.route)
          addTiming(costs[load.route.from ? 'fromCached' : 'fromInput'], seconds, load.refs.length);
        else if (costs) costs.readSeconds += seconds;
        await wait(store.throttle());
        if (load.route || !runner) await checkCanceled();
      }
    } finally {
      runner?.flush();
    }
    if (corrupt.length === 0) return;
    for (const load of planLoads(corrupt, this.#purpose, this.#options)) this.#add(load);
    await this.#complete(corrupt, keep);
  }

  /** Waits for a load, and starts others in its place. */
  async #receive(load: Load, stepBlocks: number, runner: BlockRunner | null): NonNullable<Load['result']> {
    const { blocksAhead, board, wait } = this.#options;
    const result = this.#start(load);
    this.#startLoads(stepBlocks);
    try {
      // A wait counts as the GPU's idle time, so the running block has to end first.
      if (blocksAhead && !(await Promise.race([result, turn()]))) runner?.synchronize();
      await wait(result, load.decodes ? 'samples' : 'cache');
    } finally {
      this.#remove(load);
    }
    if (!load.route) board.tick(0);
    this.#startLoads(stepBlocks);
    // Computing blocks this thread, so yield to the event loop first to let the new loads start.
    await turn();
    return result;
  }

  #keepComputed(entries: readonly Entry[]): void {
    const { level, store, counts, hasFreshViews } = this.#options;
    if (level) store.write(level, entries);
    for (const [ref, computed] of entries) {
      const inMemory = level && store.memory.get(level, ref);
      if (level && !inMemory && !(hasFreshViews && ref.set === 'train')) counts.misses += 1;
      // The engine may reuse the block's memory.
      this.#arrived.set(refKey(ref), {
        row: inMemory ?? (computed === 'bad' ? computed : computed.slice()),
        tier: null,
      });
    }
  }

  #counted(row: Row, tier: Tier | null): Row {
    const { level, counts } = this.#options;
    if (!level || !tier) return row;
    counts[`${tier}Hits`] += 1;
    costsOf(counts.costs, level).served += 1;
    return row;
  }
}
