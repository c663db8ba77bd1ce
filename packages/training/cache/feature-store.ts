// The tiers of a trainer's feature cache: its memory, its own disk, and the store that all trainers of the job share.
// A row is written to every tier that has admitted it, and is read from the nearest one that has it.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { packBytes } from '@thaw/common/features/pack.ts';
import type { PackFolder } from '@thaw/common/features/pack-folder.ts';
import type { Demand, Entry, Level, Row, SampleRef } from './level.ts';
import type { SampleKeyOf } from './sample-key.ts';
import type { MemoryRows } from './tiers/memory-rows.ts';
import type { PackTier, SampleDemand } from './tiers/pack-tier.ts';
import { compareLocations } from './tiers/read-rows.ts';

export interface StoreTiers {
  readonly memory: MemoryRows;
  /** This machine's cache folder; absent if that folder is the shared store. */
  readonly local?: PackTier<PackFolder> | undefined;
  readonly shared?: PackTier | undefined;
  /** Whether the shared store is on this machine's disk. */
  readonly isSharedLocal?: boolean;
  readonly keyOf?: SampleKeyOf;
  /** Limits the memory of a level that fits on this machine's disk, which the operating system caches anyway. */
  readonly duplicateBytesMax?: number | undefined;
}

/**
 * Why rows are reserved. `sharing` is for other trainers, so only the shared store takes them. `training` lists all
 * rows that this trainer reads from now on, so others may be evicted. `reading` lists some more.
 */
export type Purpose = 'sharing' | 'training' | 'reading';

/** The features that the shared store has room for: those of all stages, of the current stage only, or not even those. */
export type SharedRoom = 'job' | 'stage' | 'none';

/** `shared` is on another machine. */
export type Tier = 'memory' | 'disk' | 'shared';

export interface PrefetchControl {
  readonly signal?: AbortSignal;
  /** Is awaited between two batches, with the duration of the first. Its rejection also ends the prefetch. */
  pause(milliseconds: number): Promise<void>;
}

const copyBytesMax = 32 * 2 ** 20;
const copyRowsMax = 4096;
/** Decoding a compact copy takes far longer than reading it from the disk, so only a small set is kept in memory too. */
const compactCopyBytesMax = 64 * 2 ** 20;

export class FeatureStore {
  readonly memory: MemoryRows;
  /** The persistent tiers, nearest first. */
  readonly tiers: readonly PackTier[];
  readonly #parts: StoreTiers;
  #demanded: Record<'current' | 'later', readonly Level[]> = { current: [], later: [] };
  #retained: readonly Level[] = [];
  /** The rows that the background copy has not reached yet. */
  #uncopied: SampleRef[] = [];
  /** The reads from another machine that the caller waits for. Background copies leave the link to them. */
  readonly #awaitedReads = new Set<Promise<unknown>>();

  constructor(parts: StoreTiers) {
    this.memory = parts.memory;
    this.tiers = [parts.local, parts.shared].filter((tier) => tier !== undefined);
    this.#parts = parts;
  }

  /** The sample's key in the persistent tiers. It is empty for a sample that they cannot store. */
  keyOf(ref: SampleRef): string {
    return this.#parts.keyOf?.(ref) ?? '';
  }

  /** The nearest tier with the row. Corruption is detected only on reading. */
  tierOf(level: Level, ref: SampleRef): Tier | null {
    const { local, shared, isSharedLocal } = this.#parts;
    if (this.memory.get(level, ref) !== undefined) return 'memory';
    const sample = this.keyOf(ref);
    if (local?.has(level, sample)) return 'disk';
    if (!shared?.has(level, sample)) return null;
    return isSharedLocal ? 'disk' : 'shared';
  }

  /** Reads rows in the order of `refs`, and copies them to the other tiers. A missing or corrupt row is undefined. */
  read(level: Level, refs: readonly SampleRef[]): Promise<(Row | undefined)[]> {
    const isRemote = this.hasOwnDisk && refs.some((ref) => this.tierOf(level, ref) === 'shared');
    const rows = this.#read(level, refs);
    if (!isRemote) return rows;
    this.#awaitedReads.add(rows);
    return rows.finally(() => this.#awaitedReads.delete(rows));
  }

  /** Whether this machine's disk can cache the rows of a store on another one. */
  get hasOwnDisk(): boolean {
    const { local, shared, isSharedLocal } = this.#parts;
    return local !== undefined && shared !== undefined && !isSharedLocal;
  }

  async #read(level: Level, refs: readonly SampleRef[]): Promise<(Row | undefined)[]> {
    const found = refs.map((ref) => ({ ref, row: this.memory.get(level, ref) }));
    /** All tiers start at once, because the caller may block this thread before the nearest one answers. */
    const readFrom = async ([tier, ...farther]: readonly PackTier[], wanted: typeof found): Promise<void> => {
      if (!tier || wanted.length === 0) return;
      const byPresence = groupBy(wanted, ({ ref }) => (tier.has(level, this.keyOf(ref)) ? 'hits' : 'others'));
      const hits = byPresence.get('hits') ?? [];
      const keys = hits.map(({ ref }) => this.keyOf(ref));
      const [rows] = await Promise.all([
        keys.length > 0 ? tier.read(level, keys) : [],
        readFrom(farther, byPresence.get('others') ?? []),
      ]);
      for (const [i, hit] of hits.entries()) {
        hit.row = rows[i];
        if (hit.row) this.write(level, [[hit.ref, hit.row]]);
      }
      await readFrom(
        farther,
        hits.filter(({ row }) => !row),
      );
    };
    await readFrom(
      this.tiers,
      found.filter(({ row }) => !row),
    );
    return found.map(({ row }) => row);
  }

  write(level: Level, entries: readonly Entry[]): void {
    this.memory.put(level, entries);
    for (const tier of this.tiers) {
      for (const [ref, row] of entries) if (row !== 'bad') tier.add(level, this.keyOf(ref), row);
    }
  }

  /** Removes a batch from the front of `refs`, and copies its cached rows to every tier that has admitted them. */
  async copySome(level: Level, refs: SampleRef[]): Promise<void> {
    const batch = takeBatch(level, refs);
    const rows = await this.#read(level, batch);
    this.write(
      level,
      batch.flatMap((ref, i) => (rows[i] ? [[ref, rows[i]] as const] : [])),
    );
    await this.throttle();
  }

  /** Copies rows until the next call or retain(). An error only ends the copy, because the steps read the same rows. */
  copyInBackground(level: Level, refs: readonly SampleRef[]): void {
    const left = [...refs];
    this.#uncopied = left;
    const copy = async (): Promise<void> => {
      while (left.length > 0) {
        await this.#yieldToReads();
        if (this.#uncopied !== left) return;
        await this.copySome(level, left);
      }
    };
    copy().catch(() => undefined);
  }

  /**
   * Copies shared rows to this machine's disk, the first ones as far as it has room. It evicts no retained level, and ends
   * incomplete if reserve() or retain() withdraws the room. Rejects once the signal is aborted.
   */
  async prefetch(level: Level, refs: readonly SampleRef[], { signal, pause }: PrefetchControl) {
    const { local, shared } = this.#parts;
    if (!local || !shared || !this.hasOwnDisk) return { fetched: 0, isComplete: true };
    signal?.throwIfAborted();
    const stored = refs.flatMap((ref) => {
      const location = shared.indexOf(level).find(this.keyOf(ref));
      return location ? [{ ref, location }] : [];
    });
    const samples = stored.map(({ ref }) => this.keyOf(ref));
    await local.reserve([{ level, samples, isAdditional: true }], this.#retained);
    const isAdmitted = (ref: SampleRef): boolean => local.admits(level, this.keyOf(ref));
    const wanted = stored
      .filter(({ ref }) => isAdmitted(ref))
      .sort((a, b) => compareLocations(a.location, b.location))
      .map(({ ref }) => ref);
    for (const left = [...wanted]; left.length > 0; ) {
      await this.#yieldToReads();
      signal?.throwIfAborted();
      const started = performance.now();
      await this.copySome(level, takeBatch(level, left).filter(isAdmitted));
      if (left.length > 0) await pause(performance.now() - started);
    }
    await local.flush();
    const fetched = wanted.filter((ref) => local.has(level, this.keyOf(ref))).length;
    return { fetched, isComplete: fetched === wanted.length || local.isRefusing || wanted.some(isAdmitted) };
  }

  async #yieldToReads(): Promise<void> {
    while (this.#awaitedReads.size > 0) await Promise.allSettled(this.#awaitedReads);
  }

  /**
   * Allocates the tiers' room. `current` are the rows that this stage reads, and `later` those for later stages, highest
   * priority first.
   */
  async reserve(current: readonly Demand[], later: readonly Demand[], purpose: Purpose): Promise<void> {
    this.#demanded = { current: current.map(({ level }) => level), later: later.map(({ level }) => level) };
    const { shared, isSharedLocal, duplicateBytesMax = Number.POSITIVE_INFINITY } = this.#parts;
    const demands = [...current, ...later];
    const keyed = demands.map(({ level, refs }) => ({
      level,
      samples: refs.map((ref) => this.keyOf(ref)).filter(Boolean),
      isAdditional: purpose === 'reading',
    }));
    const fitsShared = (await shared?.reserve(keyed, this.#retained)) ?? false;
    if (purpose === 'sharing') return;
    const fitsDisk = isSharedLocal ? fitsShared : await this.#reserveLocal(keyed, current.length, purpose);
    const inMemory = ({ level, refs }: Demand): Demand => {
      const isLeftOnDisk = level.isCopy && refs.length * level.rowBytes > compactCopyBytesMax;
      return { level, refs: isLeftOnDisk ? [] : refs.slice(0, duplicateBytesMax / level.rowBytes) };
    };
    this.memory.reserveLevels(fitsDisk ? demands.map(inMemory) : demands);
  }

  /** Allocates room in the shared store for one more level of small rows. */
  async reserveShared({ level, refs }: Demand): Promise<void> {
    const samples = refs.map((ref) => this.keyOf(ref)).filter(Boolean);
    await this.#parts.shared?.reserve([{ level, samples, isAdditional: false }], this.#retained);
  }

  /**
   * Like reserveShared(), but only in the room that the other levels leave, or in that of a later stage's level which does
   * not fit anyway. Returns whether all rows fit.
   */
  async reserveSpare({ level, refs }: Demand): Promise<boolean> {
    const { shared } = this.#parts;
    if (!shared) return false;
    const samples = refs.map((ref) => this.keyOf(ref)).filter((sample) => sample && !shared.has(level, sample));
    const overflowing = this.#demanded.later.find((one) => !shared.fits(one));
    if (overflowing) shared.withdraw(overflowing, samples.length * packBytes(level, 1));
    return shared.reserve([{ level, samples }], this.#retained, shared.admittedBytesBesides(level));
  }

  /** Finds the rows of a level and trusts all their writers. */
  async discoverTrusted(level: Level): Promise<void> {
    for (const tier of this.tiers) {
      await tier.scan(level);
      const index = tier.indexOf(level);
      for (const check of index.unverified) index.settle(check, true);
    }
  }

  get sharedRoom(): SharedRoom {
    const fits = (level: Level) => this.#parts.shared?.fits(level);
    if (!this.#demanded.current.every(fits)) return 'none';
    return this.#demanded.later.every(fits) ? 'job' : 'stage';
  }

  /** Whether the shared store has refused a write. It then takes no rows until resumeSharing() or reserve(). */
  get isSharingRefused(): boolean {
    return this.#parts.shared?.isRefusing ?? false;
  }

  resumeSharing(): void {
    if (this.#parts.shared) this.#parts.shared.isRefusing = false;
  }

  /** The `refs` that no tier has, and that some tier has room for. */
  storable(level: Level, refs: readonly SampleRef[]): SampleRef[] {
    const memoryRows = this.memory.roomFor(level);
    return refs
      .filter((ref) => this.tierOf(level, ref) === null)
      .filter((ref, i) => i < memoryRows || this.tiers.some((tier) => tier.admits(level, this.keyOf(ref))));
  }

  /** Whether the shared store lacks a row and has room for it, unless the sample is known to be unreadable. */
  isSharable(level: Level, ref: SampleRef): boolean {
    return this.#parts.shared?.admits(level, this.keyOf(ref)) === true && this.memory.get(level, ref) !== 'bad';
  }

  /** The `refs` that a nearer tier has room for, in the order in which they are read fastest. */
  promotable(level: Level, refs: readonly SampleRef[]): SampleRef[] {
    const memoryRows = this.memory.roomFor(level);
    const stored = refs.filter((ref) => ['disk', 'shared'].includes(this.tierOf(level, ref) ?? ''));
    return this.inReadingOrder(
      level,
      stored.filter((ref, i) => i < memoryRows || this.#parts.local?.admits(level, this.keyOf(ref))),
    );
  }

  /** The `refs` that a persistent tier has, in the order of their packs. */
  inReadingOrder(level: Level, refs: readonly SampleRef[]): SampleRef[] {
    const located = refs.flatMap((ref) => {
      const location = this.tiers.map((tier) => tier.indexOf(level).find(this.keyOf(ref))).find(Boolean);
      return location ? [{ ref, location }] : [];
    });
    return located.sort((a, b) => compareLocations(a.location, b.location)).map(({ ref }) => ref);
  }

  /** Declares which levels are still needed; all others are evicted from memory. */
  retain(levels: readonly Level[]): void {
    this.#retained = levels;
    this.#uncopied = [];
    for (const tier of [this.memory, ...this.tiers]) tier.retain(levels);
  }

  /** Resolves when other processes can read all rows written so far. */
  async flush(): Promise<void> {
    await Promise.all(this.tiers.map((tier) => tier.flush()));
  }

  /** Applies backpressure to a caller that writes rows. */
  async throttle(): Promise<void> {
    for (const tier of this.tiers) await tier.throttle();
  }

  /** The disk prefers rows that the shared store has no room for. Of the others, it takes only the current stage's. */
  async #reserveLocal(demands: readonly SampleDemand[], currentLevels: number, purpose: Purpose): Promise<boolean> {
    const { local, shared } = this.#parts;
    if (!local) return false;
    const ordered = demands.map(({ level, samples, ...demand }, i) => {
      const isShared = (sample: string) => shared?.has(level, sample) || shared?.admits(level, sample);
      const copies = i < currentLevels ? samples.filter(isShared) : [];
      return { ...demand, level, samples: [...samples.filter((sample) => !isShared(sample)), ...copies] };
    });
    const fits = await local.reserve(ordered, this.#retained);
    if (fits || purpose !== 'training') return fits;
    // Evict the shards that other trainers have taken over, and the levels of earlier stages.
    for (const demand of ordered) {
      for (const name of local.stalePacks(demand)) local.store.remove(demand.level, name);
      await local.scan(demand.level);
    }
    return local.reserve(ordered);
  }
}

function takeBatch({ rowBytes }: Level, refs: SampleRef[]): SampleRef[] {
  return refs.splice(0, Math.max(1, Math.min(copyRowsMax, Math.floor(copyBytesMax / rowBytes))));
}
