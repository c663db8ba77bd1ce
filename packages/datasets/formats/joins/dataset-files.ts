// The files that a table can refer to: those of the dataset's folder, or those near a single table. They are listed and
// indexed on first use, because most tables need no search.

import path from 'node:path';
import type { Column } from '@thaw/common/data/columns.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { modalities } from '@thaw/tasks/tasks.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import { animationCandidates } from '../folders/animations.ts';
import { foldersIn, withFrameFolders } from '../folders/frame-folders.ts';
import { filesBelow } from '../shared/find-file.ts';
import { MediaIndex } from './media-index.ts';

/** The images and videos. */
export const anyMedia = {
  extensions: new Set(modalities.flatMap(({ extensions, canBeInline }) => (canBeInline ? [] : [...extensions]))),
};

type MediaFiles = Pick<SampleFiles, 'extensions' | 'animationExtensions' | 'readsFrameFolders'>;

interface Listed {
  /** Absolute path of the folder. */
  readonly root: string;
  /** Paths relative to the root, including those in `data.ignore`. */
  readonly files: Column<string>;
}

/** Folders of annotations, whose media are next to them. The parent of any other folder may hold unrelated data. */
const annotationFolder = /(annotations?|labels|splits|lists?|meta(data)?|csvs?)$/i;

/** Whether the dataset of a table in this folder is the folder's parent. */
export function isApartFromMedia(folder: string, files: Iterable<string>): boolean {
  if (!annotationFolder.test(path.basename(folder))) return false;
  for (const file of files) if (isSampleFile(anyMedia, file)) return false;
  return true;
}

export class DatasetFiles {
  readonly #list: () => Listed;
  readonly #indexes = new Map<string, MediaIndex>();
  #listed: Listed | undefined;

  constructor(list: () => Listed) {
    this.#list = list;
  }

  /** Returns the files of a folder, or those near a file. Throws SourceNotFound or DataInvalid. */
  static async at(dataPath: DataPath): Promise<DatasetFiles> {
    if (dataPath.isFile) return DatasetFiles.near(dataPath.location);
    const listing = await dataPath.unfiltered.listing();
    const known = byListing.get(listing) ?? new DatasetFiles(() => ({ root: dataPath.location, files: listing.files }));
    byListing.set(listing, known);
    return known;
  }

  /** Returns the files below a table's folder, or below the parent of an annotation folder without media. */
  static near(table: string): DatasetFiles {
    const below = (root: string) => {
      const start = path.join(root, path.sep).length;
      return { root, files: Array.from(filesBelow(root, anyMedia.extensions), (file) => file.slice(start)) };
    };
    return new DatasetFiles(() => {
      const beside = below(path.dirname(table));
      return isApartFromMedia(beside.root, beside.files) ? below(path.dirname(beside.root)) : beside;
    });
  }

  get listed(): Listed {
    this.#listed ??= this.#list();
    return this.#listed;
  }

  /** Whether a value is the name of one of a modality's files, with or without folders and extension. */
  names(value: string, of: MediaFiles): boolean {
    return value !== '' && this.media(of).has(value);
  }

  /** Returns the index of a modality's files. */
  media(of: MediaFiles): MediaIndex {
    const key = [of.readsFrameFolders, ...of.extensions, ...(of.animationExtensions ?? [])].join();
    const index = this.#indexes.get(key) ?? this.#indexOf(of);
    this.#indexes.set(key, index);
    return index;
  }

  /** An animated image counts unless a video has its name, so that previews do not make ids ambiguous. */
  #indexOf(of: MediaFiles): MediaIndex {
    const files = this.#samplesOf(of);
    const videos = new MediaIndex(files, of.extensions);
    const animations = animationCandidates(files, of).filter((file) => !videos.has(path.parse(file).name));
    if (animations.length === 0) return videos;
    const extensions = new Set([...of.extensions, ...(of.animationExtensions ?? [])]);
    return new MediaIndex([...videos.files, ...animations], extensions);
  }

  #samplesOf(of: MediaFiles): Iterable<string> {
    const { files } = this.listed;
    if (!of.readsFrameFolders) return files;
    for (const file of files) if (isSampleFile(of, file)) return files;
    const folders = Array.from(foldersIn(files), ({ folder }) => folder.slice(0, -1));
    return withFrameFolders({ files, folders }, of).files;
  }
}

/** Detecting the task and reading the dataset share one index. */
const byListing = new WeakMap<object, DatasetFiles>();
