// A dataset path: a file or a folder. A folder is walked only once, however many formats inspect it. The walk skips
// hidden and system files, and follows symbolic links.

import { type Dirent, existsSync } from 'node:fs';
import { lstat, readdir, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import { type Column, TextList } from '@thaw/common/data/columns.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { expandPath } from './brace-expansion.ts';

/** The recursive contents of a folder. Paths are relative and use '/' on every platform. */
export interface FolderListing {
  /** All files, sorted bytewise by path component. They are packed because there may be millions. */
  readonly files: Column<string>;
  /** All folders in the same order, including empty ones. */
  readonly folders: readonly string[];
}

type PathOptions = Pick<DataPath, 'field' | 'isFile'> & Partial<Pick<DataPath, 'keepsLost'>>;

export class DataPath {
  /** Absolute path. */
  readonly location: string;
  /** The job field that specifies the path, or another label for messages. */
  readonly field: string;
  readonly isFile: boolean;
  /** Whether to list broken links as files, for callers that report errors per file. */
  readonly keepsLost: boolean;
  #listing: Promise<FolderListing> | undefined;
  #above: DataPath | undefined;
  #unfiltered: DataPath | undefined;
  #filter = (listing: FolderListing): FolderListing => listing;

  constructor(location: string, { field, isFile, keepsLost = false }: PathOptions) {
    this.location = location;
    this.field = field;
    this.isFile = isFile;
    this.keepsLost = keepsLost;
  }

  /** Opens a path. A brace pattern becomes a folder that lists only the matching files. Throws SourceNotFound. */
  static async at(location: string, field: string): Promise<DataPath> {
    const found = await stat(location).catch(async (cause: NodeJS.ErrnoException) => {
      const named = expandPath(location);
      if (named) return named;
      throw new ThawError('SourceNotFound', `${field}: ${location} cannot be read (${cause.code})`, { cause });
    });
    if (!('files' in found)) return new DataPath(location, { field, isFile: found.isFile() });
    const target = new DataPath(found.folder, { field, isFile: false });
    const files = found.files.toSorted(compareNames);
    const missing = files.filter((file) => !existsSync(path.join(found.folder, file)));
    if (missing.length > 0) {
      const absent = `${missing.length} of ${files.length} files are missing, such as ${missing[0]}`;
      throw new ThawError('SourceNotFound', `${field}: ${location}: ${absent}`);
    }
    target.#listing = Promise.resolve({ files, folders: [] });
    return target;
  }

  /** The parent folder. */
  get above(): DataPath {
    this.#above ??= this.folderAt(path.dirname(this.location));
    return this.#above;
  }

  /** This path without the filters on its listing. */
  get unfiltered(): DataPath {
    return this.#unfiltered?.unfiltered ?? this;
  }

  /** Returns another folder of the same dataset. */
  folderAt(location: string): DataPath {
    return new DataPath(location, { field: this.field, isFile: false }).filtered(this.#filter);
  }

  /** Returns this path with a filter on its listing and on the listings of the dataset's other folders. */
  filtered(filter: (listing: FolderListing) => FolderListing): DataPath {
    const view = new DataPath(this.location, this);
    view.#filter = filter;
    view.#unfiltered = this;
    return view;
  }

  /** Lists the folder recursively. Throws SourceNotFound or DataInvalid. */
  listing(): Promise<FolderListing> {
    this.#listing ??= this.#unfiltered?.listing().then(this.#filter) ?? this.#walk();
    return this.#listing;
  }

  async #walk(): Promise<FolderListing> {
    const [files, folders]: [TextList, string[]] = [new TextList(), []];
    /** `above` contains the real paths of the ancestors, to detect symbolic link cycles. */
    const walk = async (folder: string, above: readonly string[]): Promise<void> => {
      const target = path.join(this.location, folder);
      const entries = await entriesOf(target, this);
      const real = await realpath(target);
      if (above.includes(real))
        throw new ThawError('DataInvalid', `${this.field}: the link ${target} forms a cycle back to ${real}`);
      for (const { name, isFolder } of entries) {
        const found = folder === '' ? name : `${folder}/${name}`;
        (isFolder ? folders : files).push(found);
        if (isFolder) await walk(found, [...above, real]);
      }
    };
    await walk('', []);
    return { files, folders };
  }
}

/** Returns the listing of a subfolder. */
export function listingBelow({ files, folders }: FolderListing, folder: string): FolderListing {
  const start = `${folder}/`;
  const below = <List extends { push(path: string): unknown }>(paths: Iterable<string>, found: List): List => {
    for (const one of paths) if (one.startsWith(start)) found.push(one.slice(start.length));
    return found;
  };
  return { files: below(files, new TextList()), folders: below<string[]>(folders, []) };
}

/** Whether a listed file has one of the modality's extensions, or is a folder of frames that the modality reads. */
export function isSampleFile(of: Pick<SampleFiles, 'extensions' | 'readsFrameFolders'>, file: string): boolean {
  return isFrameFolder(file) ? of.readsFrameFolders === true : of.extensions.has(path.extname(file).toLowerCase());
}

/** Folders that file servers, archives and desktops create. */
const systemFolders = new Set([
  ...['@eaDir', '#recycle', '#snapshot', '__MACOSX', '$RECYCLE.BIN', 'System Volume Information', 'lost+found'],
]);

/** Whether a file or folder is hidden or created by the system, and so is neither a class nor a sample. */
export function isSystemEntry(name: string): boolean {
  return name.startsWith('.') || systemFolders.has(name);
}

interface Entry {
  readonly name: string;
  readonly isFolder: boolean;
}

/** Returns a folder's entries in byte order, without system entries. */
async function entriesOf(
  folder: string,
  { field, keepsLost }: Pick<DataPath, 'field' | 'keepsLost'>,
): Promise<Entry[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch((cause: NodeJS.ErrnoException) => {
    throw new ThawError('SourceNotFound', `${field}: the folder ${folder} cannot be read (${cause.code})`, { cause });
  });
  const shown = entries.filter(({ name }) => !isSystemEntry(name)).sort((a, b) => compareNames(a.name, b.name));
  const listed: Entry[] = [];
  for (const entry of shown) {
    if (entry.name.includes('\uFFFD')) await requireReadableName(entry, { folder, field });
    const isFolder = entry.isSymbolicLink()
      ? await linksToFolder(entry, { folder, field, keepsLost })
      : entry.isDirectory();
    listed.push({ name: entry.name, isFolder });
  }
  return listed;
}

interface EntryContext {
  readonly folder: string;
  readonly field: string;
}

/** Rejects a file name that is not UTF-8. Decoding such a name loses characters, so the file could not be opened. */
async function requireReadableName({ name }: Dirent, { folder, field }: EntryContext): Promise<void> {
  if (await lstat(path.join(folder, name)).catch(() => null)) return;
  const expected = 'rename the file, or extract its archive with the original code page';
  throw new ThawError('DataInvalid', `${field}: ${folder}: the file name "${name}" is not UTF-8; ${expected}`);
}

async function linksToFolder(
  { name }: Dirent,
  { folder, field, keepsLost }: EntryContext & Pick<DataPath, 'keepsLost'>,
): Promise<boolean> {
  const link = path.join(folder, name);
  const target = await stat(link).catch((cause: NodeJS.ErrnoException) => {
    if (keepsLost) return null;
    throw new ThawError('SourceNotFound', `${field}: the link ${link} is broken (${cause.code})`, { cause });
  });
  return target?.isDirectory() ?? false;
}
