// Decides between the folders of media files and a table that names the same files. Folders can be classes, but also
// participants, recordings or camera types.

import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { SampleList } from '../../sample-list.ts';
import { isSampleFile } from '../data-path.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { splitInName, splitNamed, wordsOf } from '../shared/split-names.ts';
import { areExceptions } from '../shared/typical.ts';
import { isUnlabeledName } from '../shared/unlabeled-names.ts';
import { columnKey, commonColumnNames, groupColumnNames, isTimeColumn } from '../tables/column-names.ts';
import { positionalName } from '../tables/missing-header.ts';
import { type CsvRows, cellsOf, type Row } from '../tables/table-rows.ts';
import { type AnnotationTable, filesOfRows } from './annotation-tables.ts';
import { evidentLabel } from './evident-columns.ts';
import { type ListingTable, listedFiles } from './listed-files.ts';
import { folderNameOf, type MediaIndex } from './media-index.ts';

/** Whether sample files are in at least two folders that are not named after splits. */
export function hasClassFolders(files: Iterable<string>, of: SampleFiles): boolean {
  const classes = new Set<string>();
  let last = '';
  for (const file of files) {
    const folder = file.slice(0, file.lastIndexOf('/', file.length - 2) + 1);
    if (folder === last || !isSampleFile(of, file)) continue;
    last = folder;
    const name = classFolderOf(file);
    if (name && !isUnlabeledName(name) && classes.add(name).size > 1) return true;
  }
  return false;
}

function classFolderOf(file: string): string | undefined {
  return file
    .replace(/\/$/, '')
    .split('/')
    .slice(0, -1)
    .find((part) => !isSplitFolder(part));
}

/** Whether a folder is named like train or test_images, unlike the class freight_train. */
function isSplitFolder(name: string): boolean {
  const others = wordsOf(name).filter((word) => !splitNamed(word));
  return (
    splitInName(name) !== undefined &&
    others.every((word) => /^(set|data|jpe?g|png|(image|img|photo|video|clip|file)s?)$/.test(word))
  );
}

/** Labels a plain list of paths with the folders of its files. Returns it unchanged unless these can be classes. */
export function withFolderLabels(table: ListingTable & CsvRows, options: ReaderOptions): CsvRows {
  const files = listedFiles(table, options);
  const folderOf = (row: Row): string => folderNameOf(files.find(row) ?? row.values[0] ?? '');
  const rows = Array.from(table.rows, (row) => ({ ...row, values: [...row.values, folderOf(row)] }));
  const folders = new Set(cellsOf(rows, 1));
  if (folders.size < 2 || [...folders].every(isSplitFolder)) return table;
  options.ledger.describe({ labels: 'the folder names' });
  return { ...table, header: ['path', 'label'], rows };
}

/** Returns the folder that each label stands for; null unless labels and folders determine each other. */
export function foldersByLabel(samples: SampleList): ReadonlyMap<string, string> | null {
  const listed = [...samples];
  return counterparts(
    listed.map(({ label }) => label),
    listed.map(({ file }) => folderNameOf(file)),
  );
}

export interface Rivals {
  readonly media: MediaIndex;
  /** Whether the table is one of several that are named after splits. */
  readonly hasSplits: boolean;
}

/**
 * Returns the source of the labels. `open` means that the table has other columns, but nothing shows that one of them
 * is the label.
 */
export function labelSource(found: AnnotationTable, { media, hasSplits }: Rivals): LabelSource {
  const { table, files } = found;
  const { header } = table;
  const hasTimes = header.some(isTimeColumn);
  const rows = Array.from(table.rows, ({ values }) => values);
  const matched = filesOfRows(found, media);
  const distinct = new Set(matched.filter((file) => file !== undefined));
  const areInSplits = [...distinct].some((file) => isSplitFolder(file.slice(0, file.indexOf('/'))));
  if (hasSplits && !areInSplits) return 'table';
  // A table of a few files, such as a list of corrections, does not replace the folders.
  if (!hasSplits && 2 * distinct.size <= media.files.length && matched.every(Boolean)) return 'folders';
  const folders = matched.map((file) => file && classFolderOf(file));
  const others = [...header.keys()].filter((index) => index !== files.column);
  const restating = others.filter((index) =>
    counterparts(
      folders,
      rows.map((cells) => cells[index]),
    ),
  );
  const names = commonColumnNames('label').slice(0, 3).flat();
  const evident = evidentLabel(table, { path: header[files.column] });
  const labels = others.filter(
    (index) => names.includes(columnKey(header[index] as string)) || header[index] === evident,
  );
  const isGroup = (index: number): boolean => groupColumnNames.has(columnKey(header[index] as string));
  if (labels.some((index) => restating.includes(index))) return hasSplits && hasLooseFiles(media) ? 'table' : 'folders';
  if (labels.length > 0 && (header[0] !== positionalName(0) || hasSplits)) return 'table';
  if (others.length === 0 || restating.some((index) => !isGroup(index))) return 'folders';
  const areSegments = hasTimes && matched.filter(Boolean).length > distinct.size;
  return areSegments || restating.length > 0 ? 'table' : 'open';
}

export type LabelSource = 'folders' | 'table' | 'open';

/** Whether a split folder contains files without a class folder, which only a table can label. */
function hasLooseFiles({ files }: MediaIndex): boolean {
  return files.some((file) => file.includes('/') && classFolderOf(file) === undefined);
}

/**
 * Returns the value that goes with each key, if keys and values determine each other apart from a few rows; otherwise
 * null. Rows without a key do not count.
 */
function counterparts(
  keys: readonly (string | undefined)[],
  values: readonly (string | undefined)[],
): ReadonlyMap<string, string> | null {
  const pairs = new Map<string, Map<string, number>>();
  for (const [i, key] of keys.entries()) {
    if (key === undefined) continue;
    const [counts, value] = [pairs.get(key) ?? new Map<string, number>(), values[i] ?? ''];
    pairs.set(key, counts.set(value, (counts.get(value) ?? 0) + 1));
  }
  const found = new Map<string, string>();
  let odd = 0;
  for (const [key, counts] of pairs) {
    const [[value = ''] = [], ...others] = [...counts].sort((a, b) => b[1] - a[1]);
    found.set(key, value);
    odd += others.reduce((sum, [, count]) => sum + count, 0);
  }
  const isOneToOne = found.size > 1 && new Set(found.values()).size === found.size;
  return isOneToOne && areExceptions(odd, keys.filter((key) => key !== undefined).length) ? found : null;
}
