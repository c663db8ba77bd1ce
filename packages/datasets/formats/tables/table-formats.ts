// The dataset formats of tables: a single file, or a folder with one or more tables for each split, as the Hugging Face
// hub and Kaggle store datasets.

import path from 'node:path';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { SampleList, SampleListing } from '../../sample-list.ts';
import { nullIfInvalid } from '../accounting/invalid-rows.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import { accountForAlternatives } from '../joins/alternative-splits.ts';
import { filesOfRows, labelTables } from '../joins/annotation-tables.ts';
import { nameClasses, withoutBrackets } from '../joins/class-list.ts';
import { anyMedia, DatasetFiles } from '../joins/dataset-files.ts';
import { type FoundTables, findTables, mainTable } from '../joins/find-tables.ts';
import { foldersByLabel } from '../joins/folder-classes.ts';
import { textClassTasks } from '../label-studio/write-tasks.ts';
import { type ListingPart, mergeListings } from '../merge-listings.ts';
import { accountForOwnSplit, type SplitFile, splitFileWarnings, useSplitFiles } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import { isMinusOne, type TrainingLabels } from '../shared/minus-one.ts';
import { once } from '../shared/once.ts';
import type { TableReadOptions } from './list-rows.ts';
import { openTable, trainingLabelsOf } from './open-table.ts';
import { withoutSharedRows } from './repeated-rows.ts';
import { readSampleTable } from './sample-table.ts';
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

type FolderOptions = TableReadOptions & ReaderOptions & { readonly dataset: DatasetFiles };

export const tableFolder: SampleFormat = {
  title: 'a folder with one such file per split',
  async find(dataPath, given) {
    if (dataPath.isFile) return null;
    const tables = await findTables(dataPath, given);
    const [first] = tables.chosen;
    if (!first) return null;
    const options = { ...given, dataset: await DatasetFiles.at(dataPath) };
    // A folder may contain unrelated JSON files.
    const mayBeUnrelated = !first.set && first.name.endsWith('.json') && tables.joined.length === 0;
    if (mayBeUnrelated && !(await tryTable(first.file, dataPath.field, options))) return null;
    const read = () => readTables(tables, dataPath, options);
    const files = async () => {
      const { samples } = await read();
      const declared = [...options.ledger.usedFiles].filter((file) => !isSampleFile(anyMedia, file));
      return new Set([...declared, ...samples.files]);
    };
    return { read, files, hasColumns: true };
  },
};

interface LabeledTable extends SplitFile {
  readonly options: FolderOptions;
}

async function readTables(found: FoundTables, dataPath: DataPath, options: FolderOptions): Promise<SampleListing> {
  const { location, field } = dataPath;
  const { ledger, dataset, modelClasses, of } = options;
  const labeled = await labeledTables(found, field, options);
  const hasSplits = new Set(labeled.map(({ set }) => set)).size > 1;
  const tables = labeled.map((table) => (hasSplits ? table : { ...table, set: undefined }));
  useSplitFiles(tables, ledger);
  accountForAlternatives(found, ledger);
  const trainingLabels = once(() => readTrainingLabels(tables, field));
  const parts: ListingPart[] = [];
  // The digests of extracted samples are stored by position, so the parts must stay in the order of reading.
  for (const { file, name, set, options: tableOptions } of tables) {
    const prefix = `${path.basename(name)}:`;
    const idOf = (id: string): string => `${name}:${id.startsWith(prefix) ? id.slice(prefix.length) : id}`;
    const listing = await readSampleTable(file, field, { ...tableOptions, trainingLabels });
    for (const sample of listing.samples) accountForOwnSplit({ file, set }, sample.set, ledger);
    parts.push({ name, set, idOf, listing });
  }
  const isPathList = ({ name }: SplitFile) => found.joined.some((one) => one.name === name && one.table.hasOnlyPaths);
  if (tables.some(isPathList)) for (const { listing } of parts) labelByFolders(listing.samples);
  const merged = mergeListings(location, hasSplits ? withoutSharedRows(parts, location, ledger) : parts, field);
  if (tables.length > 1) unifyNotations(merged.samples);
  if (!of.canBeInline && labelRules(options.labels).stored !== 'number')
    await nameClasses(merged.samples, {
      dataset,
      ledger,
      modelClasses,
      encoding: options.encoding,
      column: options.columns?.label ?? '',
    });
  merged.samples.labelForm ??= csvWriter.name;
  return { ...merged, warnings: [...splitFileWarnings(found.chosen, ledger), ...merged.warnings] };
}

/** Replaces a test table without labels by the table with its answers, or else reports it. */
async function labeledTables(found: FoundTables, field: string, options: FolderOptions): Promise<LabeledTable[]> {
  const { ledger } = options;
  const labeled = new Map<string, LabeledTable>();
  for (const table of found.chosen) {
    const { file, name, set } = table;
    if (labeled.has(name)) continue;
    if (set !== 'test' || !(await lacksLabels(file, field, options))) {
      labeled.set(name, { ...table, options });
      continue;
    }
    ledger.useFile(file);
    // The answers have their own column names, or none.
    const lenient = { ...options, mayLackNamed: true };
    const [labels] = labelTables(found.joined, table);
    if (labels && (await tryTable(labels.file, field, lenient)))
      labeled.set(labels.name, { ...labels, options: lenient });
    else skipTestSet(table, found, options);
  }
  // The first table provides the summary of the dataset, for which the answers are least typical.
  return [...labeled.values()].sort((a, b) => Number(a.options !== options) - Number(b.options !== options));
}

/** Reports a test table without labels. The warning covers the files that the table names. */
function skipTestSet({ name }: SplitFile, { joined }: FoundTables, { ledger, dataset, of }: FolderOptions): void {
  const remedy = 'a test set needs labels, in the same column as the training set';
  ledger.skip({ kind: 'file', name, location: name, remedy });
  const table = joined.find((one) => one.name === name);
  for (const file of new Set(table && filesOfRows(table, dataset.media(of)))) {
    if (file === undefined) continue;
    ledger.useFile(path.join(dataset.listed.root, file));
    ledger.skip({ kind: 'file', name: `the files of ${name}`, location: file, isMetadata: true });
  }
}

async function readTrainingLabels(tables: readonly LabeledTable[], field: string): Promise<TrainingLabels> {
  const training = tables.filter(({ set }) => set === mainTable(tables)?.set);
  const opened = await Promise.all(training.map(({ file, options }) => tryTable(file, field, options)));
  return trainingLabelsOf(opened.filter((table) => table !== null));
}

/** Replaces class codes by the folders that they stand for, as in the training lists of UCF101. */
function labelByFolders(samples: SampleList): void {
  const folders = foldersByLabel(samples);
  if (folders) samples.rename((label) => folders.get(label) ?? label);
}

/** Merges the notations of a class in different tables. pandas writes 1.0 for 1 in a table with a missing value. */
function unifyNotations(samples: SampleList): void {
  const labels = new Set(samples.labels);
  samples.rename((label) => {
    const plain = withoutBrackets(label).replace(/^(\d+)\.0$/, '$1');
    return labels.has(plain) ? plain : label;
  });
}

/** Whether a table has samples but withholds their labels, like the test set of a competition. */
async function lacksLabels(file: string, field: string, options: FolderOptions): Promise<boolean> {
  const table = await tryTable(file, field, options);
  if (!table) return (await tryTable(file, field, { ...options, labels: 'none' })) !== null;
  const { label } = table.known;
  for (const { values } of table.list.rows) {
    const cell = values[label ?? -1];
    if (cell === undefined || !(cell === '' || cell === '[]' || isMinusOne(cell))) return false;
  }
  return true;
}

function tryTable(file: string, field: string, options: FolderOptions) {
  return openTable(file, field, { ...options, ledger: options.ledger.scratch() }).catch(nullIfInvalid);
}
