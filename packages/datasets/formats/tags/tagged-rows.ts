// Normalizes multi-label rows: the label cell becomes a JSON array of names, and rows for the same sample are merged
// into the first one.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { textKey } from '@thaw/common/text/text-key.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import type { SampleReadOptions } from '../sample-format.ts';
import { booleanIn, isEmptyValue, numberIn, structureIn } from '../shared/cell-values.ts';
import { tie, tieError } from '../shared/votes.ts';
import { withAgreedLabels } from '../tables/annotator-rows.ts';
import type { TableColumns } from '../tables/column-names.ts';
import { structureText } from '../tables/json-rows.ts';
import { unannotated } from '../tables/label-studio-tasks.ts';
import { whyNoValue } from '../tables/missing-values.ts';
import { type CsvRows, firstRows, type Row } from '../tables/table-rows.ts';
import { columnText } from '../tables/unused-columns.ts';
import { findSeparator, readTags, tagsInList } from './read-tags.ts';
import { hasTimedLabels, timedLabelsIn } from './timed-labels.ts';

interface TaggedRows {
  readonly rows: Iterable<Row>;
  /** Notices for the user, one sentence each. */
  readonly notices: readonly string[];
  /** The label at each position, if the cells are multi-hot vectors. */
  readonly positions?: readonly string[];
}

interface ListSource extends Pick<SampleReadOptions, 'ledger'> {
  readonly file: string;
  /** The label separator, if the job specifies one. */
  readonly separator?: string | undefined;
}

/** Throws DataInvalid, as can iterating the rows. */
export function taggedRows(
  { header, rows }: CsvRows,
  columns: TableColumns,
  { file, ledger = new InputLedger(), ...given }: ListSource,
): TaggedRows {
  const columnIndex = columns.label as number;
  const cells = { rows, position: columnIndex, column: `${file}, column "${header[columnIndex]}"` };
  const positions = multiHotNames(rows, columnIndex);
  if (positions)
    ledger.describe({ labels: `multi-hot vectors in ${columnText(header[columnIndex] as string)}, named by position` });
  const hasTimes = hasTimedLabels({ rows }, columnIndex);
  if (hasTimes)
    ledger.extend('labels', `${columnText(header[columnIndex] as string)}, without the start and end times`);
  const notation = {
    hasTimes,
    file,
    positions,
    separator: positions || hasTimes ? null : (given.separator ?? findSeparator(cells)),
  };
  const read = function* (): Generator<Row> {
    for (const row of rows) {
      const tagged = ledger.parseRow({ file, line: row.position ?? row.line }, () => withTags(row, columns, notation));
      if (tagged) yield tagged;
    }
  };
  const normalized = { header, rows: { [Symbol.iterator]: read } };
  const agreed = withAgreedLabels(normalized, columns, { file, ledger, stored: 'classSet' });
  return { ...mergeRows(agreed, columns, file), ...(positions && { positions }) };
}

interface CellNotation extends Pick<ListSource, 'file'> {
  readonly separator: string | null;
  /** Whether each label is followed by its start and end. */
  readonly hasTimes: boolean;
  /** The label at each position, if the cells are multi-hot vectors. */
  readonly positions: readonly string[] | null;
}

/** Normalizes a row's label cell. An empty row stays empty, so that it does not become a sample. */
function withTags(
  row: Row,
  { label, path }: TableColumns,
  { file, separator, positions, hasTimes }: CellNotation,
): Row {
  const index = label as number;
  const { values, structures, line } = row;
  const [cell = '', structure] = [values[index], structures?.get(index)];
  if (structure === tie) throw tieError(`${file}:${line}`);
  if (structure === unannotated || (cell === '' && !structure && (values[path] ?? '') === '')) return row;
  const tags = positions
    ? multiHotTags(row, index, positions)
    : structure
      ? tagsInList(structure)
      : hasTimes
        ? timedLabelsIn(cell)
        : readTags(cell, separator);
  const refuse = (found: string, expected: string): never => {
    throw new ThawError('DataInvalid', `${file}:${line}: found ${found}; expected ${expected}`);
  };
  if (hasTimes && !tags) refuse(JSON.stringify(structure ?? cell), 'a label, a start and an end for each action');
  if (positions && !tags) refuse(JSON.stringify(structure ?? cell), `${positions.length} values of 0 or 1`);
  if (!tags) return refuse(structureText(structure as object), 'a list of labels, such as ["run", "jump"]');
  const wrong = tags.find((tag) => whyNoValue(tag) !== null);
  if (wrong !== undefined) refuse(`the label "${wrong}", ${whyNoValue(wrong)}`, 'labels, or an empty cell for none');
  const others = new Map([...(structures ?? [])].filter(([column]) => column !== index));
  return { ...row, values: values.with(index, JSON.stringify(tags)), ...(structures && { structures: others }) };
}

/** The first row of a sample that has several rows. `tags` collects the labels of all of them. */
interface First {
  /** The 1-based position among the data rows. */
  readonly number: number;
  readonly line: number;
  readonly set: string;
  readonly tags: Set<string>;
}

function mergeRows(rows: Iterable<Row>, columns: TableColumns, file: string): TaggedRows {
  const tagsOf = ({ values }: Row): readonly string[] =>
    JSON.parse(values[columns.label as number] || '[]') as string[];
  const [seen, repeatedKeys] = [new Set<number>(), new Set<number>()];
  let [maxLabels, unlabeled, haveSpaces] = [0, 0, false];
  for (const row of rows) {
    const [name, tags] = [sampleKey(row, columns), tagsOf(row)];
    if (name !== null) (seen.has(textKey(name)) ? repeatedKeys : seen).add(textKey(name));
    maxLabels = Math.max(maxLabels, tags.length);
    haveSpaces ||= tags.some((tag) => tag.includes(' '));
    // Empty rows and unannotated tasks have no array at all, and are not trained on.
    if (row.values[columns.label as number] === '[]') unlabeled += 1;
  }
  const notices =
    unlabeled > 0 ? [`using ${plural(unlabeled, 'row')} without a label as negative for every class`] : [];
  if (repeatedKeys.size === 0)
    return { rows, notices: maxLabels > 1 ? notices : [...notices, singleLabelNotice(haveSpaces)] };
  const firsts = new Map<string, First>();
  let [number, repeated] = [0, 0];
  for (const row of rows) {
    const name = sampleKey(row, columns);
    number += 1;
    if (name === null || !repeatedKeys.has(textKey(name))) continue;
    const set = row.values[columns.split ?? -1] ?? '';
    const first = firsts.get(name) ?? { number, line: row.line, set, tags: new Set() };
    firsts.set(name, first);
    if (first.number !== number) repeated += 1;
    for (const tag of tagsOf(row)) first.tags.add(tag);
    if (first.set === set) continue;
    const found = `found "${set}" for a sample that is in "${first.set}" in line ${first.line}`;
    throw new ThawError('DataInvalid', `${file}:${row.line}: ${found}; expected one split per sample`);
  }
  const joined = function* (): Generator<Row> {
    let rowNumber = 0;
    for (const row of rows) {
      rowNumber += 1;
      const first = firsts.get(sampleKey(row, columns) ?? '');
      if (!first) yield row;
      else if (first.number === rowNumber)
        yield { ...row, values: row.values.with(columns.label as number, JSON.stringify([...first.tags])) };
    }
  };
  const mergeNotice = `merged the labels of ${plural(repeated, 'row')} into an earlier row for the same sample`;
  return { rows: { [Symbol.iterator]: joined }, notices: [...notices, mergeNotice] };
}

/** Returns the key that identifies a row's sample; null if the row cannot be merged, such as a text without an id. */
function sampleKey({ values }: Row, { path, id, timeRange, hasInlineSamples }: TableColumns): string | null {
  if (!values[path] || (hasInlineSamples && id === undefined)) return null;
  const keyColumns = hasInlineSamples ? [path, id] : [path, timeRange?.start, timeRange?.end];
  return JSON.stringify(keyColumns.map((index) => values[index ?? -1]));
}

function singleLabelNotice(haveSpaces: boolean): string {
  const remedy = haveSpaces ? '; if spaces separate the labels, set data.columns: {separator: " "}' : '';
  return `no sample has more than one label${remedy}`;
}

/** Number of rows to inspect, and the fraction of them that must have vectors of one length. */
const [rowsMax, vectorsMin] = [200, 0.9];

/**
 * Returns the positions in a column of multi-hot vectors, such as [1, 0, 1], as label names; null for other columns.
 */
function multiHotNames(rows: Iterable<Row>, column: number): readonly string[] | null {
  const cells = firstRows(rows, rowsMax).filter((row) => !isEmptyValue(cellOf(row, column)));
  const lengths = cells.map((row) => vectorIn(row, column)?.length ?? 0).sort((a, b) => a - b);
  const length = lengths[lengths.length >> 1] ?? 0;
  if (length < 2 || lengths.filter((one) => one === length).length < vectorsMin * cells.length) return null;
  // Labels are sorted by name, so padding keeps the model's outputs in the order of the vector.
  return Array.from({ length }, (_, i) => String(i).padStart(String(length - 1).length, '0'));
}

/** Returns the labels that a row's vector sets; null unless it has a flag for each name. */
function multiHotTags(row: Row, column: number, names: readonly string[]): readonly string[] | null {
  const vector = vectorIn(row, column);
  // -1 marks an unknown label, which the loss cannot leave out.
  return vector?.length === names.length && !vector.some((one) => numberIn(one) === -1)
    ? names.filter((_, i) => booleanIn(numberIn(vector[i]) ?? vector[i]))
    : null;
}

function cellOf({ values, structures }: Row, column: number): unknown {
  return structures?.get(column) ?? values[column];
}

function vectorIn(row: Row, column: number): readonly unknown[] | null {
  const cell = structureIn(cellOf(row, column));
  const items: unknown = typeof cell === 'string' ? cell.trim().split(/[\s,;|]+/) : cell;
  return Array.isArray(items) && items.every((one) => /^(-?[01](\.0*)?|true|false)$/i.test(String(one))) ? items : null;
}
