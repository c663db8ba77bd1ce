// Infers the task of a table, and which columns contain the samples and the labels. A column's name wins over its
// values.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { anySample, modalityOf } from '@thaw/tasks/tasks.ts';
import { InputLedger } from '../formats/accounting/input-ledger.ts';
import { isMetadataField } from '../formats/accounting/metadata.ts';
import { isSampleFile } from '../formats/data-path.ts';
import { anyMedia, DatasetFiles } from '../formats/joins/dataset-files.ts';
import { evidentLabel, fileColumn } from '../formats/joins/evident-columns.ts';
import { splitNamed, wordsOf } from '../formats/shared/split-names.ts';
import { areTypically } from '../formats/shared/typical.ts';
import { columnKey, commonColumnNames, isTimeColumn } from '../formats/tables/column-names.ts';
import { readRows } from '../formats/tables/csv-rows.ts';
import { positionalName } from '../formats/tables/missing-header.ts';
import { parseNumber } from '../formats/tables/numbers/parse-number.ts';
import { type CsvRows, cellsOf } from '../formats/tables/table-rows.ts';
import { defaultPairColumns, otherTexts } from '../formats/tables/text-pairs.ts';
import { columnText, isFileProperty } from '../formats/tables/unused-columns.ts';
import { hasTimedLabels } from '../formats/tags/timed-labels.ts';
import { areMeasurements } from '../splits/label-checks.ts';
import { guessTags } from './guess-tags.ts';

/** The tasks for each type of sample. */
const families = {
  image: { classes: 'imageClassification', tags: 'imageTagging', numbers: 'regression' },
  video: { classes: 'videoClassification', tags: 'videoTagging', numbers: undefined },
  text: { classes: 'textClassification', tags: 'textTagging', numbers: 'textRegression' },
} as const;
type Family = (typeof families)[keyof typeof families];

export interface DetectedTask {
  readonly task: TaskName;
  /** The table's column names, if they are not the defaults. */
  readonly columns?: ColumnNames | undefined;
  /** Other tasks that fit the dataset, each with the reason. */
  readonly alternatives?: Partial<Record<TaskName, string>>;
  /** A sentence about a guess that the user should check. */
  readonly doubt?: string | undefined;
  /** The columns that could be the label, if the user has to choose. */
  readonly labelCandidates?: readonly string[];
  /** A table that names the files in the class folders, and has a column that may be the label. */
  readonly rivalTable?: string;
}

interface Column {
  readonly name: string;
  /** The non-empty cells. */
  readonly values: readonly string[];
  readonly distinct: readonly string[];
}

export interface TableHints {
  /** The task, if the user chose it. */
  readonly given?: TaskName | undefined;
  /** The columns that the user named. */
  readonly named?: ColumnNames | undefined;
  /** The files of the dataset's folder; absent for a single table. */
  readonly dataset?: DatasetFiles | undefined;
}

/** Guesses the columns, and the task unless one is given. Throws DataInvalid without a sample or label column. */
export async function guessTable(
  file: string,
  field: string,
  hints: TableHints = {},
): Promise<DetectedTask & { readonly separator?: string | undefined }> {
  const ledger = new InputLedger({ skipsRows: true });
  const { given, named = {}, dataset = DatasetFiles.near(file) } = hints;
  const media = given ? modalityOf(given) : anyMedia;
  const canBeInline = given !== undefined && modalityOf(given).canBeInline === true;
  const namesFile = canBeInline ? undefined : (value: string) => dataset.names(value, media);
  const of = { ...anySample, canBeInline, readsFrameFolders: !!given && !!modalityOf(given).readsFrameFolders };
  const table = await readRows({ file, field, encoding: undefined, of, ledger, mayLackHeader: true, namesFile });
  const rows = [...table.rows];
  const invalid = ledger.takeInvalidRows();
  if (invalid.length > rows.length) throw new ThawError('DataInvalid', String(invalid[0]?.problem));
  const guessed = guessRows({ ...table, rows }, { file, field, given, named, dataset, isInFolder: !!hints.dataset });
  if (!guessed) {
    const expected = 'expected a column of texts or files, and a column of labels';
    throw new ThawError('DataInvalid', `${file}: found columns ${table.header.join(', ')}; ${expected}`);
  }
  const { columns = {}, ...others } = guessed;
  const isUsual = Object.entries(columns).every(([role, name]) => role === name);
  return { ...others, ...(!isUsual && { columns }), separator: table.separator };
}

interface TableSource {
  readonly file: string;
  readonly field: string;
  readonly given: TaskName | undefined;
  readonly named: ColumnNames;
  readonly dataset: DatasetFiles;
  /** Whether the user chose the folder, so that its files belong to the dataset. */
  readonly isInFolder: boolean;
}

function guessRows(table: CsvRows, source: TableSource): DetectedTask | null {
  const { file, field, given, named } = source;
  const all = table.header.flatMap((name, index): Column[] => {
    const values = Array.from(table.rows, (row) => row.values[index] ?? '').filter((value) => value !== '');
    return name === '' ? [] : [{ name, values, distinct: [...new Set(values)] }];
  });
  const { family, columns } = sampleColumns(all, table, source);
  if (!columns) return null;
  if (table.hasOnlyPaths) return { task: given ?? family.classes };
  if (!given && named.text === undefined && columns.text !== undefined) rejectIds(table, columns.text, file);
  const others = all.filter(({ name }) => !Object.values(columns).includes(name));
  const hasOnlyTexts = family === families.text && !columns.textPair && others.every(isBookkeeping);
  if (given ? given === 'languageModeling' : hasOnlyTexts)
    return { task: 'languageModeling', columns: { text: columns.text } };
  const evident = named.label ?? (family === families.text ? undefined : evidentLabel(table, columns));
  const known = { ...columns, ...(evident !== undefined && { label: evident }) };
  if (!given && family === families.video && hasTimedLabels(table, table.header.indexOf(evident ?? '')))
    return { task: family.tags, columns: known };
  const mayTag = given ? given === family.tags : !columns.textPair;
  const tagged = mayTag ? guessTags(table, { file, field, task: family.tags, columns: known }) : null;
  if (tagged || given === family.tags)
    return { task: family.tags, columns: { ...known, ...(tagged?.label && { label: tagged.label }) } };
  const certain = others.find(({ name }) => name === evident);
  const { label, doubt, rivals } = certain
    ? { label: certain }
    : labelColumn(others, !!given && given === family.numbers);
  if (!label) return null;
  if (rivals && family !== families.text) return { task: given ?? family.classes, columns, labelCandidates: rivals };
  return {
    ...(given ? { task: given } : taskOf(label, family, table.header)),
    columns: { ...columns, label: label.name },
    ...(doubt && { doubt }),
  };
}

function sampleColumns(
  all: readonly Column[],
  table: CsvRows,
  { given, named, dataset, isInFolder }: TableSource,
): { readonly family: Family; readonly columns?: ColumnNames } {
  const fits = ({ classes }: Family): boolean => !given || modalityOf(given) === modalityOf(classes);
  const { header, binary } = table;
  const media = [families.image, families.video].filter((family) => fits(family) && named.text === undefined);
  for (const family of media) {
    const embedded = binary?.embedded.find((name) => given || /video|clip/i.test(name) === (family === families.video));
    const files = all.filter(({ values }) =>
      areTypically(values, (one) => isSampleFile(modalityOf(family.classes), one)),
    );
    const name = embedded ?? (namedColumn(files, commonColumnNames('path')) ?? files[0])?.name;
    if (name !== undefined) return { family, columns: { path: named.path ?? name } };
  }
  // Next to a single table of texts, a few unrelated images can match a column of numbers.
  const shareMin = isInFolder || given || otherTexts(table, new Set()).length === 0 ? 0 : 0.5;
  const [joined] = media
    .flatMap((family) => {
      // Any folder of numbered images could be frames, so these count only for a given task.
      const { extensions } = modalityOf(family.classes);
      const found = fileColumn(table, dataset.media(given ? modalityOf(given) : { extensions }));
      return found && found.share > shareMin ? [{ family, ...found }] : [];
    })
    // Videos win a tie, because the images may be their thumbnails.
    .sort((a, b) => b.files - a.files || Number(b.family === families.video) - Number(a.family === families.video));
  if (joined) {
    const split = all.find((column) => containsSplits(column) && column.distinct.length > 1)?.name;
    const path = named.path ?? header[joined.column];
    return {
      family: joined.family,
      columns: { path, ...(split !== undefined && columnKey(split) !== 'split' && { split }) },
    };
  }
  const family = families.text;
  if (!fits(family)) return { family };
  if (named.text !== undefined) return { family, columns: { text: named.text, textPair: named.textPair } };
  const unnamed = header[0] === positionalName(0) ? otherTexts(table, new Set()) : [];
  const [text, textPair] =
    defaultPairColumns(header)?.map((index) => header[index]) ?? (unnamed.length === 2 ? unnamed : []);
  if (text) return { family, columns: { text, textPair } };
  const texts = all.filter((column) => !isNumeric(column) && !labelNames.flat().includes(columnKey(column.name)));
  const [longest] = texts.toSorted((a, b) => characterCount(b) - characterCount(a));
  const chosen = namedColumn(texts, commonColumnNames('text').slice(0, 1)) ?? longest;
  const role = areTypically(chosen?.values ?? [], (value) => isSampleFile(modalityOf(family.classes), value))
    ? 'path'
    : 'text';
  return { family, ...(chosen && { columns: { [role]: chosen.name } }) };
}

/** Rejects a table whose supposed texts are the ids of files that were not found. Throws DataInvalid. */
function rejectIds(table: CsvRows, text: string, file: string): void {
  const { header, rows } = table;
  const isId =
    wordsOf(text).at(-1) === 'id' && areTypically(cellsOf(rows, header.indexOf(text)), (cell) => !/\s/.test(cell));
  if (!isId && !(header.includes('id') && evidentLabel(table, {}))) return;
  const found = `the column "${isId ? text : 'id'}" seems to identify images or videos, but no such files were found`;
  const remedy = 'use a folder that contains both the table and the files, or add a column "path"';
  throw new ThawError('DataInvalid', `${file}: ${found}; ${remedy}`);
}

/** The names that make a column the label, whatever its values. */
const labelNames = [['label'], ['labels', 'class', 'labelname', 'classname', 'classlabel']];

function labelColumn(
  columns: readonly Column[],
  wantsNumbers: boolean,
): { readonly label?: Column | undefined; readonly doubt?: string; readonly rivals?: readonly string[] } {
  const certain = namedColumn(
    columns.filter((column) => column.values.length > 0 && (!wantsNumbers || isNumeric(column))),
    labelNames,
  );
  if (certain) return { label: certain };
  // A class has several samples, so a column of mostly unique values is not a class.
  const isClass = ({ distinct, values }: Column): boolean => 2 * distinct.length <= values.length;
  const candidates = columns
    .filter(
      (column) =>
        column.distinct.length > 1 &&
        (wantsNumbers ? isNumeric(column) : isClass(column) || areMeasurements(column.distinct)),
    )
    .toSorted((a, b) => (wantsNumbers ? -1 : 1) * (a.distinct.length - b.distinct.length));
  const named = namedColumn(candidates, commonColumnNames('label'));
  if (named) return { label: named };
  const likely = candidates.filter((column) => !isBookkeeping(column));
  const [label] = likely;
  if (!label || columns.every((column) => column === label || isBookkeeping(column))) return { label };
  return {
    label,
    ...(likely.some((one) => !areEquivalent(one, label)) && {
      rivals: columns.filter((one) => likely.includes(one)).map(({ name }) => name),
    }),
    doubt: `no column is named like a label, so ${columnText(label.name)} was chosen by its values; check data.columns.label`,
  };
}

/** From this number of integer classes, a label with a name such as "age" may be a regression target. */
const scaleValuesMin = 5;

function taskOf(label: Column, family: Family, header: readonly string[]): DetectedTask {
  const hasTimes = family === families.video && header.some(isTimeColumn);
  if (hasTimes && label.distinct.length === 1) return { task: 'actionDetection' };
  if (family.numbers && areMeasurements(label.distinct)) return { task: family.numbers };
  if (!family.numbers || !isNumeric(label) || label.distinct.length < scaleValuesMin) return { task: family.classes };
  if (2 * label.distinct.length > label.values.length) return { task: family.numbers };
  const areIndices = /label|class|category|^column/i.test(label.name);
  return { task: family.classes, ...(!areIndices && { alternatives: { [family.numbers]: 'the labels are numbers' } }) };
}

function namedColumn(columns: readonly Column[], names: readonly (readonly string[])[]): Column | undefined {
  return names.flatMap((line) => columns.filter(({ name }) => line.includes(columnKey(name))))[0];
}

/** Whether a column has another role than a label: an id, a split, a group, a time or a file's size. */
function isBookkeeping(column: Column): boolean {
  const { name, values, distinct } = column;
  const isGroup = [...commonColumnNames('group').flat(), 'fold'].includes(columnKey(name));
  // These are metadata next to a label, but can be the label themselves if their values repeat.
  const [word = ''] = wordsOf(name);
  const mayBeLabel =
    ['author', 'source', ...commonColumnNames('label').flat()].includes(word) &&
    distinct.length > 1 &&
    2 * distinct.length <= values.length;
  const isMetadata = isMetadataField(name, distinct[0]) && !mayBeLabel;
  return containsSplits(column) || isGroup || isMetadata || isTimeColumn(name) || isFileProperty(name);
}

function containsSplits({ values }: Column): boolean {
  return areTypically(values, (value) => splitNamed(value));
}

function isNumeric({ values }: Column): boolean {
  return areTypically(values, parseNumber);
}

function characterCount({ values }: Column): number {
  return values.reduce((sum, value) => sum + value.length, 0);
}

/** Whether two columns are notations of the same classes. */
function areEquivalent(one: Column, other: Column): boolean {
  const pairs = new Set(one.values.map((value, i) => `${value}\n${other.values[i]}`));
  return pairs.size === one.distinct.length && pairs.size === other.distinct.length;
}
