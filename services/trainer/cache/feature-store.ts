// The tiered feature store: memory first, then the local disk, then a cache shared between machines. Writes go to every
// tier that has room: memory for speed, disk for later processes, the shared cache for other machines. The tier that
// serves a read is visible only in the counters.

import type { Demand, Entry, Level, Row, SampleRef } from './level.ts';
import type { MemoryRows } from './memory-rows.ts';

/** Cached rows in one folder. Operations that fail on the folder are skipped without throwing. */
export interface DiskRows {
  /** Whether the folder has a usable row: one written by this program on this machine, or a verified one. */
  has(level: Level, ref: SampleRef): boolean;
  /** Whether the folder has a row from another process that is unusable until the level has been verified. */
  hasUnverified(level: Level, ref: SampleRef): boolean;
  /** Scans for rows that other processes have written since the level was opened or last scanned. */
  rescan(level: Level): Promise<void>;
  /** Reads rows, verified or not, in the order of `refs`. A missing or corrupt row is undefined. */
  read(level: Level, refs: readonly SampleRef[]): Promise<readonly (Uint8Array | undefined)[]>;
  append(level: Level, entries: readonly Entry[]): void;
  /** Allocates the folder's budget to levels, highest priority first. */
  reserveLevels(demands: readonly Demand[]): void;
  roomFor(level: Level): number;
  retain(levels: readonly Level[]): void;
  /** Records the time to compute one appended row from its sample; absent in tiers that do not need it. */
  timed?(level: Level, rowSeconds: number): void;
  /** Marks the level as verified, and records the time to compute one row from its sample. */
  markVerified(level: Level, rowSeconds?: number): void;
  /** Disables reading and writing of the level. */
  disable(level: Level): void;
  isDisabled(level: Level): boolean;
  /** Bytes that this process has written to the folder. */
  readonly bytesWritten: number;
}

/** Cached rows in storage that other machines also read and write. */
export interface SharedRows extends DiskRows {
  /** Resolves when other machines can read all rows appended so far. */
  publish(): Promise<void>;
  /** Applies backpressure: waits while pending uploads use too much memory. */
  throttle(): Promise<void>;
  /** Returns the samples of `refs` that the shared cache contains, in the fastest read order. */
  inOrder(level: Level, refs: readonly SampleRef[]): SampleRef[];
}

/** Which rows the processes with one cache folder are computing. */
export interface RowClaims {
  /** Claims rows for `seconds`, replacing this process's previous claim on the level. */
  claim(level: Level, refs: readonly SampleRef[], seconds: number): void;
  /** Reads the current claims of other processes, and returns a function that tests whether a row is claimed. */
  ofOthers(level: Level): (ref: SampleRef) => boolean;
}

export interface FeatureStore {
  /** The tier that contains the row. Corruption on disk is detected only on reading. */
  tierOf(level: Level, ref: SampleRef): 'memory' | 'disk' | null;
  /**
   * Reads rows in the order of `refs`; a missing or corrupt row is undefined. Rows from disk are promoted to memory if
   * they fit.
   */
  read(level: Level, refs: readonly SampleRef[]): Promise<readonly (Row | undefined)[]>;
  /** The row, if it is in memory. */
  inMemory(level: Level, ref: SampleRef): Row | undefined;
  write(level: Level, entries: readonly Entry[]): void;
  /**
   * Allocates the budgets to levels before a fill, highest priority first. With `isForOthers`, only the shared cache
   * accepts rows.
   */
  reserveLevels(demands: readonly Demand[], isForOthers?: boolean): void;
  /** How many rows the level's shares still have room for. */
  roomFor(level: Level): number;
  /** Declares which levels are still needed; all others are evicted from memory. */
  retain(levels: readonly Level[]): void;
  /**
   * Returns the rows to replicate: those found only in the shared cache (as many as fit locally, in the fastest read
   * order), then the local rows that the shared cache lacks.
   */
  toReplicate(level: Level, refs: readonly SampleRef[]): SampleRef[];
  /** Copies cached rows to every tier that lacks them and has room. */
  replicate(level: Level, refs: readonly SampleRef[]): Promise<void>;
  /** All folders, the nearest first. */
  readonly folders: readonly DiskRows[];
  readonly disk: DiskRows | null;
  readonly shared: SharedRows | null;
  /** Claims on rows that will be written to the local disk. */
  readonly claims: RowClaims | null;
  readonly memoryBytes: number;
}

export function featureStore(
  memory: MemoryRows,
  disk: DiskRows | null = null,
  shared: SharedRows | null = null,
  claims: RowClaims | null = null,
): FeatureStore {
  const folders = [disk, shared].filter((folder) => folder !== null);
  const read: FeatureStore['read'] = async (level, refs) => {
    const rows = refs.map((ref) => memory.get(level, ref));
    for (const folder of folders) {
      const hitIndices = [...rows.keys()].filter(
        (i) => rows[i] === undefined && folder.has(level, refs[i] as SampleRef),
      );
      if (hitIndices.length === 0) continue;
      const wanted = hitIndices.map((i) => refs[i] as SampleRef);
      const found = await folder.read(level, wanted);
      for (const [n, i] of hitIndices.entries()) rows[i] = found[n];
      memory.put(level, entriesOf(wanted, found));
    }
    return rows;
  };
  const write = (level: Level, entries: readonly Entry[]): void => {
    memory.put(level, entries);
    for (const folder of folders) folder.append(level, entries);
  };
  return {
    folders,
    disk,
    shared,
    claims,
    tierOf(level, ref) {
      if (memory.get(level, ref) !== undefined) return 'memory';
      return folders.some((folder) => folder.has(level, ref)) ? 'disk' : null;
    },
    read,
    inMemory: (level, ref) => memory.get(level, ref),
    write,
    reserveLevels(demands, isForOthers = false) {
      const local = isForOthers ? [] : demands;
      memory.reserveLevels(local);
      disk?.reserveLevels(local);
      shared?.reserveLevels(demands);
    },
    roomFor: (level) => Math.max(memory.roomFor(level), ...folders.map((folder) => folder.roomFor(level))),
    retain(levels) {
      memory.retain(levels);
      for (const folder of folders) folder.retain(levels);
    },
    toReplicate(level, refs) {
      if (!shared || shared.isDisabled(level)) return [];
      const isLocal = (ref: SampleRef): boolean =>
        memory.get(level, ref) !== undefined || disk?.has(level, ref) === true;
      const isShared = (ref: SampleRef): boolean => shared.has(level, ref) || shared.hasUnverified(level, ref);
      const room = Math.max(memory.roomFor(level), disk?.roomFor(level) ?? 0);
      const remote = refs.filter((ref) => !isLocal(ref) && shared.has(level, ref));
      const localOnly = shared.roomFor(level) > 0 ? refs.filter((ref) => isLocal(ref) && !isShared(ref)) : [];
      return [...shared.inOrder(level, remote).slice(0, room), ...localOnly];
    },
    async replicate(level, refs) {
      write(level, entriesOf(refs, await read(level, refs)));
    },
    get memoryBytes() {
      return memory.bytes;
    },
  };
}

/** The entries of rows that were found. */
function entriesOf(refs: readonly SampleRef[], rows: readonly (Row | undefined)[]): Entry[] {
  return refs.flatMap((ref, i) => {
    const row = rows[i];
    return row === undefined ? [] : [[ref, row] as const];
  });
}
