// The one interface through which dataset readers list and read files, on a disk or in a bucket. Locations are absolute
// POSIX paths in both cases (see mounts.ts). Lookups are synchronous, because one await per row would slow down large
// tables.

import type { Column } from '@thaw/common/data/columns.ts';

export interface Storage {
  /** Whether a request's latency exceeds the time to transfer a few hundred kilobytes. */
  readonly isRemote: boolean;
  /** Null if nothing is at the location, or if it cannot be read. */
  kindOf(location: string): 'file' | 'folder' | null;
  /** A folder's entries, including hidden ones; null if it cannot be listed. */
  entriesOf(folder: string): readonly Entry[] | null;
  /** The location without symbolic links. */
  realPath(location: string): string;
  /** Lists a folder recursively, without system entries. Throws SourceNotFound or DataInvalid. */
  walk(folder: string, options: WalkOptions): Promise<WalkedFolder>;
  /** Makes sure that lookups find these files, if they exist. Call it before resolving the paths of a table. */
  include(files: () => Iterable<string>): Promise<void>;
  /** The following methods throw I/O errors, such as ENOENT, and the ThawErrors of a bucket. */
  stat(file: string): Promise<FileFacts>;
  read(file: string): Promise<Buffer>;
  withRanges<T>(file: string, work: (read: RangeReader) => Promise<T>): Promise<T>;
  /** Calls `work` with a file on this machine that has the video's duration. Its frames may be missing. */
  withVideoHeader<T>(video: string, work: (file: string) => Promise<T>): Promise<T>;
}

/** Reads up to `length` bytes; fewer at the end of the file. */
export type RangeReader = (position: number, length: number) => Promise<Buffer>;

export interface Entry {
  readonly name: string;
  readonly isFolder: boolean;
}

export interface FileFacts {
  readonly bytes: number;
  /** Changes with the file's content. Null if the file changed so recently that a further change could go unnoticed. */
  readonly stamp: string | null;
}

export interface WalkOptions {
  /** The job field that specifies the folder, or another label for messages. */
  readonly field: string;
  /** Whether to list broken links as files, for callers that report errors per file. */
  readonly keepsLost: boolean;
  /** Called with the number of newly found files, while a listing takes time. */
  readonly onListed?: ((files: number) => void) | undefined;
}

/** The recursive contents of a folder. Paths are relative and use '/' on every platform. */
export interface FolderListing {
  /** All files, sorted bytewise by path component. They are packed because there may be millions. */
  readonly files: Column<string>;
  /** All folders in the same order, including empty ones. */
  readonly folders: readonly string[];
}

export interface WalkedFolder extends FolderListing {
  /** The folders with a hidden trace of Thaw's outputs. The root is ''. */
  readonly traced: readonly string[];
}

/** Folders that file servers, archives and desktops create. */
const systemFolders = new Set([
  '@eaDir',
  '#recycle',
  '#snapshot',
  '__MACOSX',
  '$RECYCLE.BIN',
  'System Volume Information',
  'lost+found',
]);

/** Whether a file or folder is hidden or created by the system, and so is neither a class nor a sample. */
export function isSystemEntry(name: string): boolean {
  return name.startsWith('.') || systemFolders.has(name);
}
