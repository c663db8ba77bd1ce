// Infers the task of a table, and which columns contain the samples and the labels. A column's name wins over its
// values.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { anySample, modalityOf } from '@thaw/common/tasks.ts';
import { InputLedger } from '../formats/accounting/input-ledger.ts';
import { isMetadataField } from '../formats/accounting/metadata.ts';
import { isSampleFile } from '../formats/data-path.ts';
import { splitNamed, wordsOf } from '../formats/shared/split-names.ts';
import { columnKey, commonColumnNames, isTimeColumn } from '../formats/tables/column-names.ts';
import { readRows } from '../formats/tables/csv-rows.ts';
import { listedFiles } from '../formats/tables/listed-files.ts';
import { positionalName } from '../formats/tables/missing-header.ts';
import { parseNumber } from '../formats/tables/numbers/parse-number.ts';
import type { CsvRows } from '../formats/tables/table-rows.ts';
import { defaultPairColumns, otherTexts } from '../formats/tables/text-pairs.ts';
import { columnText, isFileProperty } from '../formats/tables/unused-columns.ts';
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
}

interface Column {
  readonly name: string;
  /** The non-empty cells. */
  readonly values: readonly string[];
  readonly distinct: readonly string[];
}

/** Guesses the columns, and the task unless one is given. Throws DataInvalid without a sample or label column. */
export async function guessTable(
  file: string,
  field: string,
  given?: TaskName,
): Promise<DetectedTask & { readonly separator?: string | undefined }> {
  const ledger = new InputLedger({ skipsRows: true });
  const table = await readRows({ file, field, encoding: undefined, of: anySample, ledger, mayLackHeader: true });
  const rows = [...table.rows];
  const invalid = ledger.takeInvalidRows();
  if (invalid.length > rows.length) throw new ThawError('DataInvalid', String(invalid[0]?.problem));
  const guessed = guessRows({ ...table, rows }, { file, field, given });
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
}

function guessRows(table: CsvRows, source: TableSource): DetectedTask | null {
  const { file, field, given } = source;
  const all = table.header.flatMap((name, index): Column[] => {
    const values = Array.from(table.rows, (row) => row.values[index] ?? '').filter((value) => value !== '');
    return name === '' ? [] : [{ name, values, distinct: [...new Set(values)] }];
  });
  const { family, columns } = sampleColumns(all, table, source);
  if (!columns) return null;
  const others = all.filter(({ name }) => !Object.values(columns).includes(name));
  const hasOnlyTexts = family === families.text && !columns.textPair && others.every(isBookkeeping);
  if (given ? given === 'languageModeling' : hasOnlyTexts)
    return { task: 'languageModeling', columns: { text: columns.text } };
  const mayTag = given ? given === family.tags : !columns.textPair;
  const tagged = mayTag ? guessTags(table, { file, field, task: family.tags, columns }) : null;
  if (tagged || given === family.tags)
    return { task: family.tags, columns: { ...columns, ...(tagged?.label && { label: tagged.label }) } };
  const { label, doubt } = labelColumn(others, given !== undefined && given === family.numbers);
  if (!label) return null;
  return {
    ...(given ? { task: given } : taskOf(label, family, table.header)),
    columns: { ...columns, label: label.name },
    ...(doubt && { doubt }),
  };
}

function sampleColumns(
  all: readonly Column[],
  table: CsvRows,
  { file, given }: TableSource,
): { readonly family: Family; readonly columns?: ColumnNames } {
  const fits = ({ classes }: Family): boolean => !given || modalityOf(given) === modalityOf(classes);
  // Names without an extension are the last resort, because any column of numbers can match unrelated images.
  const hasSamples =
    all.some((column) => containsFiles(column, anySample, null)) || (!given && otherTexts(table, new Set()).length > 0);
  const { header, binary } = table;
  for (const family of [families.image, families.video].filter(fits)) {
    const embedded = binary?.embedded.find((name) => given || /video|clip/i.test(name) === (family === families.video));
    const files = all.filter((column) => containsFiles(column, modalityOf(family.classes), hasSamples ? null : file));
    const name = embedded ?? (namedColumn(files, commonColumnNames('path')) ?? files[0])?.name;
    if (name !== undefined) return { family, columns: { path: name } };
  }
  const family = families.text;
  if (!fits(family)) return { family };
  const unnamed = header[0] === positionalName(0) ? otherTexts(table, new Set()) : [];
  const [text, textPair] =
    defaultPairColumns(header)?.map((index) => header[index]) ?? (unnamed.length === 2 ? unnamed : []);
  if (text) return { family, columns: { text, textPair } };
  const texts = all.filter((column) => !isNumeric(column) && !labelNames.flat().includes(columnKey(column.name)));
  const [longest] = texts.toSorted((a, b) => characterCount(b) - characterCount(a));
  const chosen = namedColumn(texts, commonColumnNames('text').slice(0, 1)) ?? longest;
  const role = chosen?.values.every((value) => isSampleFile(modalityOf(family.classes), value)) ? 'path' : 'text';
  return { family, ...(chosen && { columns: { [role]: chosen.name } }) };
}

/** The names that make a column the label, whatever its values. */
const labelNames = [['label'], ['labels', 'class', 'labelname', 'classname', 'classlabel']];

function labelColumn(
  columns: readonly Column[],
  wantsNumbers: boolean,
): { readonly label?: Column | undefined; readonly doubt?: string } {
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
  const [label] = candidates.filter((column) => !isBookkeeping(column));
  if (!label || columns.every((column) => column === label || isBookkeeping(column))) return { label };
  return {
    label,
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
function isBookkeeping({ name, values, distinct }: Column): boolean {
  const isSplit = distinct.length > 0 && distinct.every((value) => splitNamed(value));
  const isGroup = [...commonColumnNames('group').flat(), 'fold'].includes(columnKey(name));
  // These are metadata next to a label, but can be the label themselves if their values repeat.
  const [word = ''] = wordsOf(name);
  const mayBeLabel =
    ['author', 'source', ...commonColumnNames('label').flat()].includes(word) &&
    distinct.length > 1 &&
    2 * distinct.length <= values.length;
  const isMetadata = isMetadataField(name, distinct[0]) && !mayBeLabel;
  return isSplit || isGroup || isMetadata || isTimeColumn(name) || isFileProperty(name);
}

/** The fraction of a column's values that decides its type, so that a few bad rows do not. */
const typicalMin = 0.9;

function areTypically(values: readonly string[], test: (value: string) => unknown): boolean {
  const head = values.slice(0, 1000);
  return head.length > 0 && head.filter(test).length >= typicalMin * head.length;
}

function isNumeric({ values }: Column): boolean {
  return areTypically(values, parseNumber);
}

/** Number of extensionless names to look up on disk. */
const lookupsMax = 8;

/** Whether a column contains file paths, judging by their extensions or by the files near the `table`. */
function containsFiles({ values, distinct }: Column, of: SampleFiles, table: string | null): boolean {
  if (areTypically(values, (value) => isSampleFile(of, value))) return true;
  const names = distinct.slice(0, lookupsMax);
  if (table === null || names.length < Math.min(lookupsMax, values.length / 2)) return false;
  const files = listedFiles(table, () => names, { of });
  return 2 * names.filter((name) => isSampleFile(of, files.find(name) ?? '')).length > names.length;
}

function characterCount({ values }: Column): number {
  return values.reduce((sum, value) => sum + value.length, 0);
}
