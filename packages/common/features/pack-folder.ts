// Stores packs in a folder, within a budget that all its writers respect. A writer gives its temporary file its full size
// before it measures the folder. A disk error refuses one write or fails one read, and disables nothing.

import { randomBytes } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, read, renameSync, rmSync, statSync, utimesSync } from 'node:fs';
import path from 'node:path';
import { sumOf } from '../data/sum.ts';
import { ThawError } from '../errors/thaw-error.ts';
import { writeAt } from '../system/read-at.ts';
import { type FolderBudget, freeBytesAt } from './folder-budget.ts';
import { bytesOfPack, isPackName, type PackLevel, type PackRange } from './pack.ts';
import type { PackStore } from './pack-store.ts';
import { bytesOfFile, markUsed, namesIn, removeLevel, type StoredLevel, storedLevels } from './stored-levels.ts';

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

export interface PackFolder extends PackStore {
  /** Like write(), for a pack that arrives in pieces. */
  writePieces(level: PackLevel, name: string, pieces: Pieces): Promise<string | null>;
  remove(level: PackLevel, name: string): void;
}

/** Measuring a large folder is slow, so a writer does so only after it has used this fraction of the room. */
const unmeasuredShare = 1 / 64;
/** A level that was used this recently may belong to a running job, so a default budget grows to keep it. */
const recentMillisecondsMax = 6 * 3_600_000;
const transientErrors = ['EIO', 'ESTALE', 'ETIMEDOUT', 'EAGAIN', 'EMFILE', 'ENFILE'];
const partEnding = '.part';
/** A temporary file of this age was left by a killed process. */
const partMillisecondsMax = 3_600_000;

interface FolderOptions {
  readonly now?: () => Date;
  /** The packs that must not be evicted, as `LEVEL/PACK`. */
  readonly sparedPacks?: () => ReadonlySet<string>;
}

export function packFolder(root: string, budget: FolderBudget, options: FolderOptions = {}): PackFolder {
  const { now = () => new Date(), sparedPacks = () => new Set<string>() } = options;
  /** A process that has not reserved anything, such as a restarted coordinator, accepts what its trainers reserved. */
  let neededBytes = Number.POSITIVE_INFINITY;
  let unmeasuredBytes = 0;
  const measure = (levels = storedLevels(root)) => {
    const usedBytes = sumOf(levels.map(({ bytes }) => bytes));
    const budgetBytes = budget({ usedBytes, freeBytes: freeBytesAt(root), neededBytes });
    return { budgetBytes, roomBytes: budgetBytes - usedBytes };
  };
  const requireRoom = (bytes: number): void => {
    unmeasuredBytes -= bytes;
    if (unmeasuredBytes < 0) unmeasuredBytes = unmeasuredShare * measure().roomBytes;
    if (unmeasuredBytes < 0) throw new Error(`${root} has reached its size limit`);
  };
  const writePieces: PackFolder['writePieces'] = async (level, name, pieces) => {
    try {
      markUsed(root, level, now());
      await writePack(path.join(root, level.key, name), pieces, requireRoom);
      return null;
    } catch (thrown) {
      throwIfAmong(transientErrors, thrown);
      return (thrown as Error).message;
    }
  };
  return {
    async list(level) {
      const directory = path.join(root, level.key);
      unlessReadOnly(() => {
        // Network file systems may cache a listing for a minute; touching the folder invalidates it.
        utimesSync(directory, now(), now());
        markUsed(root, level, now());
      });
      return namesIn(directory).filter(isPackName);
    },
    read: (level, ranges) => readRanges(path.join(root, level.key), ranges),
    write: (level, { name, bytes }) => writePieces(level, name, [bytes]),
    writePieces,
    async reserve(inUse, bytes) {
      for (const key of inUse) unlessReadOnly(() => removeLeftovers(path.join(root, key), now()));
      const [levels, spared] = [storedLevels(root), sparedPacks()];
      const keptLevels = new Set([...inUse, ...[...spared].map((pack) => path.dirname(pack))]);
      const isNeeded = ({ key, usedAt }: StoredLevel) =>
        keptLevels.has(key) || now().getTime() - usedAt < recentMillisecondsMax;
      neededBytes = bytes + sumOf(levels.filter(isNeeded).map((level) => level.bytes));
      unmeasuredBytes = 0;
      let { budgetBytes, roomBytes } = measure(levels);
      // A budget of zero makes the folder read-only.
      if (budgetBytes === 0) return 0;
      for (const level of levels.filter(({ key }) => !inUse.includes(key))) {
        if (roomBytes < bytes) roomBytes += unlessReadOnly(() => evict(level, bytes - roomBytes, spared)) ?? 0;
      }
      return Math.max(0, Math.min(bytes, Math.floor(roomBytes)));
    },
    remove: (level, name) => unlessReadOnly(() => rmSync(path.join(root, level.key, name), { force: true })),
  };
}

/** Uses no thread pool, because a trainer's event loop turns only once per block. */
async function writePack(file: string, pieces: Pieces, requireRoom: (bytes: number) => void): Promise<void> {
  const [part, bytes] = [`${file}.${randomBytes(8).toString('hex')}${partEnding}`, bytesOfPack(path.basename(file))];
  const descriptor = openSync(part, 'wx');
  try {
    ftruncateSync(descriptor, bytes);
    requireRoom(bytes);
    let offset = 0;
    for await (const piece of pieces) {
      if (offset + piece.length <= bytes) writeAt(descriptor, piece, offset);
      offset += piece.length;
    }
    if (offset !== bytes) throw new Error(`${file}: received ${offset} bytes; expected ${bytes}`);
    renameSync(part, file);
  } finally {
    closeSync(descriptor);
    rmSync(part, { force: true });
  }
}

/** Starts all reads at once, so that they proceed in the thread pool while the caller blocks its thread. */
async function readRanges(directory: string, ranges: readonly PackRange[]): Promise<(Uint8Array | null)[]> {
  const descriptors = new Map<string, number>();
  const readRange = ({ name, offset, bytes }: PackRange) =>
    new Promise<Uint8Array | null>((resolve, reject) => {
      const descriptor = descriptors.get(name) ?? openSync(path.join(directory, name), 'r');
      descriptors.set(name, descriptor);
      const target = new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
      read(descriptor, target, 0, bytes, offset, (error, count) =>
        error ? reject(error) : resolve(count === bytes ? target : null),
      );
    });
  const found = await Promise.allSettled(ranges.map(readRange));
  for (const descriptor of descriptors.values()) closeSync(descriptor);
  for (const result of found)
    if (result.status === 'rejected') throwIfAmong([...transientErrors, 'EACCES', 'EPERM'], result.reason);
  return found.map((result) => (result.status === 'fulfilled' ? result.value : null));
}

function throwIfAmong(codes: readonly string[], thrown: unknown): void {
  const { code = '', message } = thrown as NodeJS.ErrnoException;
  if (codes.includes(code)) throw new ThawError('StorageFailed', message);
}

/** Removes packs of a level until `bytes` are free, and returns the bytes removed. */
function evict(level: StoredLevel, bytes: number, spared: ReadonlySet<string>): number {
  const packs = namesIn(level.directory).filter(isPackName);
  const evictable = packs.filter((name) => !spared.has(`${level.key}/${name}`));
  let removed = 0;
  for (const name of evictable) {
    if (removed >= bytes) return removed;
    removed += bytesOfFile(level.directory, name);
    rmSync(path.join(level.directory, name), { force: true });
  }
  if (evictable.length < packs.length) return removed;
  removeLevel(level);
  return level.bytes;
}

/** Removes old temporary files, and the files of other formats. */
function removeLeftovers(directory: string, now: Date): void {
  for (const name of namesIn(directory).filter((one) => one.includes('.pack') && !isPackName(one))) {
    const file = path.join(directory, name);
    if (now.getTime() - statSync(file).mtimeMs > partMillisecondsMax) rmSync(file);
  }
}

/** Runs housekeeping that fails in a folder that is missing or that this process may only read. */
function unlessReadOnly<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
