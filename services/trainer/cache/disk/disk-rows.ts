// The disk tier of the feature cache. It serves stages whose features do not fit in memory, and later processes.
// Trainers may share a folder: each appends to its own pack files and reads all of them. A writer reserves space by
// extending its pack before measuring the folder, so the folder never exceeds the budget. Failures only cost time: a
// corrupt entry is recomputed, and a disk error disables writing, with one warning.

import { randomBytes } from 'node:crypto';
import { closeSync, fstatSync, ftruncateSync, openSync, rmSync } from 'node:fs';
import path from 'node:path';
import { packEnding } from '@thaw/common/data/feature-files.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { writeAt } from '@thaw/common/system/read-at.ts';
import { isRunning } from '@thaw/common/system/running-process.ts';
import type { FeatureCounts } from '../feature-counts.ts';
import type { DiskRows } from '../feature-store.ts';
import type { Demand, Entry, Level, SampleRef } from '../level.ts';
import { addTiming, costsOf } from '../level-costs.ts';
import type { SampleKeyOf } from '../sample-key.ts';
import {
  bytesOfFile,
  indexPack,
  type PackedRow,
  type PackLocation,
  packBlockBytes,
  packHeader,
  packHeaderBytes,
  readPackRow,
  writePackBlock,
} from './pack-file.ts';
import { levelDirectory, markUsed, packsOf, removeLevel, storedLevels } from './pack-folder.ts';
import type { ReadPackRows } from './pack-readers.ts';
import { noteOf, noteWriter, rowSecondsOf } from './writer-note.ts';

export interface DiskRowsOptions {
  /** The cache directory's feature folder. */
  readonly root: string;
  /** Maximum total size of all levels in the folder. */
  readonly budgetBytes: number;
  readonly keyOf: SampleKeyOf;
  /**
   * Digest of everything besides the level key that affects the cached values. If absent, rows from other processes are
   * always verified.
   */
  readonly writer?: string | undefined;
  /** Reads rows off the compute thread; absent on a CPU, where reading would compete with computing. */
  readonly readRows?: ReadPackRows | undefined;
  readonly counts: FeatureCounts;
  readonly log: Pick<Logger, 'warn' | 'info'>;
  readonly now: () => Date;
}

interface OpenPack {
  readonly name: string;
  readonly file: number;
  /** Byte offset of the first unread block. */
  end: number;
  /**
   * Whether corruption was already reported. It is reported only once, because it may just be a block that a process on
   * another host is still writing.
   */
  isDamaged: boolean;
}

interface OpenLevel {
  readonly level: Level;
  /** Open packs by file path, including `own`. */
  readonly packs: Map<string, OpenPack>;
  readonly locations: Map<string, PackLocation & { readonly file: number }>;
  /** The pack that this process appends to; null before its first write. */
  own: OpenPack | null;
  /** File descriptors of the packs whose writer note matches this process. */
  readonly noted: Set<number>;
  /** Bytes of the budget that the level may still write. */
  shareBytes: number;
  /** Whether rows from other processes matched rows recomputed by this process. */
  isVerified: boolean;
  /**
   * Whether the level is disabled: it is neither read nor written and gets no share of the budget. This happens when
   * its rows are not bitwise identical to recomputed ones, or are slower to read than to compute.
   */
  isDisabled: boolean;
}

export function diskRows(options: DiskRowsOptions): DiskRows {
  const { root, budgetBytes, keyOf, counts, log, readRows } = options;
  const open = new Map<string, OpenLevel>();
  let canWrite = budgetBytes > 0;
  let bytesWritten = 0;

  const giveUpWriting = (reason: string): void => {
    if (canWrite) log.warn({ root }, `the feature cache stopped writing to disk: ${reason}; the job continues`);
    canWrite = false;
  };
  /** Runs `work`. If it throws, disables writing and returns `fallback`. */
  const orDisableWrites = <T>(work: () => T, fallback: T): T => {
    try {
      return work();
    } catch (thrown) {
      giveUpWriting(thrown instanceof Error ? thrown.message : String(thrown));
      return fallback;
    }
  };
  const reportDamage = (file: string, what: string): void => {
    counts.corrupt += 1;
    log.warn({ file }, `the feature cache is damaged: ${file}: ${what}; recomputing the affected entries`);
  };
  const readPacks = (opened: OpenLevel): void => {
    orDisableWrites(() => {
      for (const file of packsOf(levelDirectory(root, opened.level))) readPack(opened, file, reportDamage);
      readNotes(opened, options);
    }, undefined);
  };
  const openLevel = (level: Level): OpenLevel => {
    const known = open.get(level.key);
    if (known) return known;
    const opened: OpenLevel = {
      level,
      packs: new Map(),
      locations: new Map(),
      own: null,
      noted: new Set(),
      shareBytes: 0,
      isVerified: false,
      isDisabled: false,
    };
    open.set(level.key, opened);
    readPacks(opened);
    return opened;
  };
  const findRow = (level: Level, ref: SampleRef) => locateRow(open.get(level.key), keyOf(ref));
  const countMissing = (opened: OpenLevel, refs: readonly SampleRef[]): number => {
    const samples = new Set(refs.map(keyOf).filter((sample) => sample !== null));
    return [...samples].filter((sample) => !opened.locations.has(sample)).length;
  };
  const readRow = (level: Level, ref: SampleRef): Uint8Array | undefined => {
    const found = findRow(level, ref);
    if (!found) return undefined;
    const { sample, location } = found;
    const row = orDisableWrites(() => readPackRow(location.file, sample, location, level.rowBytes), null);
    if (row) return row;
    open.get(level.key)?.locations.delete(sample);
    reportDamage(levelDirectory(root, level), `checksum mismatch for sample ${sample}`);
    return undefined;
  };

  return {
    has: (level, ref) => findRow(level, ref)?.isTrusted === true,
    hasUnverified: (level, ref) => findRow(level, ref)?.isTrusted === false,
    async rescan(level) {
      const opened = openLevel(level);
      if (!opened.isDisabled) readPacks(opened);
    },
    async read(level, refs) {
      const rows = readRows
        ? await readTrusted(
            readRows,
            level,
            refs.map((ref) => findRow(level, ref)),
          )
        : [];
      return refs.map((ref, i) => rows[i] ?? readRow(level, ref));
    },
    append(level, entries) {
      if (!canWrite) return;
      const opened = openLevel(level);
      const rows = rowsToAppend(opened, entries, keyOf);
      if (rows.length > 0) bytesWritten += orDisableWrites(() => appendBlock(opened, rows, options), 0);
    },
    reserveLevels(demands: readonly Demand[]) {
      if (!canWrite) return;
      orDisableWrites(() => {
        const wanted = demands.map(({ level, refs }) => ({ opened: openLevel(level), refs }));
        const needs = wanted.map(({ opened, refs }) =>
          opened.isDisabled ? 0 : spaceFor(countMissing(opened, refs), opened.level),
        );
        const needed = needs.reduce((sum, bytes) => sum + bytes, 0);
        makeRoom(options, open, needed);
        let left = Math.max(0, budgetBytes - usedBytes(root));
        for (const opened of open.values()) opened.shareBytes = 0;
        for (const [i, { opened }] of wanted.entries()) {
          opened.shareBytes = Math.min(left, needs[i] ?? 0);
          left -= opened.shareBytes;
        }
      }, undefined);
    },
    roomFor(level) {
      const share = canWrite ? (open.get(level.key)?.shareBytes ?? 0) : 0;
      return Math.max(0, Math.floor(share / packBlockBytes(1, level.rowBytes)));
    },
    retain(levels) {
      const keys = new Set(levels.map(({ key }) => key));
      for (const [key, { packs }] of open) {
        if (keys.has(key)) continue;
        for (const { file } of packs.values()) closeSync(file);
        open.delete(key);
      }
      for (const level of levels) {
        const opened = openLevel(level);
        if (opened.locations.size > 0) orDisableWrites(() => markUsed(root, level, options.now()), undefined);
      }
    },
    timed(level, rowSeconds) {
      const opened = openLevel(level);
      orDisableWrites(() => notePacks(opened, opened.own ? [opened.own] : [], rowSeconds, options), undefined);
    },
    markVerified(level, rowSeconds = 0) {
      const opened = openLevel(level);
      opened.isVerified = true;
      orDisableWrites(() => notePacks(opened, [...opened.packs.values()], rowSeconds, options), undefined);
    },
    disable(level) {
      const opened = openLevel(level);
      opened.isDisabled = true;
      opened.shareBytes = 0;
      opened.locations.clear();
    },
    isDisabled: (level) => open.get(level.key)?.isDisabled ?? false,
    get bytesWritten() {
      return bytesWritten;
    },
  };
}

function locateRow(opened: OpenLevel | undefined, sample: string | null) {
  const location = sample === null ? undefined : opened?.locations.get(sample);
  if (sample === null || !opened || !location) return null;
  const isOwn = location.file === opened.own?.file || opened.noted.has(location.file);
  return { sample, location, isTrusted: opened.isVerified || isOwn };
}

/** Skips unverified rows: verification times their read, which must not include starting a thread. */
async function readTrusted(
  readRows: ReadPackRows,
  { rowBytes }: Level,
  found: readonly ReturnType<typeof locateRow>[],
) {
  const wanted = found.flatMap((row) =>
    row?.isTrusted ? [{ ...row.location, sample: row.sample, checksum: row.location.checksum.toString('hex') }] : [],
  );
  const rows = (await readRows({ wanted, rowBytes })).values();
  return found.map((row) => (row?.isTrusted ? rows.next().value : null));
}

/** Upper bound on the size of `rows` rows in bytes, assuming one block per row. */
function spaceFor(rows: number, { rowBytes }: Level): number {
  return rows === 0 ? 0 : packHeaderBytes + rows * packBlockBytes(1, rowBytes);
}

/** Reads the block indices appended to a pack since it was last read. */
function readPack(opened: OpenLevel, name: string, reportDamage: (file: string, what: string) => void): void {
  const { level, packs, locations } = opened;
  const pack = packs.get(name) ?? { name, file: openSync(name, 'r'), end: 0, isDamaged: false };
  packs.set(name, pack);
  if (pack === opened.own) return;
  const kind = { levelKey: level.key, rowBytes: level.rowBytes };
  const found = indexPack(bytesOfFile(pack.file), { from: pack.end, to: fstatSync(pack.file).size }, kind);
  for (const [sample, location] of found.locations) {
    if (!locations.has(sample)) locations.set(sample, { ...location, file: pack.file });
  }
  pack.end = found.end;
  if (found.damage === null || pack.isDamaged || (found.unfinished && isBeingWritten(name))) return;
  pack.isDamaged = true;
  reportDamage(name, found.damage);
}

/** Adds writer notes to packs. Notes count against the budget, so a note that exceeds it is removed again. */
function notePacks(
  { level, noted }: OpenLevel,
  packs: readonly OpenPack[],
  seconds: number,
  options: DiskRowsOptions,
): void {
  const { writer, root, budgetBytes } = options;
  for (const { name, file } of packs) {
    if (!writer || noted.has(file) || !noteWriter(name, writer, { seconds, bytes: level.rowBytes })) continue;
    if (usedBytes(root) > budgetBytes) rmSync(noteOf(name), { force: true });
    else noted.add(file);
  }
}

/** Finds the packs that need no verification. Their notes supply the compute time that verification would measure. */
function readNotes({ level, packs, noted }: OpenLevel, { writer, counts }: DiskRowsOptions): void {
  for (const { name, file } of packs.values()) {
    const rowSeconds = writer && !noted.has(file) ? rowSecondsOf(name, writer) : null;
    if (rowSeconds === null) continue;
    noted.add(file);
    addTiming(costsOf(counts.costs, level).fromInput, rowSeconds, 1);
  }
}

/**
 * Whether the pack's writer is still running, judging by the PID in the file name. For a pack from another host the PID
 * is meaningless here, which only affects whether an incomplete last block is reported.
 */
function isBeingWritten(file: string): boolean {
  return isRunning(Number.parseInt(path.basename(file), 10));
}

/** Selects the rows to write: each sample once, up to the level's share of the budget. */
function rowsToAppend(
  { level, locations, shareBytes }: OpenLevel,
  entries: readonly Entry[],
  keyOf: SampleKeyOf,
): PackedRow[] {
  const rows = new Map<string, PackedRow>();
  for (const [ref, row] of entries) {
    const sample = keyOf(ref);
    if (sample === null || row === 'bad' || locations.has(sample)) continue;
    if (packBlockBytes(rows.size + 1, level.rowBytes) > shareBytes) break;
    rows.set(sample, { sample, row });
  }
  return [...rows.values()];
}

/** Appends rows as one block. Returns the bytes written: 0 when the budget has no room for them. */
function appendBlock(opened: OpenLevel, rows: readonly PackedRow[], options: DiskRowsOptions): number {
  const { level } = opened;
  const { root, budgetBytes } = options;
  opened.own ??= newPack(opened, options);
  const { own } = opened;
  const size = packBlockBytes(rows.length, level.rowBytes);
  try {
    ftruncateSync(own.file, own.end + size);
    if (usedBytes(root) > budgetBytes) {
      ftruncateSync(own.file, own.end);
      opened.shareBytes = 0;
      return 0;
    }
    const locations = writePackBlock(own.file, own.end, rows);
    for (const [sample, location] of locations) opened.locations.set(sample, { ...location, file: own.file });
  } catch (thrown) {
    ftruncateSync(own.file, own.end);
    throw thrown;
  }
  own.end += size;
  opened.shareBytes -= size;
  return size;
}

function newPack(opened: OpenLevel, { root, now }: DiskRowsOptions): OpenPack {
  markUsed(root, opened.level, now());
  const name = path.join(
    levelDirectory(root, opened.level),
    `${process.pid}-${randomBytes(8).toString('hex')}${packEnding}`,
  );
  const file = openSync(name, 'wx+');
  writeAt(file, packHeader({ levelKey: opened.level.key, rowBytes: opened.level.rowBytes }), 0);
  const pack = { name, file, end: packHeaderBytes, isDamaged: false };
  opened.packs.set(name, pack);
  return pack;
}

function usedBytes(root: string): number {
  return storedLevels(root).reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Evicts other jobs' levels, least recently used first. Current readers keep their open file descriptors. */
function makeRoom(
  { root, budgetBytes, log }: DiskRowsOptions,
  inUse: ReadonlyMap<string, unknown>,
  needed: number,
): void {
  let used = usedBytes(root);
  for (const stored of storedLevels(root)) {
    if (used + needed <= budgetBytes) return;
    if (inUse.has(stored.key)) continue;
    removeLevel(stored);
    used -= stored.bytes;
    log.info({ level: stored.key, bytes: stored.bytes }, `the feature cache evicted ${stored.name} to free space`);
  }
}
