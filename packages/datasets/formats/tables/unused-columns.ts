// Accounts for the columns of a table of samples, and explains how to enable those that look meaningful.

import type { ListedFiles } from '../joins/listed-files.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { splitNamed } from '../shared/split-names.ts';
import { expectedTime, secondsFrom, unitRemedy } from '../shared/times.ts';
import { areTypically } from '../shared/typical.ts';
import { accountForColumns } from './account-columns.ts';
import {
  columnKey,
  fillsTemplate,
  groupColumnNames,
  isNamedLike,
  isReviewColumn,
  isTimeColumn,
  nonSecondTimeColumns,
  type TableColumns,
} from './column-names.ts';
import { type CsvRows, cellsOf } from './table-rows.ts';
import { otherTexts } from './text-pairs.ts';

/** Returns the column index if the column contains split names. */
export function asSplitColumn({ rows }: CsvRows, index: number | undefined): number | undefined {
  if (index === undefined) return undefined;
  const cells = function* (): Generator<string> {
    for (const { values } of rows) yield values[index] ?? '';
  };
  return areTypically(cells(), (cell) => splitNamed(cell)) ? index : undefined;
}

interface TableAccount extends Pick<ReaderOptions, 'ledger' | 'of'> {
  readonly file: string;
  readonly match: ListedFiles['match'];
}

/** Properties of a file that Thaw reads from the file itself. */
const fileProperties = /^(image|img|video|file)?(width|height|duration|fps|(num)?frames|bytes|filesize)$/;
const boxColumns = /^([xy](min|max|[12]|center)|b?box(es)?[xywh]?|objects)$/;

/** Records the role of each column that is used, and adds the others to the ledger. */
export function accountForTable(
  table: CsvRows,
  columns: TableColumns,
  { file, ledger, of, match }: TableAccount,
): void {
  const { header, format = 'CSV' } = table;
  const { path: sample, textPair, label, id, split, group, likelyGroup, timeRange, hasInlineSamples } = columns;
  const named = (index: number): string => columnText(header[index] as string);
  const range = timeRange ? `, from "${header[timeRange.start]}" to "${header[timeRange.end]}"` : '';
  const matched = match ? `, matched by name${match.areTrimmed ? ' and times' : ''}` : '';
  const pair = `text pairs in the columns "${header[sample]}" and "${header[textPair ?? -1]}"`;
  ledger.describe({
    format,
    input: textPair === undefined ? `${of.noun}s in ${named(sample)}${range}${matched}` : pair,
    ...(label !== undefined && { labels: named(label) }),
    ...(split !== undefined && { splits: named(split) }),
  });
  const used = new Set([sample, textPair, label, id, split, group, likelyGroup, timeRange?.start, timeRange?.end]);
  for (const position of columns.otherGroups ?? []) used.add(position);
  const mayPair = of.canBeInline && hasInlineSamples && label !== undefined && textPair === undefined;
  const texts = mayPair ? otherTexts(table, used) : [];
  const remedyFor = (name: string): string | undefined => {
    // A split column with another name is not used automatically, because that would change the splits of existing job files.
    if (split === undefined && asSplitColumn(table, header.indexOf(name)) !== undefined)
      return `to use it as the splits, set data.columns: {split: "${name}"}`;
    if (texts.includes(name) && !isReviewColumn(name, header))
      return `for text pairs, set data.columns: {text: "${header[sample]}", textPair: "${name}"}`;
    return !of.canBeInline && !of.hasTimeRanges && boxColumns.test(columnKey(name))
      ? 'to train on boxes, use task: objectDetection'
      : undefined;
  };
  // `thaw label` and `thaw predict` write probabilities. Time and group columns have their own warnings where they matter.
  const isMetadata = (name: string): boolean =>
    /^probabilit(y$|ies: )/.test(name) ||
    (['unknown', 'moments', 'undecoded'].includes(name) && header.includes('probability')) ||
    isReviewColumn(name, header) ||
    (name === 'file' && header[sample] === 'path') ||
    (of.hasTimeRanges && isTimeColumn(name)) ||
    groupColumnNames.has(columnKey(name)) ||
    (!of.canBeInline && isFileProperty(name)) ||
    fillsTemplate(name, header[label ?? -1]) ||
    restatesLabel(table, name, label);
  accountForColumns(table, { file, ledger, used, isMetadata, remedyFor });
}

export function isFileProperty(name: string): boolean {
  return fileProperties.test(columnKey(name));
}

/** Refers to a column in a sentence. */
export function columnText(name: string): string {
  return /^column \d+$/.test(name) ? name : `the column "${name}"`;
}

/** Whether a column is a copy of the label, or another notation of it, such as label_text next to label. */
function restatesLabel({ header, rows }: CsvRows, name: string, label: number | undefined): boolean {
  if (label === undefined) return false;
  const [index, mayDiffer] = [header.indexOf(name), /label|class|category|target/i.test(name)];
  const byLabel = new Map<string, string>();
  for (const { values, structures } of rows) {
    const [one = '', other = JSON.stringify(structures?.get(index) ?? [])] = [
      values[label],
      values[index] || undefined,
    ];
    const isCopy = one === '' || one === other || one === JSON.stringify([other]);
    if (!isCopy && (!mayDiffer || (byLabel.get(one) ?? other) !== other)) return false;
    byLabel.set(one, other);
  }
  return true;
}

/** Warns about time columns that cannot be used, and shows an invalid value. */
export function unusedTimeWarnings(list: CsvRows): string[] {
  const invalid: string[] = [];
  const found = list.header.flatMap((name, index) => {
    if (nonSecondTimeColumns.test(columnKey(name))) return [`"${name}"`];
    if (!isNamedLike(name, 'start', 'end')) return [];
    const wrong = notSeconds(list, index);
    if (wrong !== undefined) invalid.push(wrong);
    return [wrong === undefined ? `"${name}"` : `"${name}" (with "${wrong}")`];
  });
  if (found.length === 0) return [];
  const hasUnits = list.header.some((name) => nonSecondTimeColumns.test(columnKey(name)));
  const expected = hasUnits ? `expected "start" and "end" in seconds; ${unitRemedy}` : expectedTime(...invalid);
  return [`using whole files, because ${found.join(' and ')} cannot be read as time ranges: ${expected}`];
}

/**
 * Returns a column's first value that is not a time in seconds, unless such values are rare exceptions. An empty value
 * is a valid open end.
 */
export function notSeconds({ rows }: CsvRows, index: number): string | undefined {
  let first: string | undefined;
  const isTime = (value: string): boolean => {
    if (secondsFrom(value) >= 0) return true;
    first ??= value;
    return false;
  };
  return areTypically(cellsOf(rows, index), isTime) ? undefined : first;
}
