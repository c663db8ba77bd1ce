// Lists class folders in a bucket (FOLDER/CLASS/…/FILE) and passes the listing to class-folder.ts. Classes are listed
// concurrently, and their samples stay in class order.

import path from 'node:path';
import { type Column, TextList } from '@thaw/common/data/columns.ts';
import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { type ListedObject, listObjects } from '@thaw/fetching/list-objects.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { pMapIterable } from 'p-map';
import type { InputLedger } from '../formats/accounting/input-ledger.ts';
import { accountForFiles, withoutIgnoredFiles } from '../formats/accounting/unused-files.ts';
import { type FolderListing, isSystemEntry } from '../formats/data-path.ts';
import { readClassFolders } from '../formats/folders/class-folder.ts';
import { splitInName } from '../formats/shared/split-names.ts';
import type { SampleListing } from '../sample-list.ts';

/** Maximum number of folders listed concurrently. */
const concurrency = 8;

export interface RemoteSamples extends SampleListing {
  /** Size of each sample's file; NaN if the server did not report it. */
  readonly bytes: Column<number>;
  /** Stamp of each sample: a 32-digit hexadecimal digest of its ETag, used to detect changes. */
  readonly stamps: Column<string>;
}

interface BucketOptions {
  /** The job field to name in errors. */
  readonly field: string;
  readonly of: SampleFiles;
  readonly ledger: InputLedger;
  readonly dataRules: EarlierRules | undefined;
  /** The job's `data.split.group`. */
  readonly group?: string | undefined;
}

/** Lists the samples in class folders, which may be nested in split folders. Throws SourceNotFound or DataInvalid. */
export async function readBucketFolder(root: BucketRoot, options: BucketOptions): Promise<RemoteSamples> {
  const { field, ledger } = options;
  const all = await listingOf(root, field);
  const listing = withoutIgnoredFiles(all, ledger);
  const listed = readClassFolders(listing, { ...options, root: root.shown });
  accountForFiles({ root: root.shown, files: listing.files, samples: listed.samples.files }, ledger);
  const [bytes, fileStamps]: [number[], TextList] = [[], new TextList()];
  // Samples come in the order of the files, so one pass finds them all.
  let index = 0;
  for (const id of listed.samples.ids) {
    while (index < all.files.length && all.files.at(index) !== id) index += 1;
    invariant(index < all.files.length, `${id} comes in the order of the listing`);
    bytes.push(all.bytes.at(index) as number);
    fileStamps.push(all.stamps.at(index) as string);
  }
  return { ...listed, bytes, stamps: fileStamps };
}

/** A listing with the size and stamp of each file. */
type BucketListing = FolderListing & Pick<RemoteSamples, 'bytes' | 'stamps'>;

/** Lists the root recursively, without system files. Nested folders are inferred from object keys. */
async function listingOf(root: BucketRoot, field: string): Promise<BucketListing> {
  const top = await allIn(root, '', { field, isFlat: true });
  const names = top.folders.map((folder) => folder.slice(0, -1)).filter((name) => !isSystemEntry(name));
  const [files, fileStamps, bytes]: [TextList, TextList, number[]] = [new TextList(), new TextList(), []];
  const folders = new Set<string>();
  const add = (object: ListedObject): void => {
    const parts = object.path.split('/');
    for (const [depth, part] of parts.entries()) {
      if (isSystemEntry(part)) return;
      if (depth < parts.length - 1) folders.add(parts.slice(0, depth + 1).join('/'));
    }
    files.push(object.path);
    bytes.push(object.bytes);
    fileStamps.push(etagStamp(object.etag));
  };
  for (const object of top.objects) add(object);
  const list = async (name: string) => ({ name, ...(await allIn(root, `${name}/`, { field, isFlat: false })) });
  for await (const { name, objects } of pMapIterable(names, list, { concurrency })) {
    folders.add(name);
    for (const object of objects) add(object);
  }
  return { files, folders: [...folders], bytes, stamps: fileStamps };
}

/** Lists the folders that contain `paths`, and returns their objects by path. Paths are relative to the root. */
export async function siblingObjects(
  root: BucketRoot,
  paths: Column<string>,
  field: string,
): Promise<ReadonlyMap<string, ListedObject>> {
  const folders = new Set<string>();
  for (const one of paths) folders.add(folderOf(one));
  const found = new Map<string, ListedObject>();
  const list = (folder: string) => allIn(root, folder, { field, isFlat: true });
  for await (const { objects } of pMapIterable(folders, list, { concurrency }))
    for (const object of objects) found.set(object.path, object);
  return found;
}

/** Lists the objects directly in a folder or in its split folders. A dataset of tars has few of them. */
export async function objectsInSplits(
  root: BucketRoot,
  field: string,
  dataRules?: EarlierRules,
): Promise<{ readonly objects: ListedObject[]; readonly otherFolders: string[] }> {
  const top = await allIn(root, '', { field, isFlat: true });
  const sets = top.folders.filter((folder) => splitInName(folder, dataRules) !== undefined);
  const all = [top, ...(await Promise.all(sets.map((folder) => allIn(root, folder, { field, isFlat: true }))))];
  const otherFolders = all.flatMap(({ folders }) => folders).filter((folder) => !sets.includes(folder));
  return { objects: all.flatMap(({ objects }) => objects), otherFolders };
}

function folderOf(file: string): string {
  const folder = path.posix.dirname(file);
  return folder === '.' ? '' : `${folder}/`;
}

type Listing = Parameters<typeof listObjects>[2];

async function allIn(root: BucketRoot, folder: string, how: Listing) {
  const [objects, folders]: [ListedObject[], string[]] = [[], []];
  for await (const page of listObjects(root, folder, how)) {
    for (const object of page.objects) objects.push(object);
    folders.push(...page.folders);
  }
  return { objects, folders };
}
