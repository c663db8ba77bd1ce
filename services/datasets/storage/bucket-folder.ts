// The storage of a folder in a bucket. Its objects are listed once, so that lookups need no request. Folders are inferred
// from the objects' keys.

import { TextList } from '@thaw/common/data/columns.ts';
import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { pMapIterable } from 'p-map';
import { framesOf } from '../remote/frame-objects.ts';
import { withHeaderCopy } from '../remote/local-copy.ts';
import { filesOf } from '../remote/remote-files.ts';
import { mountedPath } from './mounts.ts';
import { type ObjectFacts, ObjectFolder } from './object-tree.ts';
import { type FolderListing, isSystemEntry, type RangeReader, type Storage } from './storage.ts';

export interface BucketOptions extends WithDownloadListener {
  /** The job field to name in errors. */
  readonly field: string;
  /** Called with the number of newly listed objects. */
  readonly onListed?: ((files: number) => void) | undefined;
}

const fileBytesMax = 2 ** 30;
/** Readers open a table several times, so whole files are cached up to this total. */
const cachedBytesMax = 2 ** 28;
const concurrentFolders = 16;

export class BucketFolder implements Storage {
  readonly isRemote = true;
  /** The path at which the folder is mounted. */
  readonly location: string;
  readonly root: BucketRoot;
  readonly #options: BucketOptions;
  #tree = new ObjectFolder();
  /** The folders that are listed without their subfolders; null once the whole tree is listed. */
  #listed: Set<string> | null = new Set();
  readonly #contents = new Map<string, Promise<Buffer>>();
  #cachedBytes = 0;

  constructor(root: BucketRoot, options: BucketOptions) {
    this.root = root;
    this.location = mountedPath(root.shown);
    this.#options = options;
  }

  /** Lists all objects, unless there are more than `objectsMax`: then only include() lists any. Throws SourceNotFound. */
  async listAll(objectsMax = Number.POSITIVE_INFINITY): Promise<void> {
    this.#options.fetching?.(`the listing of ${this.root.shown}`);
    const tree = new ObjectFolder();
    if (await this.#list(tree, '', { isFlat: false, objectsMax })) [this.#tree, this.#listed] = [tree, null];
  }

  async include(files: () => Iterable<string>): Promise<void> {
    const listed = this.#listed;
    if (!listed) return;
    const wanted = new Set<string>();
    for (const file of files()) {
      const key = file.startsWith(`${this.location}/`) ? file.slice(this.location.length + 1) : null;
      if (key !== null) wanted.add(key.slice(0, key.lastIndexOf('/') + 1));
    }
    const list = (folder: string) => this.#list(this.#tree, folder, { isFlat: true }).then(() => folder);
    const unlisted = [...wanted].filter((folder) => !listed.has(folder));
    for await (const folder of pMapIterable(unlisted, list, { concurrency: concurrentFolders })) listed.add(folder);
  }

  #list(tree: ObjectFolder, folder: string, how: { isFlat: boolean; objectsMax?: number }): Promise<boolean> {
    const { field, onListed } = this.#options;
    return listFolder(this.root, folder, { ...how, field }, ({ objects, folders }) => {
      for (const object of objects) tree.add(object);
      for (const one of folders) tree.make(one.slice(0, -1));
      onListed?.(objects.length);
    });
  }

  /** The path below the root. */
  keyOf(location: string): string {
    return location.slice(this.location.length + 1).replace(/\/$/, '');
  }

  /** The size and stamp of a sample's object or folder of frames; undefined if it does not exist. */
  sampleAt(location: string): { readonly bytes: number; readonly stamp: string } | undefined {
    const key = this.keyOf(location);
    if (!isFrameFolder(location)) {
      const object = this.#tree.fileAt(key);
      return object && { bytes: object.bytes, stamp: etagStamp(object.etag) };
    }
    const folder = this.#tree.folderAt(key);
    const files = folder?.entries().filter(({ isFolder }) => !isFolder) ?? [];
    return framesOf(files.map(({ name }) => ({ path: name, ...(folder?.fileAt(name) as ObjectFacts) })));
  }

  kindOf(location: string): 'file' | 'folder' | null {
    const key = this.keyOf(location);
    return this.#tree.folderAt(key) ? 'folder' : this.#tree.fileAt(key) ? 'file' : null;
  }

  entriesOf(folder: string) {
    return this.#tree.folderAt(this.keyOf(folder))?.entries() ?? null;
  }

  realPath(location: string): string {
    return location;
  }

  async walk(location: string): Promise<FolderListing> {
    const [files, folders]: [TextList, string[]] = [new TextList(), []];
    const visit = (above: string): void => {
      for (const { name, isFolder } of this.entriesOf(`${location}/${above}`) ?? []) {
        if (isSystemEntry(name)) continue;
        (isFolder ? folders : files).push(above + name);
        if (isFolder) visit(`${above}${name}/`);
      }
    };
    visit('');
    return { files, folders };
  }

  async stat(file: string) {
    const { bytes, etag } = this.#objectAt(file);
    return { bytes, stamp: [this.root.fileAt(this.keyOf(file)).shown, bytes, etag].join(' ') };
  }

  async read(file: string): Promise<Buffer> {
    const { bytes } = this.#objectAt(file);
    const known = this.#contents.get(file);
    if (known) return known;
    const { field, fetching } = this.#options;
    const remote = this.root.fileAt(this.keyOf(file));
    fetching?.(remote.shown);
    const content = readRemote(remote, field, { bytesMax: fileBytesMax, fetching }).then((read) => read.bytes);
    this.#cachedBytes += bytes;
    if (this.#cachedBytes <= cachedBytesMax) this.#contents.set(file, content);
    return content;
  }

  async withRanges<T>(file: string, work: (read: RangeReader) => Promise<T>): Promise<T> {
    const object = this.#objectAt(file);
    const remote = this.root.fileAt(this.keyOf(file));
    return work(async (offset, length) => {
      const bytes = Math.min(length, object.bytes - offset);
      if (bytes <= 0) return Buffer.alloc(0);
      const read = await readRemote(remote, this.#options.field, { bytesMax: bytes, part: { offset, bytes } });
      if ((read.etag ?? '') === object.etag) return read.bytes;
      throw new ThawError('DataInvalid', `${remote.shown} changed while it was being read`);
    });
  }

  async withVideoHeader<T>(video: string, work: (file: string) => Promise<T>): Promise<T> {
    const sample = this.sampleAt(video);
    if (!sample) throw missing(video);
    return withHeaderCopy(filesOf(this.root, true), { ...sample, path: video.slice(this.location.length + 1) }, work);
  }

  #objectAt(file: string): ObjectFacts {
    const object = this.#tree.fileAt(this.keyOf(file));
    if (!object) throw missing(file);
    return object;
  }
}

function missing(file: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`ENOENT: no such object, ${file}`), { code: 'ENOENT' });
}
