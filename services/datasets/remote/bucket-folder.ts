// Reads a folder of classes in a bucket, FOLDER/CLASS/…/FILE, by the same rules as one on a disk. Several classes are
// listed at once, and their samples are kept in the order of the classes.

import path from 'node:path';
import { type Column, TextList } from '@thaw/common/data/columns.ts';
import { etagLook } from '@thaw/common/data/etag-look.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { type ListedObject, listObjects } from '@thaw/fetching/list-objects.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { fileKinds, passedOverWarnings } from '../formats/folders/passed-over.ts';
import { requireNoSets, setsAmong, setWithin, takenAsSets } from '../formats/folders/set-folders.ts';
import { isFileOf, isOfSystem } from '../formats/listed-place.ts';
import { SampleList } from '../sample-list.ts';

export interface RemoteSamples {
  readonly samples: SampleList;
  readonly warnings: readonly string[];
  /** Size of each sample's file; NaN if the server did not say it. */
  readonly bytes: Column<number>;
  /** Digest of each sample's ETag, 32 hexadecimal digits, which tells whether the file has changed. */
  readonly looks: Column<string>;
}

/** Most classes whose files are listed at the same time. */
const classesMax = 8;

/** Lists the samples of a folder of classes, or of one that has such a folder for each set. Throws SourceNotFound or DataInvalid. */
export async function readBucketFolder(root: BucketRoot, field: string, of: SampleFiles): Promise<RemoteSamples> {
  const isSample = (file: string): boolean => isFileOf(of, file);
  const noSamples = (found: string): ThawError => {
    const expected = `expected one folder per class with ${[...of.extensions].join(' ')} files`;
    return new ThawError('DataInvalid', `${field}: ${root.shown}: found ${found}; ${expected}`);
  };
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
    const { loose, ...divided } = inSets({ samples, bytes, looks }, sets, root.shown);
    const within = others.filter((file) => [...sets.values()].some((folder) => file.startsWith(`${folder}/`)));
    const read = divided.samples.length;
    if (read === 0) throw noSamples(`no folder of a class in ${[...sets.values()].join(', ')}`);
    const unread = passedOverWarnings({ root: root.shown, of, read, others: within, beside: [] });
    const unclassed = [...sets.values()].flatMap((folder) => {
      const beside = loose.filter((id) => id.startsWith(`${folder}/`));
      return passedOverWarnings({ root: folder, of, read, others: [], beside });
    });
    return { ...divided, warnings: [takenAsSets(sets, classes), ...unread, ...unclassed] };
  }
  requireNoSets(classes, samples.ids, { root: root.shown, field });
  if (samples.length === 0 || empty.length > 0) {
    throw noSamples(empty.length > 0 ? `no ${of.noun} in ${empty.slice(0, 5).join(', ')}` : 'no folder with files');
  }
  const beside = top.objects.map((object) => object.path).filter((name) => isSample(name) && !isOfSystem(name));
  const warnings = passedOverWarnings({ root: root.shown, of, read: samples.length, others, beside });
  return { samples, warnings, bytes, looks };
}

/** Gives the samples in folders of sets their sets and classes, and leaves out all others. `loose`: those without a class. */
function inSets(all: Omit<RemoteSamples, 'warnings'>, sets: ReadonlyMap<SplitName, string>, root: string) {
  const samples = new SampleList(root);
  const [bytes, looks, loose]: [number[], TextList, string[]] = [[], new TextList(), []];
  const folders = [...sets];
  let place = -1;
  for (const sample of all.samples) {
    place += 1;
    const [set, folder] = folders.find(([, one]) => sample.id.startsWith(`${one}/`)) ?? [];
    if (set === undefined || folder === undefined) continue;
    const [label = '', ...below] = sample.id.slice(folder.length + 1).split('/');
    if (below.length === 0) loose.push(sample.id);
    else {
      samples.push({ ...sample, label, set });
      bytes.push(all.bytes.at(place) as number);
      looks.push(all.looks.at(place) as string);
    }
  }
  return { samples, bytes, looks, loose };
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
