// The storage of a folder in a bucket. Its objects are listed once, so that lookups need no request. Folders are inferred
// from the objects' keys. As with `aws s3 sync`, the keys a//b and a/./b are the file a/b.

import path from 'node:path';
import { TextList } from '@thaw/common/data/columns.ts';
import { bareEtag, etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import type { RemoteSample } from '@thaw/common/data/remote-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import type { ListedObject } from '@thaw/fetching/list-objects.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { isOutputTrace } from '@thaw/results/output-marks.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { pMapIterable } from 'p-map';
import { parentOf } from '../formats/shared/path-parts.ts';
import { framesOf } from '../remote/frame-objects.ts';
import { withHeaderCopy } from '../remote/local-copy.ts';
import { faultCheckAmong, type IsObjectFault } from '../remote/object-faults.ts';
import { filesOf } from '../remote/remote-files.ts';
import { mountedPath } from './mounts.ts';
import { type ObjectFacts, ObjectFolder } from './object-tree.ts';
import { isSystemEntry, type RangeReader, type Storage, type WalkedFolder } from './storage.ts';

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
/** An MD5 digest, or that of a multipart upload. Gateways to file systems send zeros, or a time and a size. */
const digestEtag = /^(?!0{32})[0-9a-f]{32}(-\d+)?$/i;

export class BucketFolder implements Storage {
  readonly isRemote = true;
  /** The path at which the folder is mounted. */
  readonly location: string;
  readonly root: BucketRoot;
  /** Maps each object of an archive's storage class, and its folder with a trailing slash, to the object's location. */
  readonly inArchive = new Map<string, string>();
  /** The keys that differ from the paths of their files or folders, by path, and the reverse. */
  readonly #keys = new Map<string, string>();
  readonly #paths = new Map<string, string>();
  #isVideoFault: Promise<IsObjectFault> | undefined;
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
      if (key !== null) wanted.add(parentOf(key));
    }
    const list = (folder: string) => this.#list(this.#tree, folder, { isFlat: true }).then(() => folder);
    const unlisted = [...wanted].filter((folder) => !listed.has(folder));
    for await (const folder of pMapIterable(unlisted, list, { concurrency: concurrentFolders })) listed.add(folder);
  }

  async #list(tree: ObjectFolder, folder: string, how: { isFlat: boolean; objectsMax?: number }): Promise<boolean> {
    const { field, onListed } = this.#options;
    const add = (object: ListedObject): void => {
      tree.add(object);
      if (!object.isInArchive) return;
      const location = `${this.location}/${object.path}`;
      this.inArchive.set(location, location);
      if (/\.(jpe?g|png)$/i.test(location)) this.inArchive.set(parentOf(location), location);
    };
    const irregular: ListedObject[] = [];
    const isWhole = await listFolder(this.root, folder, { ...how, field }, ({ objects, folders }) => {
      for (const object of objects) {
        if (normalized(object.path) === object.path) add(object);
        else irregular.push(object);
      }
      for (const one of folders.map(normalized)) if (one !== '') tree.make(one.slice(0, -1));
      onListed?.(objects.length);
    });
    if (isWhole) for (const object of this.#renamed(tree, irregular)) add(object);
    return isWhole;
  }

  /** Gives objects their normalized paths. If a path is taken, the file's name gets a leading underscore. */
  #renamed(tree: ObjectFolder, objects: readonly ListedObject[]): ListedObject[] {
    return objects
      .toSorted((a, b) => compareNames(a.path, b.path))
      .map((object) => {
        let file = normalized(object.path);
        while (this.#keys.has(file) || tree.fileAt(file)) file = `${parentOf(file)}_${path.basename(file)}`;
        this.#keys.set(file, object.path).set(parentOf(file), parentOf(object.path));
        this.#paths.set(object.path, file).set(parentOf(object.path), parentOf(file));
        return { ...object, path: file };
      });
  }

  /** The path below the root. */
  keyOf(location: string): string {
    const key = location.slice(this.location.length + 1);
    return (this.#paths.get(key) ?? key).replace(/\/$/, '');
  }

  /** The path below the root under which the server has a file or a folder of frames. */
  objectPath(location: string): string {
    const file = location.slice(this.location.length + 1);
    return this.#keys.get(file) ?? file;
  }

  /** Whether samples with this one's stamp and size have its content. */
  hasDigestStamp(location: string): boolean {
    const names = isFrameFolder(location) ? (this.entriesOf(location) ?? []).map(({ name }) => name) : [''];
    return names.every((name) => digestEtag.test(bareEtag(this.#tree.fileAt(this.keyOf(location + name))?.etag ?? '')));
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

  async walk(location: string): Promise<WalkedFolder> {
    const [files, folders, traced]: [TextList, string[], Set<string>] = [new TextList(), [], new Set()];
    const visit = (above: string): void => {
      for (const { name, isFolder } of this.entriesOf(`${location}/${above}`) ?? []) {
        const isRun = isFolder && this.kindOf(resultFiles(`${location}/${above}${name}`).jobMark) !== null;
        if (isRun || isOutputTrace(name)) traced.add(above.slice(0, -1));
        if (isRun || isSystemEntry(name)) continue;
        (isFolder ? folders : files).push(above + name);
        if (isFolder) visit(`${above}${name}/`);
      }
    };
    visit('');
    return { files, folders, traced: [...traced] };
  }

  async stat(file: string) {
    const { bytes, etag } = this.#objectAt(file);
    return { bytes, stamp: [this.root.fileAt(this.objectPath(file)).shown, bytes, etag].join(' ') };
  }

  async read(file: string): Promise<Buffer> {
    const { bytes } = this.#objectAt(file);
    const known = this.#contents.get(file);
    if (known) return known;
    const { field, fetching } = this.#options;
    const remote = this.root.fileAt(this.objectPath(file));
    fetching?.(remote.shown);
    const content = readRemote(remote, field, { bytesMax: fileBytesMax, fetching }).then((read) => read.bytes);
    this.#cachedBytes += bytes;
    if (this.#cachedBytes <= cachedBytesMax) this.#contents.set(file, content);
    return content;
  }

  async withRanges<T>(file: string, work: (read: RangeReader) => Promise<T>): Promise<T> {
    const object = this.#objectAt(file);
    const remote = this.root.fileAt(this.objectPath(file));
    return work(async (offset, length) => {
      const bytes = Math.min(length, object.bytes - offset);
      if (bytes <= 0) return Buffer.alloc(0);
      const read = await readRemote(remote, this.#options.field, { bytesMax: bytes, part: { offset, bytes } });
      if (read.etags.map(bareEtag).includes(bareEtag(object.etag))) return read.bytes;
      throw new ThawError('DataInvalid', `${remote.shown} changed while it was being read`);
    });
  }

  async withVideoHeader<T>(video: string, work: (file: string) => Promise<T>): Promise<T> {
    if (!this.sampleAt(video)) throw missing(video);
    try {
      return await withHeaderCopy(filesOf(this.root, true), this.#remoteSample(video), work);
    } catch (thrown) {
      this.#isVideoFault ??= this.#videoFaultCheck();
      throw (await (await this.#isVideoFault)(thrown)) ? missing(video) : thrown;
    }
  }

  async #videoFaultCheck(): Promise<IsObjectFault> {
    const files = [...(await this.walk(this.location)).files];
    const videos = files.filter((file) => clipModality.extensions.has(path.extname(file).toLowerCase()));
    const others = videos.length > 0 ? videos : files;
    const sampleAt = (index: number) => this.#remoteSample(`${this.location}/${others[index]}`);
    return faultCheckAmong(filesOf(this.root, true), others.length, sampleAt);
  }

  #remoteSample(location: string): RemoteSample {
    return { ...this.sampleAt(location), path: this.objectPath(location) };
  }

  #objectAt(file: string): ObjectFacts {
    const object = this.#tree.fileAt(this.keyOf(file));
    if (!object) throw missing(file);
    return object;
  }
}

/** Removes empty and "." folders from a key. */
function normalized(key: string): string {
  return key.replace(/(^|\/)(\.?\/)+/g, '$1');
}

function missing(file: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`ENOENT: no such object, ${file}`), { code: 'ENOENT' });
}
