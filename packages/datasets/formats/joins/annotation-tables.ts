// Chooses the tables of a folder of images or videos by evidence: a table belongs to the dataset if it names its media
// files. Class lists, statistics and other side tables do not.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { nullIfInvalid } from '../accounting/invalid-rows.ts';
import { isMetadataFile } from '../accounting/metadata.ts';
import type { DataPath } from '../data-path.ts';
import type { SplitFile } from '../records/split-files.ts';
import type { SampleReadOptions } from '../sample-format.ts';
import { depthOf } from '../shared/path-parts.ts';
import { splitInName, splitNamed, splitsOfFiles, wordsOf } from '../shared/split-names.ts';
import { isNamedLike, timeColumns } from '../tables/column-names.ts';
import { readRows } from '../tables/csv-rows.ts';
import { columnOf } from '../tables/table-columns.ts';
import type { CsvRows } from '../tables/table-rows.ts';
import { DatasetFiles } from './dataset-files.ts';
import { evidentLabel, type FileColumn, fileColumn } from './evident-columns.ts';
import { matchRows } from './match-rows.ts';
import type { MediaIndex } from './media-index.ts';

export interface AnnotationTable extends SplitFile {
  readonly table: CsvRows;
  readonly files: FileColumn;
  /** The name with `*` for a media folder that it is named after, as in labels/*.csv; otherwise the name itself. */
  readonly pattern: string;
}

const tableName = /\.(jsonl?|ndjson|parquet|[ct]sv|txt|lst|list)$/i;
/** The values in train_test_split.txt are splits, and would pass for labels. */
const splitFlagsName = /train_?test_?split\.txt$/i;
/** A folder with more tables keeps one for each sample or class, which no reader joins. */
const tablesMax = 64;

/** Returns the tables that name the folder's media files, without their splits. Throws SourceNotFound. */
export async function annotationTables(
  dataPath: DataPath,
  { of, encoding, ledger }: Pick<SampleReadOptions, 'of' | 'encoding' | 'ledger'>,
): Promise<AnnotationTable[]> {
  const names: string[] = [];
  for (const name of (await dataPath.listing()).files)
    if (tableName.test(name) && !isMetadataFile(name) && !splitFlagsName.test(name)) names.push(name);
  if (names.length === 0) return [];
  const dataset = await DatasetFiles.at(dataPath);
  const media = dataset.media(of);
  if (media.files.length === 0) return [];
  const stemOf = (name: string): string => path.parse(name).name;
  const sampleNames = new Set(media.namesAmong(names.map(stemOf)));
  const isSidecar = (name: string) => sampleNames.has(stemOf(name)) && !splitInName(path.basename(name));
  const tables = names.filter((one) => !isSidecar(one));
  const byFolder = groupBy(tables, path.dirname);
  const candidates = [...byFolder.values()].filter(({ length }) => length <= tablesMax).flat();
  const namesFile = (value: string): boolean => dataset.names(value, of);
  const found: AnnotationTable[] = [];
  for (const name of candidates.sort((a, b) => depthOf(a) - depthOf(b)).slice(0, tablesMax)) {
    const file = path.join(dataPath.location, name);
    const source = { file, field: dataPath.field, of, encoding, namesFile, mayLackHeader: true };
    const open = async () => {
      const table = await readRows({
        ...source,
        ledger: new InputLedger({ ignore: ledger?.ignore.patterns, skipsRows: true }),
      });
      const files = table.binary?.embedded.length ? null : fileColumn(table, media);
      const pattern = name.replace(/[^/.]+/g, (part) => (!splitInName(part) && media.hasFolder(part) ? '*' : part));
      if (files) found.push({ file, name, table, files, pattern });
    };
    await open().catch(nullIfInvalid);
  }
  return found;
}

/**
 * Returns the tables to read. `usual` are those that the file names alone select. They win if they name media files and
 * have labels; otherwise the best table and its counterparts for the other splits win. `label` is
 * the label column that the job names.
 */
export function chooseTables(
  joined: readonly AnnotationTable[],
  usual: readonly SplitFile[],
  label: string | undefined,
): SplitFile[] {
  const hasLabels = (one: AnnotationTable): boolean =>
    label === undefined ? hasLabelColumn(one) : columnOf(label, one.table.header) !== undefined;
  const confirmed = joined.filter(({ name }) => usual.some((one) => one.name === name));
  // Tables with similar columns belong together, also if no column is named like a label.
  const areAlike = confirmed.length > 1 && confirmed.every((one) => shareColumns(one, confirmed[0] ?? one));
  const labeled = areAlike && !joined.some(hasLabels) ? confirmed : confirmed.filter(hasLabels);
  if (labeled.length === 0) return withSplits(bestFamily(joined, hasLabels).map(({ name, file }) => ({ name, file })));
  // A table whose files are all missing stays, and so does a test set without labels, so that both are reported.
  const families = new Set(labeled.map(familyOf));
  const isOnlyOne = ({ name, set }: SplitFile): boolean =>
    set !== undefined &&
    !usual.some((one) => one.set === set && families.has(familyOf(one))) &&
    (confirmed.some((one) => one.name === name) ||
      (splitInName(name) !== undefined && usual.filter((one) => one.set === set).length === 1));
  return usual.filter((one) => families.has(familyOf(one)) || isOnlyOne(one));
}

/** Returns the relative path of each row's file; undefined for a row without one. */
export function filesOfRows(
  { name, table, files }: AnnotationTable,
  media: MediaIndex,
): readonly (string | undefined)[] {
  const rows = Array.from(table.rows, ({ values }) => values);
  const [times, split] = [timeColumns(table.header), splitInName(path.basename(name))];
  return matchRows(media, { rows, column: files.column, times, split, isIgnored: () => false }).files;
}

/** Returns the other tables that may have the labels of a test table, such as test-answers.csv for test.json. */
export function labelTables(joined: readonly AnnotationTable[], test: SplitFile): SplitFile[] {
  const hasLabels = ({ name }: SplitFile): boolean =>
    name !== test.name &&
    path.dirname(name) === path.dirname(test.name) &&
    splitInName(path.basename(name)) === 'test' &&
    /answer|label|solution|truth|gt/i.test(path.basename(name));
  return joined.filter(hasLabels).map(({ name, file }) => ({ name, file, set: 'test' }));
}

function hasLabelColumn({ table, files }: AnnotationTable): boolean {
  return (
    table.header.some((name) => isNamedLike(name, 'label')) ||
    evidentLabel(table, { path: table.header[files.column] }) !== undefined
  );
}

/** Whether most columns of the narrower table are in the other one too, in any order. */
function shareColumns(a: AnnotationTable, b: AnnotationTable): boolean {
  const [ours, theirs] = [a.table.header, b.table.header];
  const shared = ours.filter((name) => theirs.includes(name)).length;
  // A table without labels has only the column of files.
  return (shared > 1 || ours.length === theirs.length) && 2 * shared > Math.min(ours.length, theirs.length);
}

/** Returns the most likely table, and for each split the tables in its folder that are named most like it. */
function bestFamily(
  joined: readonly AnnotationTable[],
  hasLabels: (table: AnnotationTable) => boolean,
): AnnotationTable[] {
  const splitOf = ({ name }: SplitFile) => splitInName(path.basename(name)) ?? splitInName(name);
  const scoreOf = (one: AnnotationTable): number =>
    4 * Number(hasLabels(one)) + 2 * Number(splitOf(one) === 'train') + Number(one.table.header.length > 1);
  const ranked = joined
    .map((one) => ({ one, score: scoreOf(one) }))
    .sort(
      (a, b) => b.score - a.score || depthOf(a.one.name) - depthOf(b.one.name) || a.one.name.length - b.one.name.length,
    )
    .map(({ one }) => one);
  const [best] = ranked;
  if (!best) return [];
  const family = joined.filter(
    (one) => familyOf(one) === familyOf(best) || (one.pattern === best.pattern && shareColumns(one, best)),
  );
  const siblings = splitOf(best) ? ranked.filter(({ name }) => path.dirname(name) === path.dirname(best.name)) : [];
  const lacking = splitNames.filter((set) => !family.some((one) => splitOf(one) === set));
  return [...new Set([...family, ...lacking.flatMap((set) => siblings.find((one) => splitOf(one) === set) ?? [])])];
}

function withSplits(files: readonly SplitFile[]): SplitFile[] {
  const splits = splitsOfFiles(files.map(({ name }) => name));
  return splits
    ? files.flatMap((one) => (splits.has(one.name) ? [{ ...one, set: splits.get(one.name) }] : []))
    : [...files];
}

/** Returns a table's path without split names and numbers, which is the same for all splits and shards of a dataset. */
function familyOf({ name }: SplitFile): string {
  return wordsOf(name)
    .filter((word) => !splitNamed(word))
    .join(' ');
}
