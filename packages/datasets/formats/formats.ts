// The registry of dataset formats, by label type. Training, `thaw init`, `thaw evaluate`, `thaw predict` and
// `thaw upload` all use it, so adding a format here is enough. Formats read through storage/, so they work on a disk
// and in a bucket.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { outputWarnings } from '../own-outputs/without-outputs.ts';
import type { SampleListing } from '../sample-list.ts';
import { InputLedger } from './accounting/input-ledger.ts';
import { withInvalidRows } from './accounting/invalid-rows.ts';
import { accountForFiles, withoutIgnoredFiles } from './accounting/unused-files.ts';
import { boris } from './actions/boris.ts';
import { labelStudio } from './actions/label-studio.ts';
import { segmentDatabase } from './actions/segment-database.ts';
import { segmentTable } from './actions/segment-table.ts';
import { boxTable } from './annotations/box-table.ts';
import { coco } from './annotations/coco/find-coco.ts';
import { cvat } from './annotations/cvat.ts';
import { labelme } from './annotations/labelme.ts';
import { masks, unnamedMasks } from './annotations/masks/masks.ts';
import { voc } from './annotations/voc.ts';
import { yolo } from './annotations/yolo.ts';
import { conversations } from './conversations/list-conversations.ts';
import type { DataPath } from './data-path.ts';
import { entities } from './entities/list-entities.ts';
import { classFolder } from './folders/class-folder.ts';
import { fileKinds } from './folders/file-kinds.ts';
import { withFrameFiles, withFrameFolders } from './folders/frame-folders.ts';
import { splitFlags } from './joins/split-flags.ts';
import type { LabelWriter } from './label-writer.ts';
import { answers } from './question-answering/list-answers.ts';
import { findDatasetCard } from './records/dataset-card.ts';
import { parquetFileNames } from './records/parquet-file.ts';
import { recordFileNames } from './records/read-records.ts';
import type { FoundData, SampleFormat, SampleReadOptions } from './sample-format.ts';
import { sampleTable, tableFolder } from './tables/table-formats.ts';
import { tarShards } from './tars/tar-shards.ts';
import { plainTexts } from './texts/plain-texts.ts';

type ColumnRole = keyof ColumnNames;

/** If several formats match a path, the first one wins: each list starts with the most informative format. */
export const formats = {
  classes: [tarShards, splitFlags, tableFolder, classFolder, sampleTable],
  tags: [sampleTable, tableFolder],
  numbers: [tarShards, tableFolder, classFolder, sampleTable],
  boxes: [coco, voc, yolo, labelme, masks, cvat, boxTable, unnamedMasks],
  points: [coco, yolo],
  outlines: [coco, labelme, yolo, cvat],
  moments: [segmentDatabase, labelStudio, boris, segmentTable],
  masks: [coco, masks, labelme, yolo, voc, cvat, unnamedMasks],
  replies: [conversations],
  answers: [answers],
  entities: [entities],
  none: [tarShards, tableFolder, plainTexts, sampleTable],
} as const satisfies Readonly<Record<LabelKind, readonly SampleFormat[]>>;

/**
 * The formats that can be detected from the first object of a JSON file, with their label types. The first match wins:
 * a question and answer without a context is a conversation, although the question-answering format matches too.
 */
export const detectableFormats = (Object.entries(formats) as [LabelKind, readonly SampleFormat[]][]).flatMap(
  ([labels, known]) => known.flatMap(({ title, begins }) => (begins ? [{ labels, title, begins }] : [])),
);

/** The fields of `data.columns` that the formats use, apart from tables of samples. Other formats have no columns. */
const columnRoles = new Map<SampleFormat, readonly ColumnRole[]>([
  [tarShards, ['path', 'label']],
  [masks, ['path', 'label']],
  [boxTable, ['path', 'label', 'split']],
  [boris, ['path', 'label', 'separator', 'split', 'start', 'end']],
  [segmentTable, ['path', 'label', 'separator', 'split', 'start', 'end']],
  [conversations, ['text', 'textPair', 'label', 'split']],
  [entities, ['text', 'label', 'split']],
  [answers, ['split']],
]);

/** Whether this label type can be stored in a table column, as a web server's dataset requires. */
export function supportsTables(labels: LabelKind = 'classes'): boolean {
  return formats[labels].some((format) => format === sampleTable);
}

/** Returns the writers that export predictions of this label type for manual correction. */
export function writersOf(labels: LabelKind): readonly LabelWriter[] {
  return writersIn(formats[labels], labels);
}

function writersIn(known: readonly SampleFormat[], labels: LabelKind = 'classes'): readonly LabelWriter[] {
  return [...new Set(known.flatMap(({ writers = [] }) => writers))].filter((writer) => writer.of === labels);
}

/** Whether this label type can be stored in tar shards next to the samples. */
export function supportsTars(labels: LabelKind = 'classes'): boolean {
  return formats[labels].some((format) => format === tarShards);
}

/** Detects the dataset at a path. Reading it accounts for every file, in any format. Throws SourceNotFound or DataInvalid. */
export async function findData(given: DataPath, options: SampleReadOptions): Promise<FoundData> {
  const { ledger = new InputLedger() } = options;
  const dataPath = given.filtered((listing) =>
    withFrameFolders(withoutIgnoredFiles(listing, ledger), options.of, ledger),
  );
  const known: readonly SampleFormat[] = formats[options.labels ?? 'classes'];
  for (const format of known) {
    const found = await format.find(dataPath, { ...options, ledger });
    if (!found) continue;
    const [writer] = writersIn([format], options.labels);
    const read = async (): Promise<SampleListing> => {
      const columnWarnings = await accountForColumnNames(format, dataPath, options);
      const listed = await withInvalidRows(ledger, found.read);
      ledger.describe({ format: format.title });
      const folder = found.folder ?? dataPath;
      const ofOutputs = folder.isFile ? [] : outputWarnings(folder.location, await folder.unfiltered.listing());
      if (!folder.isFile) {
        const { files } = await folder.listing();
        accountForFiles({ root: folder.location, files, samples: listed.samples.files }, ledger);
      }
      listed.samples.labelForm ??= writer?.name;
      return { ...listed, warnings: [...ofOutputs, ...columnWarnings, ...listed.warnings] };
    };
    return { ...found, read, files: () => filesOf(found, dataPath) };
  }
  const [folder, found] = dataPath.isFile
    ? [path.dirname(dataPath.location), path.basename(dataPath.location)]
    : [dataPath.location, fileKinds((await dataPath.listing()).files) || 'nothing'];
  const titles = new Intl.ListFormat('en', { type: 'disjunction' }).format(new Set(known.map(({ title }) => title)));
  const kind = labelRules(options.labels).title;
  const expected =
    known.length > 1 && !supportsTables(options.labels) ? `${kind} in one of these formats: ${titles}` : titles;
  throw new ThawError('DataInvalid', `${dataPath.field}: ${folder}: found ${found}; expected ${expected}`);
}

/** Returns the files that a format reads, including those that are read for every format. */
async function filesOf(found: FoundData, { location }: DataPath): Promise<string[]> {
  const files = await withFrameFiles(await found.files());
  const card = await findDatasetCard(location);
  return card ? [...files, card.file] : files;
}

async function accountForColumnNames(format: SampleFormat, dataPath: DataPath, options: SampleReadOptions) {
  if (!options.columns) return [];
  const { location, field, isFile } = dataPath;
  const files = isFile ? [location] : [...(await dataPath.listing()).files];
  const tables = files.filter((file) => recordFileNames.some((names) => names.test(file)));
  // Masks are either files of their own, or columns of Parquet files.
  const hasColumns = format !== masks || tables.some((file) => parquetFileNames.test(file));
  const roles = [sampleTable, tableFolder].includes(format)
    ? tableRoles(options)
    : (hasColumns && columnRoles.get(format)) || [];
  return unusedColumnWarnings(
    { title: format.title, roles, location, field, tables: supportsTables(options.labels) ? tables : [] },
    options,
  );
}

/** Returns the fields of `data.columns` that a table of samples uses for a task. */
function tableRoles({ of, labels }: SampleReadOptions): ColumnRole[] {
  const hasLabels = !labelRules(labels).isUnlabeled;
  const roles: readonly (readonly [boolean | undefined, ...ColumnRole[]])[] = [
    [true, 'path', 'split'],
    [hasLabels, 'label', 'labels', 'separator'],
    [of.canBeInline, 'text'],
    [of.canBeInline && hasLabels, 'textPair'],
    [of.hasTimeRanges, 'start', 'end'],
  ];
  return roles.flatMap(([applies, ...names]) => (applies ? names : []));
}

interface ChosenFormat {
  readonly title: string;
  /** The fields of `data.columns` that the format uses. */
  readonly roles: readonly ColumnRole[];
  /** The dataset's path or URL, and the job field that specifies it. */
  readonly location: string;
  readonly field: string;
  /** Relative paths of tables in the dataset that the format does not read. */
  readonly tables?: readonly string[];
}

const tablesNamedMax = 3;

/**
 * Warns about the fields of `data.columns` that a format does not use. Throws DataInvalid if the format has no columns
 * but the dataset has tables, because the job then expects other labels than it would get.
 */
function unusedColumnWarnings(
  { title, roles, location, field, tables = [] }: ChosenFormat,
  { columns = {}, mayLackNamed }: Pick<SampleReadOptions, 'columns' | 'mayLackNamed'>,
): string[] {
  const unused = Object.entries(columns).flatMap(([role, name]) =>
    name === undefined || roles.some((one) => one === role) ? [] : [role],
  );
  if (unused.length === 0 || mayLackNamed) return [];
  const names = unused.map((role) => `data.columns.${role}`).join(', ');
  if (roles.length > 0 || tables.length === 0 || field !== 'spec.data.source')
    return [`not used: ${names}, because this task reads ${location} as ${title}`];
  const found = `${location} is read as ${title}, which has no columns`;
  const remedy = `no column of ${listText(tables, tablesNamedMax)} names its files; set data.source to the table, or remove data.columns`;
  throw new ThawError('DataInvalid', `spec.data.columns: ${found}; ${remedy}`);
}
