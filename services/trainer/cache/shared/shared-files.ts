// The storage interface of the shared feature cache: a folder that all machines can access, or a bucket.

import type { PackLocation } from '../disk/pack-file.ts';
import type { Level } from '../level.ts';
import type { RowsOfFile, SharedFile } from './shared-file.ts';

export interface WantedRow {
  /** The sample's key. */
  readonly sample: string;
  /** The row's byte offset and checksum in the file. */
  readonly location: PackLocation;
}

/** Reads and writes shared cache files. Each method rejects if the storage is unreachable or refuses the request. */
export interface SharedFiles {
  /** The storage location as shown in messages. */
  readonly displayName: string;
  /** Lists the level's files; empty if none has been written. */
  names(level: Level): Promise<readonly string[]>;
  /** Reads a file's index. Rejects if the content does not match the digest in the file name. */
  index(level: Level, name: string): Promise<RowsOfFile>;
  /** Reads rows in the given order; a row with a checksum mismatch is null. */
  read(level: Level, name: string, rows: readonly WantedRow[]): Promise<readonly (Uint8Array | null)[]>;
  /** Writes a file atomically. */
  write(level: Level, file: SharedFile): Promise<void>;
  close(): void;
}
