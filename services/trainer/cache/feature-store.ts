// Rows wherever they are held: memory first, then this machine's disk, then a place that machines share. Everything
// that is written goes to all of them as far as each has room: memory for speed, the disk for the next process, the
// shared place for other machines. A reader cannot tell the difference, save by the counts.

import type { Demand, Entry, Level, Row, SampleRef } from './level.ts';
import type { MemoryRows } from './memory-rows.ts';

/** Rows of features in one folder. Work that the folder does not allow any more is left undone, without an error. */
export interface DiskRows {
  /** Whether the folder has a row that may be used: one that this program wrote on this machine, or a proved one. */
  has(level: Level, ref: SampleRef): boolean;
  /**
   * Whether the folder has a row of another process that may not be used yet: none of the level was compared with one
   * of this process.
   */
  hasUnproven(level: Level, ref: SampleRef): boolean;
  /** Finds what other processes have written since the level was opened, or since this was last called. */
  lookAgain(level: Level): Promise<void>;
  /**
   * Reads rows, proved or not, in the order of `refs`. Undefined for one that is not there, or that its checksum
   * refuses.
   */
  read(level: Level, refs: readonly SampleRef[]): Promise<readonly (Uint8Array | undefined)[]>;
  append(level: Level, entries: readonly Entry[]): void;
  allot(demands: readonly Demand[]): void;
  roomFor(level: Level): number;
  retain(levels: readonly Level[]): void;
  /** Says how long a row that this process has appended took from its sample; absent where nobody asks. */
  timed?(level: Level, rowSeconds: number): void;
  /** Says that the level's rows have this process's bits, and how long one took from its sample. */
  prove(level: Level, rowSeconds?: number): void;
  /** Ends reading and writing of the level. */
  leave(level: Level): void;
  isLeft(level: Level): boolean;
  /** Bytes that this process has written to the folder. */
  readonly bytesWritten: number;
}

/** Rows in a place that other machines read and write too. */
export interface SharedRows extends DiskRows {
  /** Resolves when other machines can read what was appended until now. */
  publish(): Promise<void>;
  /** Waits while more is on its way to the shared place than should lie in memory. */
  keepPace(): Promise<void>;
  /** The samples of `refs` that the place has, in the order in which they are read fastest. */
  inOrder(level: Level, refs: readonly SampleRef[]): SampleRef[];
}

/** Which rows the processes with one cache folder are computing. */
export interface RowClaims {
  /** Claims rows for so many seconds, in place of those that this process has claimed of the level before. */
  claim(level: Level, refs: readonly SampleRef[], seconds: number): void;
  /** Reads the claims of other processes as they are now, and returns whether one of them holds a row. */
  ofOthers(level: Level): (ref: SampleRef) => boolean;
}

export interface FeatureStore {
  /** Where the row is held. Damage to an entry on disk is found only by reading it. */
  tierOf(level: Level, ref: SampleRef): 'memory' | 'disk' | null;
  /**
   * Reads rows in the order of `refs`; undefined for one that is not held, or not intact. Rows from disk move to memory
   * where they fit.
   */
  read(level: Level, refs: readonly SampleRef[]): Promise<readonly (Row | undefined)[]>;
  /** The row, if it is in memory. */
  inMemory(level: Level, ref: SampleRef): Row | undefined;
  write(level: Level, entries: readonly Entry[]): void;
  /** Shares the budgets out before a fill, most needed level first. `isForOthers`: only the shared place takes rows. */
  allot(demands: readonly Demand[], isForOthers?: boolean): void;
  /** How many rows the level's shares still have room for. */
  roomFor(level: Level): number;
  /** Says which levels may still be read; the others leave memory. */
  retain(levels: readonly Level[]): void;
  /**
   * Rows that are worth copying: those that only the shared place holds, as many as have room nearer by, in the order
   * in which they are read fastest; and those that it alone lacks.
   */
  toSpread(level: Level, refs: readonly SampleRef[]): SampleRef[];
  /** Copies held rows to wherever they are missing and have room. */
  spread(level: Level, refs: readonly SampleRef[]): Promise<void>;
  /** All folders, the nearest first. */
  readonly folders: readonly DiskRows[];
  readonly disk: DiskRows | null;
  readonly shared: SharedRows | null;
  /** Claims on rows that will lie on this machine's disk. */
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
      const held = [...rows.keys()].filter((i) => rows[i] === undefined && folder.has(level, refs[i] as SampleRef));
      if (held.length === 0) continue;
      const wanted = held.map((i) => refs[i] as SampleRef);
      const found = await folder.read(level, wanted);
      for (const [n, i] of held.entries()) rows[i] = found[n];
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
    allot(demands, isForOthers = false) {
      const near = isForOthers ? [] : demands;
      memory.allot(near);
      disk?.allot(near);
      shared?.allot(demands);
    },
    roomFor: (level) => Math.max(memory.roomFor(level), ...folders.map((folder) => folder.roomFor(level))),
    retain(levels) {
      memory.retain(levels);
      for (const folder of folders) folder.retain(levels);
    },
    toSpread(level, refs) {
      if (!shared || shared.isLeft(level)) return [];
      const isNear = (ref: SampleRef): boolean =>
        memory.get(level, ref) !== undefined || disk?.has(level, ref) === true;
      const isShared = (ref: SampleRef): boolean => shared.has(level, ref) || shared.hasUnproven(level, ref);
      const room = Math.max(memory.roomFor(level), disk?.roomFor(level) ?? 0);
      const far = refs.filter((ref) => !isNear(ref) && shared.has(level, ref));
      const own = shared.roomFor(level) > 0 ? refs.filter((ref) => isNear(ref) && !isShared(ref)) : [];
      return [...shared.inOrder(level, far).slice(0, room), ...own];
    },
    async spread(level, refs) {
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
