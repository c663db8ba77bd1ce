// Distinguishes split folders (train/cat, test/cat) from class folders. Otherwise the model would learn to classify
// "train" versus "test".

import path from 'node:path';
import type { Column } from '@thaw/common/data/columns.ts';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { commonSplitNamed, splitInName, splitNamed, splitsOfFiles } from '../shared/split-names.ts';

interface FolderLocation {
  readonly root: string;
  /** The job field to name in errors. */
  readonly field: string;
}

/** Throws DataInvalid with a remedy if the would-be class `folders` are splits. `ids` are their samples. */
export function rejectSplitFolders(folders: readonly string[], ids: Column<string>, location: FolderLocation): void {
  const sets = findSplitFolders(folders, ids, { commonNamesOnly: true });
  if (!sets) return;
  const { root } = location;
  const sourceOf = (folder: string) => `file:${path.join(root, folder)}`;
  const paths = new Map([...sets].map(([set, folder]) => [set, sourceOf(folder)]));
  const found = `the folders ${folders.join(', ')} are splits, not classes`;
  throw new ThawError(
    'DataInvalid',
    `${location.field}: ${location.root}: ${found}; expected ${remedy(paths, location)}`,
  );
}

/** Returns the folder of each split; null if the folders are classes. `commonNamesOnly` leaves out names such as dev. */
export function findSplitFolders(
  folders: readonly string[],
  ids: Column<string>,
  { commonNamesOnly = false } = {},
): ReadonlyMap<SplitName, string> | null {
  const sets = new Map<SplitName, string>();
  for (const folder of folders) {
    const set = splitInName(folder, commonSplitNamed);
    if (set && !sets.has(set)) sets.set(set, folder);
  }
  // The less common names, such as dev, can be classes. They are splits only next to train and if they contain classes.
  const others = sets.has('train') && !commonNamesOnly ? splitsOfFiles(folders) : null;
  for (const [folder, set] of others ?? []) {
    const isFree = !sets.has(set) && ![...sets.values()].includes(folder);
    if (isFree && classesWithin(folder, ids).names.length > 1) sets.set(set, folder);
  }
  const named = [...sets.values()];
  if (named.length < 2) return null;
  const inner = named.map((folder) => classesWithin(folder, ids));
  const shareClasses = inner.every(
    ({ names }) => names.length > 1 && names.some((name) => inner[0]?.names.includes(name)),
  );
  const areSplitNames = folders.every((folder) => splitNamed(folder)) || named.every((folder) => splitNamed(folder));
  if (!shareClasses && !areSplitNames) return null;
  const found = [...sets].map(([set, name], i) => ({
    set,
    order: folders.indexOf(name),
    folder: inner[i]?.folder ?? '',
  }));
  return new Map(found.sort((a, b) => a.order - b.order).map(({ set, folder }) => [set, folder]));
}

/**
 * Finds split folders that are siblings of the class folders and contain the same classes, such as test/cat next to cat
 * and dog. Returns the splits by folder name.
 */
export function siblingSplits(folders: readonly string[], ids: Column<string>): ReadonlyMap<string, SplitName> {
  const classes = new Set(folders);
  const found = new Map<string, SplitName>();
  for (const folder of folders) {
    const set = heldOutSplitNamed(folder);
    if (set) found.set(folder, set);
  }
  for (const id of found.size === 0 ? [] : ids) {
    const [folder = '', name = '', ...more] = id.split('/');
    if (more.length === 0 || !classes.has(name) || found.has(name)) found.delete(folder);
  }
  return found;
}

/** Warns about class folders, and folders inside them, that are named like a held-out split. */
export function splitNameWarnings(folders: readonly string[]): string[] {
  const named = folders.filter((folder) => heldOutSplitNamed(path.basename(folder)));
  const warnings = named
    .filter((name) => !name.includes('/'))
    .map((name) => {
      const what = `the folder ${name} is treated as a class, but is named like a split`;
      return `${what}; if it contains several classes, move it out of the dataset`;
    });
  const inner = named.find((name) => name.includes('/'));
  if (inner === undefined) return warnings;
  const what = `the folder ${inner} is named like a split, but is mixed with the other samples of its class`;
  return [...warnings, `${what}; to use it as a split, arrange the folders as SPLIT/CLASS`];
}

/** Returns the held-out split that a folder is named after, as in test or test_images. "train" can be a real class. */
function heldOutSplitNamed(folder: string): SplitName | undefined {
  const set = splitNamed(folder.replace(/[ _-]?(set|data|images?|imgs?|pictures|photos)$/i, ''));
  return set === 'train' ? undefined : set;
}

/** Returns the class folders of a split, descending through a single wrapper folder. */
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

function remedy(paths: ReadonlyMap<SplitName, string>, { field }: FolderLocation): string {
  const [first, second] = [...paths.values()];
  if (field !== 'spec.data.source') return `the folder of one split, such as ${second}`;
  const folders = splitNames.map((set) => `${set}: "${paths.get(set)}"`).join(', ');
  if (paths.size === splitNames.length) return `spec.data.split: {folders: {${folders}}}`;
  return `one of them as the source to split, such as "${paths.get('train') ?? first}"; pass the other to \`thaw evaluate\``;
}
