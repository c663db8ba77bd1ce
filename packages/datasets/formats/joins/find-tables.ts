// Selects the tables that describe a folder's dataset: by their names, and for images and videos also by the files that
// their rows name.

import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { nullIfInvalid } from '../accounting/invalid-rows.ts';
import { isMetadataFile } from '../accounting/metadata.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import { recordFileNames } from '../records/read-records.ts';
import { type SplitFile, splitFilesAt } from '../records/split-files.ts';
import type { SampleReadOptions } from '../sample-format.ts';
import { splitNamed } from '../shared/split-names.ts';
import { type ChosenSplit, firstAlternative } from './alternative-splits.ts';
import { type AnnotationTable, annotationTables, chooseTables } from './annotation-tables.ts';
import { DatasetFiles } from './dataset-files.ts';
import { hasClassFolders, labelSource } from './folder-classes.ts';

export interface FoundTables extends ChosenSplit<SplitFile> {
  /** All tables that name the folder's media files, whether chosen or not. */
  readonly joined: readonly AnnotationTable[];
  /** A table that lost against the class folders, although one of its columns may hold the labels. */
  readonly rival?: AnnotationTable;
}

/** Chooses no table if the folder's sample files are a dataset by themselves. Throws SourceNotFound or DataInvalid. */
export async function findTables(dataPath: DataPath, options: SampleReadOptions): Promise<FoundTables> {
  const { of, labels, columns = {}, mayLackNamed } = options;
  const { files } = await dataPath.listing();
  const rules = labelRules(labels);
  const none = { chosen: [], others: [], joined: [] };
  if (rules.isUnlabeled) for (const file of files) if (isSampleFile(of, file) && !isMetadataFile(file)) return none;
  const hasClasses = !rules.isUnlabeled && rules.stored !== 'classSet' && hasClassFolders(files, of);
  const joined = of.canBeInline ? [] : await annotationTables(dataPath, options);
  if (joined.length === 0) return hasClasses ? none : { ...none, chosen: await namedTables(dataPath) };
  const usual = (await namedTables(dataPath).catch(nullIfInvalid)) ?? [];
  const tables = firstAlternative(chooseTables(joined, usual, columns.label));
  const main = mainTable(tables.chosen);
  const table = joined.find(({ name }) => name === main?.name);
  const namesColumns = Object.keys(columns).length > 0;
  const isRequested = mayLackNamed ? table?.table.header.includes(columns.label ?? '') : namesColumns;
  if (!hasClasses || isRequested) return { ...tables, joined };
  const media = (await DatasetFiles.at(dataPath)).media(of);
  const source = table && labelSource(table, { media, hasSplits: main?.set !== undefined });
  if (source === 'table' || (table && isBesideClasses(table, media.files))) return { ...tables, joined };
  return { ...none, joined, ...(table && source === 'open' && { rival: table }) };
}

/** Whether a table is in a folder without media, such as annotations/, that would count as an empty class. */
function isBesideClasses({ name }: SplitFile, media: readonly string[]): boolean {
  const topOf = (file: string): string => file.slice(0, Math.max(0, file.indexOf('/')));
  const folders = new Set(media.map(topOf));
  const areSplits = folders.size > 1 && [...folders].every((folder) => splitNamed(folder));
  return topOf(name) !== '' && !folders.has(topOf(name)) && !areSplits;
}

/** Returns the file that represents a dataset of several files. */
export function mainTable(files: readonly SplitFile[]): SplitFile | undefined {
  return files.find(({ set }) => set === 'train') ?? files[0];
}

async function namedTables(dataPath: DataPath): Promise<SplitFile[]> {
  const tables = await splitFilesAt(dataPath, recordFileNames);
  // A .txt file is a table only if it is named after a split, such as train.txt.
  return tables.length > 0 ? tables : (await splitFilesAt(dataPath, [/^[^/]*\.txt$/i])).filter(({ set }) => set);
}
