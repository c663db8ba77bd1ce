// A dataset path: a file or a folder. A folder is walked only once, however many formats inspect it. The walk skips
// hidden and system files, and Thaw's own outputs.

import path from 'node:path';
import { TextList } from '@thaw/common/data/columns.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { type DatasetListing, withoutOutputs } from '../own-outputs/without-outputs.ts';
import { storageOf } from '../storage/mounts.ts';
import type { FolderListing, WalkOptions } from '../storage/storage.ts';
import { expandPath } from './brace-expansion.ts';

type PathOptions = Pick<DataPath, 'field' | 'isFile'> &
  Partial<Pick<DataPath, 'keepsLost' | 'needsLabels' | 'onListed'>>;

export class DataPath {
  /** Absolute path. */
  readonly location: string;
  /** The job field that specifies the path, or another label for messages. */
  readonly field: string;
  readonly isFile: boolean;
  /** Whether to list broken links as files, for callers that report errors per file. */
  readonly keepsLost: boolean;
  /** Whether predictions are listed if the folder has no other labels. */
  readonly needsLabels: boolean;
  readonly onListed: WalkOptions['onListed'];
  #listing: Promise<DatasetListing> | undefined;
  #above: DataPath | undefined;
  #unfiltered: DataPath | undefined;
  #filter = (listing: FolderListing): FolderListing => listing;

  constructor(location: string, { field, isFile, keepsLost = false, needsLabels = true, onListed }: PathOptions) {
    this.location = location;
    this.field = field;
    this.isFile = isFile;
    this.keepsLost = keepsLost;
    this.needsLabels = needsLabels;
    this.onListed = onListed;
  }

  /** Opens a path. A brace pattern becomes a folder that lists only the matching files. Throws SourceNotFound. */
  static async at(location: string, field: string, onListed?: WalkOptions['onListed']): Promise<DataPath> {
    const storage = storageOf(location);
    const kind = storage.kindOf(location);
    if (kind) return new DataPath(location, { field, isFile: kind === 'file', onListed });
    const found = expandPath(location);
    if (!found) {
      const cause = await storage.stat(location).then(
        () => undefined,
        (thrown: NodeJS.ErrnoException) => thrown,
      );
      throw new ThawError('SourceNotFound', `${field}: ${location} cannot be read (${cause?.code})`, { cause });
    }
    const target = new DataPath(found.folder, { field, isFile: false });
    const files = found.files.toSorted(compareNames);
    const missing = files.filter((file) => !storage.kindOf(path.join(found.folder, file)));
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
  listing(): Promise<DatasetListing> {
    this.#listing ??=
      this.#unfiltered?.listing().then(this.#filter) ??
      storageOf(this.location)
        .walk(this.location, this)
        .then((walked) => withoutOutputs(this.location, walked, this.needsLabels));
    return this.#listing;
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
