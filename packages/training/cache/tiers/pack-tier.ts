// A persistent tier of the feature cache: rows by level and sample key, in the packs of one store. The same class serves
// a trainer's own disk and the job's shared store. A corrupt or missing row is forgotten, and so is recomputed.

import { sumOf } from '@thaw/common/data/sum.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import {
  decodeIndex,
  decodeRow,
  encodePack,
  indexRange,
  type PackOrigin,
  packBytes,
  packRowsMax,
} from '@thaw/common/features/pack.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { FeatureCounts } from '../feature-counts.ts';
import type { Level } from '../level.ts';
import { addTiming, costsOf, rowSeconds } from '../level-costs.ts';
import { LevelIndex } from './level-index.ts';
import { readRows } from './read-rows.ts';

export interface PackTierOptions<Store> {
  readonly store: Store;
  readonly origin: PackOrigin;
  readonly counts: Pick<FeatureCounts, 'corrupt' | 'costs'>;
  readonly log: Pick<Logger, 'warn'>;
  /** Reports a refused write or a failed read to the user. */
  readonly onProblem?: ((message: string) => void) | undefined;
}

export interface SampleDemand {
  readonly level: Level;
  /** The samples' keys, highest priority first. */
  readonly samples: readonly string[];
  /** Whether the samples that were admitted earlier stay admitted. */
  readonly isAdditional?: boolean;
}

interface OpenLevel {
  readonly level: Level;
  readonly index: LevelIndex;
  /** The missing samples that have room in the store. */
  readonly admitted: Set<string>;
  /** Whether the latest demand had room. */
  fits: boolean;
  /** The rows of the next pack, and those of the packs that are being written. */
  buffered: Map<string, Uint8Array>;
  readonly writing: Set<ReadonlyMap<string, Uint8Array>>;
  bufferedSince: number;
  /** The number of rows in each pack that this process has written. */
  readonly written: Map<string, number>;
}

/** A chunk with more features than this is stored in several packs. */
const packBytesMax = 32 * 2 ** 20;
/** A slow chunk is also stored in several packs, so that a lost trainer loses at most this much work. */
const bufferedMillisecondsMax = 60_000;
/** throttle() waits while more bytes than this are being written. */
const writingBytesMax = 2 * packBytesMax;
const indexesPerRead = 256;

export class PackTier<Store extends PackStore = PackStore> {
  readonly store: Store;
  bytesWritten = 0;
  /** Set when the store refuses a write. No row is admitted until the caller or the next reserve() clears it. */
  isRefusing = false;
  /** Set from a read that has failed for good until one succeeds, or the next scan. Reads in between are not retried. */
  #isUnreadable = false;
  readonly #options: PackTierOptions<Store>;
  readonly #levels = new Map<string, OpenLevel>();
  /** The writes in flight and their sizes. One that has failed stays, so that flush() reports it. */
  readonly #writes = new Map<Promise<void>, number>();

  constructor(options: PackTierOptions<Store>) {
    this.store = options.store;
    this.#options = options;
  }

  indexOf(level: Level): LevelIndex {
    return this.#open(level).index;
  }

  has(level: Level, sample: string): boolean {
    const opened = this.#open(level);
    return opened.index.find(sample) !== undefined || unwrittenRow(opened, sample) !== undefined;
  }

  /** Whether add() would store the sample's row. */
  admits(level: Level, sample: string): boolean {
    return !this.isRefusing && this.#open(level).admitted.has(sample) && !this.has(level, sample);
  }

  fits(level: Level): boolean {
    return !this.isRefusing && this.#open(level).fits;
  }

  /** Indexes the packs that other processes have added, and forgets those that were evicted. */
  async scan(level: Level): Promise<void> {
    const { index } = this.#open(level);
    const { fromInput } = costsOf(this.#options.counts.costs, level);
    this.#isUnreadable = false;
    const before = [...index.packs];
    const listed = new Set(await this.store.list(level));
    for (const name of before) if (!listed.has(name)) index.dropPack(name);
    const unknown = [...listed].filter((name) => !index.packs.has(name)).map((name) => indexRange(level, name));
    while (unknown.length > 0) {
      const ranges = unknown.splice(0, indexesPerRead);
      const found = await this.#reading(level, () => this.store.read(level, ranges));
      if (!found) return;
      for (const [i, { name }] of ranges.entries()) {
        const bytes = found[i];
        if (!bytes) continue;
        const decoded = decodeIndex(level, name, bytes);
        if (!decoded) this.#reportCorrupt(level, name, 'its index does not match its name');
        index.add(name, decoded);
        if (decoded && decoded.rowSeconds > 0 && fromInput.rows === 0) addTiming(fromInput, decoded.rowSeconds, 1);
      }
    }
  }

  /** Reads usable rows, or with `check` unverified ones. A missing or corrupt row is undefined. */
  async read(level: Level, samples: readonly string[], check?: string): Promise<(Uint8Array | undefined)[]> {
    const opened = this.#open(level);
    const { index } = opened;
    const unwritten = samples.map((sample) => (check === undefined ? unwrittenRow(opened, sample) : undefined));
    const locations = samples.map((sample) => index.find(sample, check));
    const stored = locations.filter((location) => location !== undefined);
    if (stored.length === 0) return unwritten;
    const found = await this.#reading(level, () => readRows(this.store, level, stored));
    if (!found) {
      // The next scan finds these packs again.
      for (const { name } of stored) index.dropPack(name);
      return unwritten;
    }
    return samples.map((sample, i) => {
      const location = locations[i];
      if (!location) return unwritten[i];
      const bytes = found.get(location);
      const row = bytes && decodeRow(sample, bytes);
      if (row) return row;
      if (bytes) this.#reportCorrupt(level, location.name, `checksum mismatch for sample ${sample}`);
      index.dropRow(sample, check);
      opened.admitted.add(sample);
      return undefined;
    });
  }

  /**
   * Admits the missing samples in the given order, as far as the store has room. Trainers with the same demands
   * therefore admit the same samples. Levels that are neither demanded nor `spared` may be evicted. `takenBytes` of the
   * room are not available. Returns whether all samples fit.
   */
  async reserve(demands: readonly SampleDemand[], spared: readonly Level[] = [], takenBytes = 0): Promise<boolean> {
    const missing = demands.map(({ level, samples, isAdditional }) => ({
      level,
      isAdditional,
      samples: [...new Set(samples.filter((sample) => !this.has(level, sample)))],
    }));
    const wantedBytes = sumOf(missing.map(({ level, samples }) => samples.length * packBytes(level, 1)));
    const inUse = [...demands.map(({ level }) => level), ...spared].map(({ key }) => key);
    const roomBytes =
      wantedBytes > 0 ? Math.max(0, (await this.store.reserve(inUse, takenBytes + wantedBytes)) - takenBytes) : 0;
    this.isRefusing = false;
    let leftBytes = roomBytes;
    for (const { level, samples, isAdditional } of missing) {
      const admitted = samples.slice(0, Math.floor(leftBytes / packBytes(level, 1)));
      leftBytes -= admitted.length * packBytes(level, 1);
      const opened = this.#open(level);
      if (!isAdditional) opened.admitted.clear();
      for (const sample of admitted) opened.admitted.add(sample);
      opened.fits = admitted.length === samples.length;
    }
    return roomBytes >= wantedBytes;
  }

  /** Frees `bytes` of a level's room, from the samples with the lowest priority. Does nothing if the level has less. */
  withdraw(level: Level, bytes: number): void {
    const { admitted } = this.#open(level);
    const kept = admitted.size - Math.ceil(bytes / packBytes(level, 1));
    if (kept >= 0) for (const sample of [...admitted].slice(kept)) admitted.delete(sample);
  }

  /** The size of the rows that other levels have room for, but have not added yet. */
  admittedBytesBesides({ key }: Level): number {
    const others = [...this.#levels.values()].filter(({ level }) => level.key !== key);
    return sumOf(others.map(({ level, admitted }) => admitted.size * packBytes(level, 1)));
  }

  /** The packs that this process has written and of whose rows less than half are demanded. */
  stalePacks({ level, samples }: SampleDemand): string[] {
    const { index, written } = this.#open(level);
    const unused = new Map(written);
    for (const sample of samples) {
      const name = index.find(sample)?.name ?? '';
      unused.set(name, (unused.get(name) ?? 0) - 1);
    }
    return [...written].flatMap(([name, rows]) => (2 * (unused.get(name) ?? 0) > rows ? [name] : []));
  }

  /** Copies a row into the level's next pack, if the sample is admitted. */
  add(level: Level, sample: string, row: Uint8Array): void {
    if (!this.admits(level, sample)) return;
    const opened = this.#open(level);
    opened.admitted.delete(sample);
    const { size } = opened.buffered.set(sample, new Uint8Array(row));
    if (size === 1) opened.bufferedSince = performance.now();
    const isOld = performance.now() - opened.bufferedSince > bufferedMillisecondsMax;
    if (isOld || size === packRowsMax || packBytes(level, size + 1) > packBytesMax) this.#startWrite(opened);
  }

  /** Resolves when the store has accepted or refused all rows added so far. */
  async flush(): Promise<void> {
    for (const opened of this.#levels.values()) this.#startWrite(opened);
    await Promise.all(this.#writes.keys());
  }

  /** Applies backpressure: waits while the store is slower than the rows are computed. */
  async throttle(): Promise<void> {
    while (sumOf([...this.#writes.values()]) > writingBytesMax) await Promise.race(this.#writes.keys());
  }

  /** Frees the indexes of all other levels. */
  retain(levels: readonly Level[]): void {
    for (const [key, opened] of this.#levels) {
      this.#startWrite(opened);
      if (!levels.some((level) => level.key === key)) this.#levels.delete(key);
    }
  }

  #startWrite(opened: OpenLevel): void {
    const rows = opened.buffered;
    if (rows.size === 0) return;
    opened.buffered = new Map();
    const write = this.#write(opened, rows);
    this.#writes.set(write, packBytes(opened.level, rows.size));
    write.then(
      () => this.#writes.delete(write),
      () => undefined,
    );
  }

  async #write(opened: OpenLevel, rows: ReadonlyMap<string, Uint8Array>): Promise<void> {
    const { origin, counts } = this.#options;
    const { level } = opened;
    const writer = { origin, rowSeconds: rowSeconds(costsOf(counts.costs, level).fromInput) };
    let name = '';
    opened.writing.add(rows);
    const refusal = await orStorageProblem(() => {
      const pack = encodePack(level, writer, rows);
      name = pack.name;
      return this.store.write(level, pack);
    });
    opened.writing.delete(rows);
    if (refusal === null) {
      opened.index.add(name, { origin, samples: [...rows.keys()] });
      opened.written.set(name, rows.size);
      this.bytesWritten += packBytes(level, rows.size);
      return;
    }
    for (const sample of rows.keys()) opened.admitted.add(sample);
    this.isRefusing = true;
    this.reportProblem(level, `features could not be cached: ${refusal}`);
  }

  /** Returns null if the read has failed. */
  async #reading<T extends object>(level: Level, read: () => Promise<T>): Promise<T | null> {
    const found = await orStorageProblem(read, this.#isUnreadable ? [] : undefined);
    if (typeof found === 'string' && !this.#isUnreadable)
      this.reportProblem(level, `cached features could not be read: ${found}`);
    this.#isUnreadable = typeof found === 'string';
    return typeof found === 'string' ? null : found;
  }

  reportProblem({ name }: Level, problem: string): void {
    const message = `${problem}; the job continues`;
    this.#options.log.warn({ level: name }, message);
    this.#options.onProblem?.(message);
  }

  #reportCorrupt({ key }: Level, name: string, problem: string): void {
    const file = `${key}/${name}`;
    this.#options.counts.corrupt += 1;
    this.#options.log.warn(
      { file },
      `the feature cache is damaged: ${file}: ${problem}; recomputing the affected entries`,
    );
  }

  #open(level: Level): OpenLevel {
    const known = this.#levels.get(level.key);
    if (known) return known;
    const index = new LevelIndex(this.#options.origin);
    const opened: OpenLevel = {
      level,
      index,
      admitted: new Set(),
      fits: false,
      buffered: new Map(),
      writing: new Set(),
      bufferedSince: 0,
      written: new Map(),
    };
    this.#levels.set(level.key, opened);
    return opened;
  }
}

function unwrittenRow({ buffered, writing }: OpenLevel, sample: string): Uint8Array | undefined {
  for (const rows of writing) if (rows.has(sample)) return rows.get(sample);
  return buffered.get(sample);
}

/** Together, the pauses are shorter than the time after which a trainer counts as hung. */
const storagePauseMilliseconds = [1000, 2000, 4000, 8000, 16_000];

/**
 * Waits out a disk's transient errors, such as those of a network file system, and returns the message of one that does
 * not end. A bucket's client has its own retries.
 */
function orStorageProblem<T>(attempt: () => Promise<T>, pauses = storagePauseMilliseconds): Promise<T | string> {
  const isOfStorage = (thrown: unknown): boolean => toThawError(thrown).code === 'StorageFailed';
  const pauseAfter = (thrown: unknown, tries: number) => (isOfStorage(thrown) ? pauses[tries - 1] : undefined);
  return retry(attempt, { pauseAfter }).catch((thrown: unknown) =>
    isOfStorage(thrown) ? toThawError(thrown).message : Promise.reject(thrown),
  );
}
