// Tells a data set in parts (train/cat, test/cat) from a folder of classes. Taken for classes, the parts would be what
// the model learns to distinguish.

import path from 'node:path';
import type { Column } from '@thaw/common/data/columns.ts';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { setNamed } from './set-words.ts';

interface Place {
  readonly root: string;
  /** The job's field, which error messages name. */
  readonly field: string;
}

/**
 * Throws DataInvalid, with what to write instead, when the folders are sets. `folders`: those that would be classes;
 * `ids`: their samples.
 */
export function requireNoSets(folders: readonly string[], ids: Column<string>, place: Place): void {
  const sets = setsAmong(folders, ids);
  if (!sets) return;
  const { root } = place;
  const sourceOf = (folder: string) =>
    root.startsWith('s3:') ? `${root}/${folder}` : `file:${path.join(root, folder)}`;
  const paths = new Map([...sets].map(([set, folder]) => [set, sourceOf(folder)]));
  const found = `found the folders ${folders.join(', ')}, which are sets and no classes`;
  throw new ThawError('DataInvalid', `${place.field}: ${place.root}: ${found}; expected ${remedy(paths, place)}`);
}

/** The folder of classes for each set; null where the folders are classes themselves. */
export function setsAmong(folders: readonly string[], ids: Column<string>): ReadonlyMap<SplitName, string> | null {
  const sets = new Map<SplitName, string>();
  for (const folder of folders) {
    const set = setWithin(folder);
    if (set && !sets.has(set)) sets.set(set, folder);
  }
  const named = [...sets.values()];
  if (named.length < 2) return null;
  const inner = named.map((folder) => classesWithin(folder, ids));
  const areAlike = inner.every(({ names }) => names.length > 1 && names.some((name) => inner[0]?.names.includes(name)));
  const areWords = folders.every((folder) => setNamed(folder)) || named.every((folder) => setNamed(folder));
  if (!areAlike && !areWords) return null;
  return new Map([...sets.keys()].map((set, i) => [set, inner[i]?.folder ?? '']));
}

/** Says which folders are the sets. `folders`: all that lie in the source. */
export function takenAsSets(sets: ReadonlyMap<SplitName, string>, folders: readonly string[]): string {
  const taken = [...sets.values()];
  const left = folders.filter((folder) => !taken.some((one) => one.split('/')[0] === folder));
  return `the folders ${taken.join(', ')} are taken as sets${left.length > 0 ? `, and ${left.join(', ')} passed over` : ''}`;
}

/**
 * Sets that lie beside the folders of the classes and have the same classes, as test/cat does beside cat and dog. By
 * folder.
 */
export function setsBeside(folders: readonly string[], ids: Column<string>): ReadonlyMap<string, SplitName> {
  const classes = new Set(folders);
  const found = new Map<string, SplitName>();
  for (const folder of folders) {
    const set = otherSetNamed(folder);
    if (set) found.set(folder, set);
  }
  for (const id of found.size === 0 ? [] : ids) {
    const [folder = '', name = '', ...more] = id.split('/');
    if (more.length === 0 || !classes.has(name) || found.has(name)) found.delete(folder);
  }
  return found;
}

/** Warns of classes that are probably sets without labels, because their folders are called so. */
export function setNameWarnings(classes: readonly string[]): string[] {
  return classes.filter(otherSetNamed).map((name) => {
    const what = `the folder ${name} is learnt as a class, and has the name of a set`;
    return `${what}: if its samples are of several classes, move it elsewhere`;
  });
}

/** The set other than for training that a folder is called after, as test or test_images. A train may be a class. */
function otherSetNamed(folder: string): SplitName | undefined {
  const set = setNamed(folder.replace(/[ _-]?(set|data|images?|imgs?|pictures|photos)$/i, ''));
  return set === 'train' ? undefined : set;
}

/** The set that one of the words in a name means, as in seg_train or TestImages. */
export function setWithin(name: string): SplitName | undefined {
  const words = name.replace(/([a-z])([A-Z])/g, '$1 $2').split(/[^A-Za-z]+/);
  return words.map(setNamed).find((set) => set !== undefined);
}

/** The folders in which a set's samples lie. If there is only one that holds further folders, those are taken. */
function classesWithin(
  folder: string,
  ids: Column<string>,
): { readonly folder: string; readonly names: readonly string[] } {
  const below: string[] = [];
  for (const id of ids) if (id.startsWith(`${folder}/`)) below.push(id.slice(folder.length + 1));
  const names = [...new Set(below.flatMap((id) => (id.includes('/') ? [id.slice(0, id.indexOf('/'))] : [])))];
  const [only] = names;
  const isWrapped = names.length === 1 && below.every((id) => id.startsWith(`${only}/`) && id.split('/').length > 2);
  return isWrapped ? classesWithin(`${folder}/${only}`, ids) : { folder, names };
}

function remedy(paths: ReadonlyMap<SplitName, string>, { field }: Place): string {
  const [first, second] = [...paths.values()];
  if (field !== 'spec.data.source') return `the folder of one set, such as ${second}`;
  const folders = splitNames.map((set) => `${set}: "${paths.get(set)}"`).join(', ');
  if (paths.size === splitNames.length) return `spec.data.split: {folders: {${folders}}}`;
  return `one of them as source, which is then divided, such as "${paths.get('train') ?? first}"; \`thaw evaluate\` takes the other`;
}
