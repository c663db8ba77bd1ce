// Resolves the paths in a table of samples. They are relative to the table's folder, unless most files are not
// there: then the rows are matched to the dataset's files by name.

import path from 'node:path';
import { kindOf, resolveListed } from '../../storage/mounts.ts';
import { isSampleFile } from '../data-path.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { FileSpellings } from '../shared/file-spellings.ts';
import { pathKey } from '../shared/find-file.ts';
import { splitInName, splitNamed } from '../shared/split-names.ts';
import { spread } from '../shared/typical.ts';
import { timeColumns } from '../tables/column-names.ts';
import { type CsvRows, cellsOf, type Row } from '../tables/table-rows.ts';
import type { DatasetFiles } from './dataset-files.ts';
import { matchRows } from './match-rows.ts';

export interface ListedFiles {
  /** Returns the absolute path of a row's file as it is actually spelled; null if the file is missing. */
  find(row: Row): string | null;
  /** Where files were looked for, as a phrase to follow "searched". */
  readonly searched: string;
  /** Present if the files are not at their listed paths. */
  readonly match?: {
    /** The folder that was searched. */
    readonly root: string;
    /** Whether the file names end with the times at which the clips were trimmed from longer videos. */
    readonly areTrimmed: boolean;
    /** Returns a file's sample id. Absent if the listed names can serve as ids, because each has only one file. */
    readonly idOf?: (file: string) => string;
  };
}

export interface ListingTable extends Pick<CsvRows, 'header' | 'rows'> {
  readonly file: string;
  /** Index of the column that names the files. */
  readonly column: number;
  readonly dataset: DatasetFiles;
  /**
   * Whether a file is searched even if most others are at their paths, as for annotations that a tool exported. Files
   * that were trimmed from the named video do not match.
   */
  readonly searchesMissing?: boolean;
}

/** Number of evenly spaced rows whose paths are tried as they are written. */
const probedRows = 200;

export function listedFiles(table: ListingTable, { of, ledger }: Pick<ReaderOptions, 'of' | 'ledger'>): ListedFiles {
  const { file, column, searchesMissing } = table;
  const folder = path.dirname(file);
  const spellings = new FileSpellings(of.extensions);
  const animations = of.animationExtensions && new FileSpellings(of.animationExtensions);
  const at = (name: string): string | null => {
    const written = resolveListed(folder, name);
    if (written === null) return null;
    // A folder that cannot be listed may still have the file.
    const found = spellings.find(written) ?? (kindOf(written) ? written : null);
    if (!found || !of.readsFrameFolders || isSampleFile(of, found)) return found;
    return kindOf(found) === 'folder' ? `${found}/` : found;
  };
  const asWritten = (name = '') => at(name) ?? (name.includes('\\') ? at(name.replaceAll('\\', '/')) : null);
  /** An address such as s3://bucket/set/wave/1.mp4 ends with the file's path below the table's folder. */
  const addressed = (name = ''): string | null => {
    if (!/^[a-z][a-z0-9]+:\/\//i.test(name)) return null;
    // In the key of an object, "#", "?" and "%" are ordinary characters.
    return bySuffix(name.split(/\/+/)) ?? bySuffix(pathKey(name.replace(/[?#].*/, '')).split('/'));
  };
  const bySuffix = (parts: readonly string[]): string | null => {
    return (
      parts.slice(2, -1).reduce<string | null>((found, _, i) => found ?? at(parts.slice(i + 2).join('/')), null) ??
      (parts.at(-2) === path.basename(folder) ? at(parts.at(-1) as string) : null)
    );
  };
  /** The last resort, because an image with this name may be the preview of a video in another folder. */
  const animated = (name = ''): string | null => {
    const written = animations && resolveListed(folder, name);
    return written ? animations.find(written) : null;
  };
  const direct = {
    find: ({ values }: Row) => asWritten(values[column]) ?? addressed(values[column]),
    searched: folder,
  };
  const probed = spread([...cellsOf(table.rows, column)], probedRows);
  const present = probed.filter(asWritten).length;
  if (searchesMissing ? [...cellsOf(table.rows, column)].every(asWritten) : 2 * present >= probed.length)
    return { ...direct, find: (row) => direct.find(row) ?? animated(row.values[column]) };
  const rows = [...table.rows];
  const { root } = table.dataset.listed;
  const { files, naming, repeatsNames, ambiguity } = matchRows(table.dataset.media(of), {
    rows: rows.map(({ values }) => values),
    column,
    times: timeColumns(table.header),
    split: splitInName(path.basename(file)) ?? splitNamed(path.basename(folder)),
    isIgnored: (one) => ledger.ignore.patternOf(one) !== undefined,
  });
  // If few rows have a namesake and several paths exist as written, the other files are simply missing.
  const isPartial = 2 * files.filter(Boolean).length <= rows.length;
  if (searchesMissing ? naming === 'times' : isPartial && rows.filter(direct.find).length > 1) return direct;
  const byRow = new Map(rows.map(({ position, line }, i) => [position ?? line, files[i]]));
  const prefix = path.join(root, path.sep);
  const find = (row: Row): string | null => {
    const matched = byRow.get(row.position ?? row.line);
    // Only a path can lead out of the searched folder.
    const mayExist =
      searchesMissing || present > 0 || (matched === undefined && /[/\\]/.test(row.values[column] ?? ''));
    return (mayExist ? direct.find(row) : null) ?? (matched === undefined ? null : prefix + matched);
  };
  const [example] = files.some(Boolean) ? [] : table.dataset.media(of).files;
  const cause = ambiguity ?? (example && `no file name matches them: the files have names such as ${example}`);
  return {
    find,
    searched: `${root} and its subfolders${cause ? `, where ${cause}` : ''}`,
    match: {
      root,
      areTrimmed: naming === 'times',
      ...((naming === 'times' || repeatsNames) && { idOf: (found) => found.slice(prefix.length) }),
    },
  };
}
