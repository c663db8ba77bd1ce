// Merges the rows of a table that has one row per annotation, as Label Studio's CSV export and crowdsourced datasets do.

import { groupBy } from '@thaw/common/data/group-by.ts';
import type { LabelRules } from '@thaw/common/labels/label-kinds.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { numberIn } from '../shared/cell-values.ts';
import { majorityItems, median, plurality, tieError } from '../shared/votes.ts';
import { columnKey, type TableColumns } from './column-names.ts';
import type { CsvRows, Row } from './table-rows.ts';

interface VoteOptions extends Pick<LabelRules, 'stored'> {
  readonly file: string;
  readonly ledger: InputLedger;
}

const annotatorColumn = /^((annotator|rater|label?ler)(id|name)?|workerid|completedby)$/;

/**
 * Returns one row per sample, with the label that its annotators agree on. A tie is an invalid row. Multi-label cells
 * must be JSON arrays. The rows are unchanged unless a column names the annotators.
 */
export function withAgreedLabels(
  { header, rows }: CsvRows,
  columns: TableColumns,
  options: VoteOptions,
): Iterable<Row> {
  const { path, textPair, timeRange, split, label } = columns;
  const { file, ledger, stored } = options;
  const annotator = header.findIndex((name) => annotatorColumn.test(columnKey(name)));
  if (annotator < 0 || label === undefined || [path, label].includes(annotator)) return rows;
  const keyOf = (row: Row): string | Row =>
    row.values[path] && row.values[label]
      ? JSON.stringify(
          [path, textPair, timeRange?.start, timeRange?.end, split].map((index) => row.values[index ?? -1]),
        )
      : row;
  return [...groupBy(rows, keyOf).values()].flatMap((same) => {
    const votes = [...groupBy(same, ({ values }) => values[annotator]).values()];
    const [first] = same;
    if (!first || votes.length === 1) return same;
    const location = `${file}:${first.line}`;
    ledger.skip({ kind: 'annotation', name: 'additional', location, count: votes.length - 1, isMetadata: true });
    const cells = votes.map((own) => own.map(({ values }) => values[label] as string));
    const agreed = agreedCell(cells, stored);
    if (agreed !== undefined) return [{ ...first, values: first.values.with(label, agreed) }];
    ledger.rejectRow({ file, line: first.position ?? first.line }, tieError(location));
    return [];
  });
}

/** `votes` has the label cells of each annotator. */
function agreedCell(votes: readonly (readonly string[])[], stored: LabelRules['stored']): string | undefined {
  if (stored === 'classSet') {
    const lists = votes.map((cells) => cells.flatMap((cell) => JSON.parse(cell) as string[]));
    const tags = majorityItems(lists, String);
    return tags && JSON.stringify(tags);
  }
  const cells = votes.flatMap((own) => [...new Set(own)]);
  const numbers = cells.flatMap((cell) => numberIn(cell) ?? []);
  return stored === 'number' && numbers.length === cells.length ? String(median(numbers)) : plurality(cells, String);
}
