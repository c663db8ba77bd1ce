// The dataset formats of tables: a single file, or a folder with one or more tables for each split, as the Hugging Face
// hub and Kaggle store datasets.

import path from 'node:path';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import type { SampleListing } from '../../sample-list.ts';
import { nullIfInvalid } from '../accounting/invalid-rows.ts';
import { isMetadataFile } from '../accounting/metadata.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import { textClassTasks } from '../label-studio/write-tasks.ts';
import type { ListingPart } from '../merge-listings.ts';
import { mergeListings } from '../merge-listings.ts';
import { recordFileNames } from '../records/read-records.ts';
import type { SplitFile } from '../records/split-files.ts';
import { accountForOwnSplit, joinedFileWarnings, splitFilesAt, useSplitFiles } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat, SampleReadOptions } from '../sample-format.ts';
import { splitInName, splitNamed, wordsOf } from '../shared/split-names.ts';
import { openTable, readSampleTable } from './sample-table.ts';
import { csvWriter, doccanoClassWriter } from './write-table.ts';

export const sampleTable: SampleFormat = {
  title: 'a CSV/JSONL/Parquet file of samples',
  writers: [csvWriter, doccanoClassWriter, textClassTasks],
  async find({ location, field, isFile }, options) {
    if (!isFile) return null;
    const read = () => readSampleTable(location, field, options);
    return { read, files: async () => new Set([location, ...(await read()).samples.files]) };
  },
};

export const tableFolder: SampleFormat = {
  title: 'a folder with one such file per split',
  async find(dataPath, options) {
    if (dataPath.isFile || isReadBy(4, options.dataRules)) return null;
    const tables = await tablesIn(dataPath, options);
    const [first] = tables;
    if (!first) return null;
    // A folder may contain unrelated JSON files.
    if (!first.set && first.name.endsWith('.json') && !(await tryTable(first.file, dataPath.field, options)))
      return null;
    const read = () => readTables(tables, dataPath, options);
    const files = async () => new Set([...tables.map(({ file }) => file), ...(await read()).samples.files]);
    return { read, files, hasColumns: true };
  },
};

/** Returns the tables of a folder; none if its sample files are a dataset by themselves. Throws DataInvalid. */
export async function tablesIn(dataPath: DataPath, { of, labels }: SampleReadOptions): Promise<SplitFile[]> {
  const { files } = await dataPath.listing();
  if (labelRules(labels).isUnlabeled) {
    for (const file of files) if (isSampleFile(of, file) && !isMetadataFile(file)) return [];
  } else if (labelRules(labels).stored !== 'classSet' && hasClassFolders(files, of)) return [];
  const tables = await splitFilesAt(dataPath, recordFileNames);
  // A .txt file is a table only if it is named after a split, such as train.txt.
  return tables.length > 0 ? tables : (await splitFilesAt(dataPath, [/^[^/]*\.txt$/i])).filter(({ set }) => set);
}

/** Whether sample files are in at least two folders that are not named after splits. */
function hasClassFolders(files: Iterable<string>, of: SampleFiles): boolean {
  const classes = new Set<string>();
  let last = '';
  for (const file of files) {
    const folder = file.slice(0, file.lastIndexOf('/') + 1);
    if (folder === last || !isSampleFile(of, file)) continue;
    last = folder;
    const name = folder.split('/').find((part) => !isSplitFolder(part));
    if (name && classes.add(name).size > 1) return true;
  }
  return false;
}

/** Whether a folder is named like train or test_images, unlike the class freight_train. */
function isSplitFolder(name: string): boolean {
  const others = wordsOf(name).filter((word) => !splitNamed(word));
  return (
    splitInName(name) !== undefined &&
    others.every((word) => /^(set|data|jpe?g|png|(image|img|photo|video|clip|file)s?)$/.test(word))
  );
}

async function readTables(
  all: readonly SplitFile[],
  { location, field }: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  const { ledger } = options;
  const labeled: SplitFile[] = [];
  for (const table of all) {
    if (table.set === 'test' && (await lacksLabels(table.file, field, options))) {
      ledger.useFile(table.file);
      ledger.skip({
        kind: 'file',
        name: table.name,
        location: table.name,
        remedy: 'a test set needs labels, in the same column as the training set',
      });
    } else labeled.push(table);
  }
  const hasSplits = new Set(labeled.map(({ set }) => set)).size > 1;
  const tables = labeled.map((table) => (hasSplits ? table : { ...table, set: undefined }));
  useSplitFiles(tables, ledger);
  const parts: ListingPart[] = [];
  for (const { file, name, set } of tables) {
    const prefix = `${path.basename(name)}:`;
    const idOf = (id: string): string => `${name}:${id.startsWith(prefix) ? id.slice(prefix.length) : id}`;
    const listing = await readSampleTable(file, field, options);
    for (const sample of listing.samples) accountForOwnSplit({ file, set }, sample.set, ledger);
    parts.push({ name, set, idOf, listing });
  }
  const merged = mergeListings(location, parts, field);
  // pandas writes integers with .0 in a table that has a missing value.
  const labels = new Set(tables.length > 1 ? merged.samples.labels : []);
  merged.samples.rename((label) =>
    /^\d+\.0$/.test(label) && labels.has(label.slice(0, -2)) ? label.slice(0, -2) : label,
  );
  merged.samples.labelForm ??= csvWriter.name;
  return { ...merged, warnings: [...joinedFileWarnings(tables), ...merged.warnings] };
}

/** Whether a table has samples but withholds their labels, like the test set of a competition. */
async function lacksLabels(file: string, field: string, options: ReaderOptions): Promise<boolean> {
  const table = await tryTable(file, field, options);
  if (!table) return (await tryTable(file, field, { ...options, labels: 'none' })) !== null;
  const { label } = table.known;
  for (const { values } of table.list.rows)
    if (label === undefined || !['', '-1', '-1.0', '[]'].includes(values[label] ?? '')) return false;
  return true;
}

function tryTable(file: string, field: string, options: ReaderOptions) {
  return openTable(file, field, { ...options, ledger: options.ledger.scratch() }).catch(nullIfInvalid);
}
