// Reads a table of samples (CSV, TSV, JSON or Parquet), using the columns that table-columns.ts finds. Paths are
// relative to the table's folder. Invalid rows are reported with their line number.

import path from 'node:path';
import type { CountList } from '@thaw/common/data/columns.ts';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import type { SampleList, SampleListing } from '../../sample-list.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { FileFinder } from '../shared/find-file.ts';
import { withLabelColumn } from '../tags/flag-columns.ts';
import { TagIndices } from '../tags/tag-indices.ts';
import { taggedRows } from '../tags/tagged-rows.ts';
import type { TableColumns } from './column-names.ts';
import { readRows } from './csv-rows.ts';
import type { TableReadOptions } from './list-rows.ts';
import { listRows } from './list-rows.ts';
import { listedFiles } from './listed-files.ts';
import { completeRows, requireCompleteRows } from './missing.ts';
import { positionalColumns } from './missing-header.ts';
import { describeTextGroups, withUniqueIds } from './shared-ids.ts';
import { withSources } from './source-columns.ts';
import { findColumns } from './table-columns.ts';
import type { CsvRows } from './table-rows.ts';
import { areRangesInFiles } from './time-ranges.ts';
import { accountForTable } from './unused-columns.ts';

/** Reads a table of samples. Throws SourceNotFound or DataInvalid. */
export async function readSampleTable(file: string, field: string, given: TableReadOptions): Promise<SampleListing> {
  const reading = { ...given, ledger: given.ledger ?? new InputLedger() };
  const { of, group, mayMiss, remote, dataRules, labels, ledger } = reading;
  const { list, known, tags, notices } = await openTable(file, field, reading);
  const { header, rows } = list;
  const isByEarlierRules = isReadBy(3, dataRules);
  const completeTable = { ...list, rows: completeRows(rows, known) };
  const paths = function* (): Generator<string> {
    for (const { values } of completeTable.rows) yield values[known.path] as string;
  };
  const files = remote || known.hasInlineSamples ? null : listedFiles(file, paths, reading);
  const mayGroup = field === 'spec.data.source' && group === undefined && known.likelyGroup === undefined;
  const hasClasses = labelRules(labels).stored === 'class';
  const found = mayGroup && !isByEarlierRules ? withSources(known, completeTable, { of, hasClasses }) : known;
  const { columns, warnings: columnWarnings } = await ignoreSourceVideoTimes(found, completeTable, async (location) => {
    if (!files) return null;
    return (await of.secondsOf?.(files.find(location) ?? path.resolve(path.dirname(file), location))) ?? null;
  });
  if (remote && columns.hasInlineSamples) {
    const found = `${file} contains inline ${of.noun}s`;
    throw new ThawError('NotSupported', `${field}: ${found}, which only local files support; expected file:PATH`);
  }
  const root = remote?.root ?? path.dirname(file);
  const { read, lines, locations, unlabeled } = await listRows({ file, root, list, columns, tags, files }, reading);
  accountForTable(list, columns, { file, ledger, of, areSearched: files instanceof FileFinder });
  if (columns.likelyGroup !== undefined) read.groupColumn = header[columns.likelyGroup];
  if (tags) read.annotationClasses = tags.names;
  const idColumn = header[columns.id ?? -1];
  const samples =
    idColumn === undefined ? read : withUniqueIds(read, { file, root, lines, locations, column: idColumn });
  if (columns.hasInlineSamples && !isByEarlierRules) describeTextGroups(samples);
  if (!mayMiss) requireCompleteRows(samples, file);
  requireUnique(samples, { file, lines, warnings: columnWarnings });
  if (group !== undefined && columns.split !== undefined) requireWholeGroups(samples, { file, lines });
  samples.labelForm = list.labelForm;
  samples.searched = read.searched;
  samples.lists.push({ file, lines, separator: list.separator });
  const warnings = [...notices, ...columnWarnings];
  const arePairs = columns.textPair === undefined ? undefined : true;
  if (samples.length + samples.missing.length + samples.lacking.length > 0) return { samples, warnings, arePairs };
  const problem = unlabeled > 0 ? 'no row with a label' : 'no row below its header';
  throw new ThawError('DataInvalid', `${field}: ${file} has ${problem}`);
}

/** Reads the rows and finds their columns. For multi-label tasks, merges all labels of a sample into one row. */
export async function openTable(file: string, field: string, reading: TableReadOptions & ReaderOptions) {
  const { of, group, encoding, remote, mayLackNamed, dataRules, labels, hasPairs, ledger } = reading;
  // A job that names columns expects a header, unless it names them by position.
  const { separator: _separator, ...roles } = reading.columns ?? {};
  const mayLackHeader =
    mayLackNamed ||
    Object.values(roles)
      .flat()
      .every((name) => /^column \d+$/.test(name ?? ''));
  const given = await readRows({ ...reading, file, field, encoding, bytes: remote?.bytes, mayLackHeader });
  const named = { ...positionalColumns(given, of), ...reading.columns };
  const { areConversations, warnings = [] } = given;
  const options = { mayLackNamed, dataRules, hasPairs, areConversations, hasLabels: !labelRules(labels).isUnlabeled };
  const find = (list: CsvRows, columns: ColumnNames = named) =>
    findColumns(list, { file, field, of, group, named: columns, ...options });
  if (labelRules(labels).stored !== 'classSet')
    return { list: given, known: find(given), tags: null, notices: warnings };
  const { columns, ...list } = withLabelColumn(given, { file, columns: named, group, mayLackNamed, ledger });
  const known = find(list, columns);
  const { rows, notices } = taggedRows(list, known, { file, separator: named.separator, ledger, dataRules });
  return { list: { ...list, rows }, known, tags: new TagIndices(), notices: [...warnings, ...notices] };
}

/** Ignores the time columns if they refer to a longer video from which the files were already trimmed. */
async function ignoreSourceVideoTimes(
  columns: TableColumns,
  { header, rows }: CsvRows,
  secondsOf: (location: string) => Promise<number | null>,
): Promise<{ readonly columns: TableColumns; readonly warnings: readonly string[] }> {
  const { stretch, warnings } = columns;
  if (!stretch || stretch.isCertain) return { columns, warnings };
  const areWithinFiles = await areRangesInFiles(rows, { ...columns, stretch }, secondsOf);
  const [start, end] = [header[stretch.start], header[stretch.end]];
  const remedy = `to use them as time ranges, set data.columns: {start: "${start}", end: "${end}"}`;
  if (areWithinFiles === true) return { columns, warnings };
  const why =
    areWithinFiles === false ? 'the files are shorter and seem to be trimmed already' : 'no file reports its duration';
  const warning = `using whole files and ignoring the times in "${start}" and "${end}", because ${why}; ${remedy}`;
  return { columns: { ...columns, stretch: undefined }, warnings: [...warnings, warning] };
}

interface Lines {
  readonly file: string;
  /** Line number of each sample. */
  readonly lines: CountList;
}

interface LinesWithWarnings extends Lines {
  /** Column warnings that may explain a duplicate, such as time columns that were ignored. */
  readonly warnings: readonly string[];
}

/** Rejects duplicate rows, because a file that is listed twice could end up in two splits. */
function requireUnique(samples: SampleList, { file, lines, warnings }: LinesWithWarnings): void {
  // A file may contain several time ranges or inline samples, which have distinct ids.
  const areInFiles = samples.stretches !== undefined || samples.files.at(0) === file || samples.offsets.length > 0;
  const files = areInFiles ? [] : [['file', samples.files] as const];
  for (const [what, values] of [['id', samples.ids] as const, ...files]) {
    if (!mayRepeat(values)) continue;
    const firstLines = new Map<string, number>();
    let index = 0;
    for (const value of values) {
      const line = lines.at(index) as number;
      const first = firstLines.get(value);
      if (first !== undefined)
        throw new ThawError(
          'DataInvalid',
          [`${file}:${line}: the ${what} "${value}" is also on line ${first}`, ...warnings].join('; '),
        );
      firstLines.set(value, line);
      index += 1;
    }
  }
}

function requireWholeGroups(samples: SampleList, { file, lines }: Lines): void {
  const sets = new Map<string, string>();
  let index = 0;
  for (const { group = '', set = '' } of samples) {
    const other = sets.get(nameKey(group)) ?? set;
    if (other !== set) {
      const found = `group "${group}" is in ${set} here but in ${other} above`;
      throw new ThawError('DataInvalid', `${file}:${lines.at(index)}: ${found}; expected one split per group`);
    }
    sets.set(nameKey(group), set);
    index += 1;
  }
}
