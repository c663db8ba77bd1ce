// Reads a folder of classes in a bucket, FOLDER/CLASS/…/FILE, by the same rules as one on a disk. Several classes are
// listed at once, and their samples are kept in the order of the classes.

import path from 'node:path';
import { type Column, TextList } from '@thaw/common/data/columns.ts';
import { etagLook } from '@thaw/common/data/etag-look.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { type ListedObject, listObjects } from '@thaw/fetching/list-objects.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { fileKinds, noClasses, passedOverWarnings } from '../formats/folders/passed-over.ts';
import { requireNoSets, setsAmong, setWithin, takenAsSets } from '../formats/folders/set-folders.ts';
import { isFileOf, isOfSystem } from '../formats/listed-place.ts';
import { SampleList } from '../sample-list.ts';
import { inSets } from './bucket-sets.ts';
import type { RemoteSamples } from './remote-listing.ts';

/** Most classes whose files are listed at the same time. */
const classesMax = 8;

/** Lists the samples of a folder of classes, or of one that has such a folder for each set. Throws SourceNotFound or DataInvalid. */
export async function readBucketFolder(root: BucketRoot, field: string, of: SampleFiles): Promise<RemoteSamples> {
  const isSample = (file: string): boolean => isFileOf(of, file);
  const top = await allIn(root, '', { field, isFlat: true });
  const classes = top.folders.map((folder) => folder.slice(0, -1)).filter((name) => !isOfSystem(name));
  const samples = new SampleList(root.shown);
  const [bytes, looks]: [number[], TextList] = [[], new TextList()];
  const [others, empty]: [string[], string[]] = [[], []];
  const listings = aheadOf(classes, classesMax, (name) => allIn(root, `${name}/`, { field, isFlat: false }));
  for await (const [label, { objects }] of listings) {
    const shown = objects.filter((object) => !object.path.split('/').some(isOfSystem));
    const left = shown.filter((object) => !isSample(object.path)).map((object) => object.path);
    if (left.length === shown.length) empty.push(left.length === 0 ? `"${label}"` : `"${label}" (${fileKinds(left)})`);
    for (const object of shown) {
      if (!isSample(object.path)) continue;
      samples.push({ id: object.path, file: `${root.shown}/${object.path}`, label });
      bytes.push(object.bytes);
      looks.push(etagLook(object.etag));
    }
    for (const file of left) others.push(file);
  }
  const sets = setsAmong(classes, samples.ids);
  if (sets?.has('train')) {
    const divided = inSets({ samples, bytes, looks }, { root: root.shown, field, of, sets, others });
    return { ...divided, warnings: [takenAsSets(sets, classes), ...divided.warnings] };
  }
  requireNoSets(classes, samples.ids, { root: root.shown, field });
  if (samples.length === 0 || empty.length > 0) {
    const found = empty.length > 0 ? `no ${of.noun} in ${empty.slice(0, 5).join(', ')}` : 'no folder with files';
    throw noClasses(found, { root: root.shown, field, of });
  }
  const beside = top.objects.map((object) => object.path).filter((name) => isSample(name) && !isOfSystem(name));
  const warnings = passedOverWarnings({ root: root.shown, of, read: samples.length, others, beside });
  return { samples, warnings, bytes, looks };
}

/** Objects in the folders of some files, which are given by their paths below the root, each by its path. */
export async function objectsBeside(
  root: BucketRoot,
  paths: Column<string>,
  field: string,
): Promise<ReadonlyMap<string, ListedObject>> {
  const folders = new Set<string>();
  for (const one of paths) folders.add(folderOf(one));
  const found = new Map<string, ListedObject>();
  const listings = aheadOf([...folders], classesMax, (folder) => allIn(root, folder, { field, isFlat: true }));
  for await (const [, { objects }] of listings) for (const object of objects) found.set(object.path, object);
  return found;
}

/** The objects that lie in a folder itself, or in one of its folders for sets: there are few, where these are tars. */
export async function objectsOfSets(root: BucketRoot, field: string): Promise<ListedObject[]> {
  const top = await allIn(root, '', { field, isFlat: true });
  const sets = top.folders.filter((folder) => setWithin(folder) !== undefined);
  const inner = await Promise.all(sets.map((folder) => allIn(root, folder, { field, isFlat: true })));
  return [top, ...inner].flatMap(({ objects }) => objects);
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

/** Gives the result of `work` for each key, in the order of the keys, and has begun the next few meanwhile. */
async function* aheadOf<Result>(
  keys: readonly string[],
  ahead: number,
  work: (key: string) => Promise<Result>,
): AsyncGenerator<readonly [string, Result]> {
  const under = new Map<string, Promise<Result>>();
  for (const [i, key] of keys.entries()) {
    for (const next of keys.slice(i, i + ahead)) {
      if (under.has(next)) continue;
      const started = work(next);
      // An error is thrown where the result is awaited.
      started.catch(() => undefined);
      under.set(next, started);
    }
    yield [key, await (under.get(key) as Promise<Result>)];
    under.delete(key);
  }
}
