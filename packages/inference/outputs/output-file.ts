// The interface through which `predict` and `embed` write a file, on a disk or in a bucket. A file appears whole or not
// at all. Until then, the results are in the folder NAME.partial next to it.

import type { Chunks } from '@thaw/fetching/write-object.ts';

export const partialSuffix = '.partial';

/** The name starts with a dot, so that dataset readers, shell patterns, PyArrow and Spark skip the folder. */
export function finishedFolderName(output: string): string {
  return `.${output}.results`;
}

export interface FileContent {
  readonly name: string;
  readonly chunks: Chunks;
}

/** All methods throw StorageFailed, or the errors of a bucket. */
export interface OutputFile {
  /** The file's name without its folder. */
  readonly name: string;
  /** The absolute path of the file's folder; null in a bucket. */
  readonly folder: string | null;
  readonly partial: JournalFolder;
  /** Keeps the results after the output is written, if a later command may need them. */
  readonly finished: JournalFolder;
  /** Writes files in this one's folder, in order. On a disk, none appears before all are complete. */
  write(...files: readonly FileContent[]): Promise<void>;
  /** Removes a file next to this one, if it exists. */
  remove(name: string): Promise<void>;
}

export interface JournalFolder {
  /** The path or address for messages; null if it does not outlast the command. */
  readonly shown: string | null;
  list(): Promise<string[]>;
  read(name: string): Promise<Buffer>;
  write(name: string, text: string): Promise<void>;
  /** Removes these files, and the folder if it is then empty. */
  remove(names: readonly string[]): Promise<void>;
}

export interface OutputRequest {
  /** The path or address as the user typed it. */
  readonly target: string;
  /** The option that named it, such as `--csv`. */
  readonly option: string;
  /** Names the operation in errors, such as "writing the predictions". */
  readonly activity: string;
  /** Whether a symlink at the target is replaced instead of written to. */
  readonly replacesLinks?: boolean;
}
