// Matches the rows of a table to media files that are not at the listed paths. All rows together decide how names
// derive from values and which folders count. A row that still fits several files has none.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { looseKey } from '../shared/file-spellings.ts';
import { namesOf, pathKey, uploadedNamesOf } from '../shared/find-file.ts';
import { splitNamed } from '../shared/split-names.ts';
import { secondsFrom } from '../shared/times.ts';
import { spread } from '../shared/typical.ts';
import { folderNameOf, type MediaIndex, type Naming } from './media-index.ts';
import { inChosenFolders } from './rival-folders.ts';

export interface RowsToMatch {
  /** The cells of each row. */
  readonly rows: readonly (readonly string[])[];
  /** Index of the column that names the files. */
  readonly column: number;
  /** Indices of the time columns, whose values the times in a file name must equal. Without any, all cells count. */
  readonly times: readonly number[];
  /** The split that the table is named after. */
  readonly split: SplitName | undefined;
  readonly isIgnored: (file: string) => boolean;
}

export interface Matches {
  /** The relative path of each row's file; undefined if it has none. */
  readonly files: readonly (string | undefined)[];
  readonly naming: Naming;
  /** Whether equal values name different files, which other cells distinguish. */
  readonly repeatsNames: boolean;
  /** Why the first ambiguous row has no file. */
  readonly ambiguity: string | undefined;
}

/** More files with one name are narrowed by lookup, because comparing each with each row would take quadratic time. */
const comparedMax = 16;

export function matchRows(media: MediaIndex, table: RowsToMatch): Matches {
  const { rows, column, isIgnored } = table;
  const { naming, candidates } = bestNaming(media, table);
  let usesCells = false;
  const narrowed = candidates.map((files, i) => {
    if (files.length < 2) return files;
    const fitting = fittingCells(media, files, { cells: rows[i] ?? [], column });
    usesCells ||= fitting.length < files.length;
    return fitting.length > comparedMax ? fitting : preferring(fitting, (file) => !isIgnored(file));
  });
  const crowded = narrowed.findIndex(({ length }) => length > comparedMax);
  const chosen = inChosenFolders(
    narrowed.map((files) => (files.length > comparedMax ? [] : files)),
    table.split,
  );
  const files = chosen.map((found) => (found.length === 1 ? found[0] : undefined));
  const rivalry = settleRivalPaths(files, table);
  const ambiguous = crowded >= 0 ? crowded : chosen.findIndex(({ length }) => length > 1);
  const examples = (crowded >= 0 ? narrowed : chosen)[ambiguous]?.slice(0, 2).join(' and ');
  const ambiguity = examples ? `several files match ${rows[ambiguous]?.[column]}, such as ${examples}` : rivalry;
  const valuesWithFile = () => new Set(rows.flatMap((cells, i) => (files[i] === undefined ? [] : [cells[column]])));
  const repeatsNames = usesCells && valuesWithFile().size < new Set(files.filter(Boolean)).size;
  return { files: files.map((file) => file && media.listedPath(file)), naming, repeatsNames, ambiguity };
}

const probedRows = 1000;

/** Returns the naming under which the most rows have a file, and each row's files. */
function bestNaming(media: MediaIndex, table: RowsToMatch) {
  let best = { naming: 'name' as Naming, candidates: table.rows.map((): readonly string[] => []), count: 0 };
  const probed = spread(table.rows, probedRows).map((cells) => cells[table.column] ?? '');
  for (const naming of media.namingsFor(probed)) {
    const candidates = table.rows.map((cells) => candidatesOf(media, cells, { ...table, naming }));
    const count = candidates.reduce((sum, { length }) => sum + Math.sign(length), 0);
    if (count > best.count) best = { naming, candidates, count };
    if (2 * count > table.rows.length) break;
  }
  return best;
}

export interface Lookup extends Pick<RowsToMatch, 'column' | 'times'> {
  readonly naming: Naming;
}

/** Returns the files that a row's value may name. */
export function candidatesOf(media: MediaIndex, cells: readonly string[], lookup: Lookup): readonly string[] {
  const { column, naming, times } = lookup;
  const value = cells[column] ?? '';
  if (value === '') return [];
  let files = media.named(value, naming);
  if (naming === 'times')
    files = files.length > comparedMax ** 2 ? [] : trimmedClips(media, files, { cells, value, times });
  else if (files.length === 0 && /%|[0-9a-f]{8}-|\?d=/.test(value))
    files =
      namesOf(value)
        .map((name) => media.named(name, naming))
        .find(({ length }) => length > 0) ?? [];
  if (files.length === 0 && naming === 'name')
    files =
      uploadedNamesOf(value)
        .map((name) => media.uploadedAs(name))
        .find(({ length }) => length > 0) ?? [];
  if (files.length > 0 && /[/\\]/.test(value)) files = belowListedFolders(media, files, pathKey(value));
  return files.length > comparedMax ? files : files.filter((file) => media.hasExtensionOf(file, value));
}

interface Clip extends Pick<RowsToMatch, 'times'> {
  readonly cells: readonly string[];
  readonly value: string;
}

/** Returns the files whose names end with the row's times. Without time columns, a video's only clip fits too. */
function trimmedClips(media: MediaIndex, files: readonly string[], { cells, value, times }: Clip): readonly string[] {
  if (files.length === 0) return files;
  const listed = (times.length > 0 ? times.map((index) => cells[index] ?? '') : cells).map(secondsFrom);
  const fitting = files.filter((file) => media.timesIn(file, value).every((time) => listed.includes(time)));
  if (fitting.length > 0 || times.length > 0 || files.length > 1) return fitting;
  const [start = 0, end = 0] = media.timesIn(files[0] as string, value);
  return end > start ? files : [];
}

/** Returns the files whose paths share the most trailing folders with a listed path. */
function belowListedFolders(media: MediaIndex, files: readonly string[], listed: string): readonly string[] {
  const folder = folderNameOf(listed);
  const near = files.length > comparedMax ? media.inFolder(folder, listed) : files;
  const lengths = near.map((file) => sharedFolders(file, listed));
  const most = lengths.reduce((a, b) => Math.max(a, b), 0);
  if (most > 0) return near.filter((_, i) => lengths[i] === most);
  // If cats/ exists, a missing cats/1.jpg is not dogs/1.jpg.
  const isLocal = folder !== '' && !/^(\/|[a-z]+:)/i.test(listed) && media.hasFolder(folder);
  return isLocal ? files.slice(0, comparedMax).filter((file) => `/${file}`.includes(`/${folder}/`)) : files;
}

function sharedFolders(file: string, listed: string): number {
  const [one, other] = [file.split('/'), listed.split('/')];
  let count = 0;
  const isShared = (a?: string, b?: string) => a !== undefined && b !== undefined && looseKey(a) === looseKey(b);
  while (isShared(one.at(-2 - count), other.at(-2 - count))) count += 1;
  return count;
}

/** Narrows files of one name to those in folders that the row names, such as its class, participant or split. */
function fittingCells(
  media: MediaIndex,
  files: readonly string[],
  { cells, column }: { readonly cells: readonly string[]; readonly column: number },
): readonly string[] {
  const keyOf = (name: string): string => splitNamed(name) ?? looseKey(name);
  let fitting = files;
  for (const cell of cells.filter((one, index) => index !== column && one !== '')) {
    const key = keyOf(cell);
    const inFolder = fitting.length > comparedMax ? media.inFolder(cell, cells[column] ?? '') : [];
    if (inFolder.length > 0) fitting = inFolder;
    if (fitting.length > comparedMax) continue;
    fitting = preferring(fitting, (file) => path.posix.dirname(file).split('/').map(keyOf).includes(key));
  }
  return fitting;
}

function preferring(files: readonly string[], test: (file: string) => boolean): readonly string[] {
  const preferred = files.filter(test);
  return preferred.length > 0 ? preferred : files;
}

/**
 * Leaves a file to the listed path that matches it best, if paths with different folders match it. Returns a
 * description of the first tie, in which neither path gets the file.
 */
function settleRivalPaths(files: (string | undefined)[], { rows, column }: RowsToMatch): string | undefined {
  const withFolders = [...files.keys()].filter((i) => files[i] !== undefined && /[/\\]/.test(rows[i]?.[column] ?? ''));
  const claims = groupBy(withFolders, (i) => files[i] as string);
  let tie: string | undefined;
  for (const [file, claimants] of claims) {
    if (claimants.length === 1) continue;
    const listed = claimants.map((i) => pathKey(rows[i]?.[column] ?? ''));
    const ranked = [...new Set(listed)].sort((a, b) => sharedFolders(file, b) - sharedFolders(file, a));
    const [best = '', next] = ranked;
    const isTie = next !== undefined && sharedFolders(file, best) === sharedFolders(file, next);
    if (isTie) tie ??= `${best} and ${next} both match ${file}`;
    for (const [k, i] of claimants.entries()) if (isTie || listed[k] !== best) files[i] = undefined;
  }
  return tie;
}
