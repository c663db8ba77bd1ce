// The shared tier of the feature cache. Rows are stored in immutable, content-addressed files, so readers need no
// coordination with writers and can detect a torn or foreign file by its name. Errors here never fail a job.

import { type RowLocation, type RowLocations, rowLocations } from '../disk/row-locations.ts';
import type { FeatureCounts } from '../feature-counts.ts';
import type { SharedRows } from '../feature-store.ts';
import type { Level, SampleRef } from '../level.ts';
import type { SampleKeyOf } from '../sample-key.ts';
import type { WantedRow } from './shared-files.ts';
import { type SharedWriterOptions, sharedWriter } from './shared-writer.ts';

export interface SharedRowsOptions extends Omit<SharedWriterOptions, 'written'> {
  readonly keyOf: SampleKeyOf;
  readonly counts: FeatureCounts;
}

interface SharedLevel {
  readonly level: Level;
  /** Names of the files already scanned, valid or not. */
  readonly known: Set<string>;
  /** Names of files that this process has written. */
  readonly own: Set<string>;
  readonly locations: RowLocations;
  isVerified: boolean;
  isDisabled: boolean;
  /** Whether this stage or a later one reads the level. */
  isDemanded: boolean;
}

export function sharedRows(options: SharedRowsOptions): SharedRows {
  const { files, keyOf, counts, log } = options;
  const levels = new Map<string, SharedLevel>();
  const writer = sharedWriter({
    ...options,
    written(level, file) {
      const opened = levels.get(level.key);
      opened?.locations.add(file.name, file.locations);
      opened?.own.add(file.name);
      opened?.known.add(file.name);
    },
  });
  let isReachable = true;

  const reportDamage = (file: string, what: string): void => {
    counts.corrupt += 1;
    const location = `${files.displayName}: ${file}`;
    log.warn({ location }, `shared features are unusable: ${location}: ${what}; recomputing them`);
  };
  const levelOf = (level: Level): SharedLevel => {
    const found = levels.get(level.key);
    if (found) return found;
    const opened: SharedLevel = {
      level,
      known: new Set(),
      own: new Set(),
      locations: rowLocations(),
      isVerified: false,
      isDisabled: false,
      isDemanded: false,
    };
    levels.set(level.key, opened);
    return opened;
  };
  const find = (level: Level, ref: SampleRef): Found | null => {
    const sample = keyOf(ref);
    const opened = levels.get(level.key);
    if (sample === null || !opened || opened.isDisabled) return null;
    const buffered = writer.rowOf(level, sample);
    const location = opened.locations.get(sample);
    if (!buffered && !location) return null;
    const isTrusted = opened.isVerified || buffered !== undefined || opened.own.has(location?.file ?? '');
    return { sample, buffered, location, isTrusted };
  };
  /** Reads the indices of files that have not been scanned yet. */
  const scan = async (opened: SharedLevel): Promise<void> => {
    const { level, known, locations } = opened;
    const names = (await files.names(level)).filter((name) => !known.has(name));
    for (const name of names) known.add(name);
    const indexing = names.map(async (name) => {
      try {
        locations.add(name, await files.index(level, name));
      } catch (thrown) {
        reportDamage(name, reasonOf(thrown));
      }
    });
    await Promise.all(indexing);
  };

  return {
    has: (level, ref) => find(level, ref)?.isTrusted === true,
    hasUnverified: (level, ref) => find(level, ref)?.isTrusted === false,
    async rescan(level) {
      const opened = levelOf(level);
      if (opened.isDisabled || !isReachable) return;
      try {
        await scan(opened);
      } catch (thrown) {
        isReachable = false;
        const location = files.displayName;
        log.warn({ location }, `cannot list shared features: ${reasonOf(thrown)}; the job continues without them`);
      }
    },
    async read(level, refs) {
      const found = refs.map((ref) => find(level, ref));
      const read = new Map<string, Uint8Array>();
      const locations = levels.get(level.key)?.locations;
      const reading = [...byFile(found)].map(async ([file, wanted]) => {
        try {
          const rows = await files.read(level, file, wanted);
          for (const [i, { sample }] of wanted.entries()) {
            const row = rows[i];
            if (row) read.set(sample, row);
            else reportDamage(file, `checksum mismatch for sample ${sample}`);
            if (!row) locations?.delete(sample);
          }
        } catch (thrown) {
          reportDamage(file, reasonOf(thrown));
          locations?.deleteFile(file);
        }
      });
      await Promise.all(reading);
      return found.map((one) => (one ? (one.buffered ?? read.get(one.sample)) : undefined));
    },
    append(level, entries) {
      const opened = levelOf(level);
      if (!writer.isOpen || opened.isDisabled || !opened.isDemanded) return;
      const rows = entries.flatMap(([ref, row]) => {
        const sample = keyOf(ref);
        return sample === null || row === 'bad' || find(level, ref) ? [] : [{ sample, row }];
      });
      writer.add(level, rows);
    },
    publish: () => writer.publish(),
    throttle: () => writer.throttle(),
    reserveLevels(demands) {
      for (const opened of levels.values()) opened.isDemanded = false;
      for (const { level } of demands) levelOf(level).isDemanded = true;
    },
    roomFor(level) {
      const opened = levels.get(level.key);
      return writer.isOpen && opened?.isDemanded && !opened.isDisabled ? Number.POSITIVE_INFINITY : 0;
    },
    retain(retained) {
      void writer.publish();
      const keys = new Set(retained.map(({ key }) => key));
      for (const key of levels.keys()) if (!keys.has(key)) levels.delete(key);
      for (const level of retained) levelOf(level);
      files.close();
    },
    markVerified(level) {
      levelOf(level).isVerified = true;
    },
    disable(level) {
      levelOf(level).isDisabled = true;
    },
    isDisabled: (level) => levels.get(level.key)?.isDisabled ?? false,
    inOrder(level, refs) {
      const located = refs.flatMap((ref) => {
        const location = find(level, ref)?.location;
        return location ? [{ ref, location }] : [];
      });
      located.sort(({ location: a }, { location: b }) =>
        a.file === b.file ? a.offset - b.offset : a.file < b.file ? -1 : 1,
      );
      return located.map(({ ref }) => ref);
    },
    get bytesWritten() {
      return writer.bytesWritten;
    },
  };
}

interface Found {
  readonly sample: string;
  /** The row's bytes, while it is buffered and not yet in a file. */
  readonly buffered: Uint8Array | undefined;
  readonly location: RowLocation | undefined;
  /** Whether the row is usable: this process wrote it, or the level has been verified. */
  readonly isTrusted: boolean;
}

function byFile(found: readonly (Found | null)[]): ReadonlyMap<string, readonly WantedRow[]> {
  const files = new Map<string, WantedRow[]>();
  for (const one of found) {
    if (!one?.location || one.buffered) continue;
    const { sample, location } = one;
    const rows = files.get(location.file) ?? [];
    rows.push({ sample, location });
    files.set(location.file, rows);
  }
  return files;
}

function reasonOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}
