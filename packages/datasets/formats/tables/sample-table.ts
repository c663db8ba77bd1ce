// Reads a table of samples (CSV, TSV, JSON or Parquet), using the columns that open-table.ts finds. Paths are
// relative to the table's folder, or are matched to files by name. Invalid rows are reported with their line number.

import path from 'node:path';
import type { TextList } from '@thaw/common/data/columns.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import { SampleList, type SampleListing, type SourceTable } from '../../sample-list.ts';
import { resolveListed, storageOf } from '../../storage/mounts.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { videoDuration } from '../actions/video-durations.ts';
import { nameClasses } from '../joins/class-list.ts';
import { DatasetFiles } from '../joins/dataset-files.ts';
import { listedFiles } from '../joins/listed-files.ts';
import { isMinusOneUnlabeled } from '../shared/minus-one.ts';
import type { TableColumns } from './column-names.ts';
import { listRows, type TableReadOptions } from './list-rows.ts';
import { completeRows, requireCompleteRows } from './missing.ts';
import { openTable, trainingLabelsOf } from './open-table.ts';
import { rejectVideos } from './reject-videos.ts';
import { withoutRepeatedRows } from './repeated-rows.ts';
import { withSources } from './source-columns.ts';
import { type CsvRows, firstRows, type Row } from './table-rows.ts';
import { areRangesInFiles, probeUnit, type SecondsOf } from './time-ranges.ts';
import { accountForTable } from './unused-columns.ts';

interface IdSource {
  /** The folder that paths are relative to. */
  readonly root: string;
  /** For each sample, "LINE.N" if it is the Nth JSON object on its line; empty if it is the first. */
  readonly locations: TextList;
  /** Name of the column that the ids come from. */
  readonly column: string;
}

/** Reads a table of samples. Throws SourceNotFound or DataInvalid. */
export async function readSampleTable(file: string, field: string, given: TableReadOptions): Promise<SampleListing> {
  const { ledger = new InputLedger(), dataset = DatasetFiles.near(file) } = given;
  const reading = { ...given, ledger, dataset };
  const { of, group, mayMiss, remote, labels, modelClasses } = reading;
  const opened = await openTable(file, field, reading);
  const { list, tags, notices, labelColumns } = opened;
  const known = given.ignoresSplits ? { ...opened.known, split: undefined } : opened.known;
  const { header, rows } = list;
  const completeTable = { ...list, rows: completeRows(rows, known) };
  const hasListedFiles = !remote && !known.hasInlineSamples;
  const pathOf = ({ values }: Row): string => path.resolve(path.dirname(file), values[known.path] ?? '');
  if (hasListedFiles) await storageOf(file).include(() => Array.from(completeTable.rows, pathOf));
  const files = hasListedFiles ? listedFiles({ ...completeTable, file, column: known.path, dataset }, reading) : null;
  if (files && field.startsWith('spec.'))
    rejectVideos({ ...completeTable, file, column: known.path, dataset }, files, reading);
  const mayGroup = field === 'spec.data.source' && group === undefined && known.likelyGroup === undefined;
  const hasClasses = labelRules(labels).stored === 'class';
  const found = mayGroup ? withSources(known, completeTable, { of, hasClasses }) : known;
  // Times that are part of the file names are no ranges, and need no warning.
  const { columns, warnings: columnWarnings } = files?.match?.areTrimmed
    ? { columns: { ...found, timeRange: undefined }, warnings: found.warnings.slice(known.warnings.length) }
    : await withCheckedTimes(found, { ...completeTable, file }, async (row) => {
        if (!files) return null;
        const video = files.find(row) ?? resolveListed(path.dirname(file), row.values[known.path] as string);
        return video === null ? null : videoDuration(video, reading);
      });
  if (remote && columns.hasInlineSamples) {
    const found = `${file} contains inline ${of.noun}s`;
    throw new ThawError(
      'NotSupported',
      `${field}: ${found}, which a web server's table cannot have; download it, and use file:PATH`,
    );
  }
  const root = remote?.root ?? path.dirname(file);
  accountForTable(list, columns, { file, ledger, of, match: files?.match });
  const skipsMinusOne = async (): Promise<boolean> =>
    hasClasses && isMinusOneUnlabeled((await given.trainingLabels?.()) ?? trainingLabelsOf([opened]), reading);
  const table = { file, root, list, columns, tags, files, skipsMinusOne };
  const { read, locations, unlabeled } = await listRows(table, reading);
  if (columns.likelyGroup !== undefined) read.groupColumn = header[columns.likelyGroup];
  if (tags) read.annotationClasses = tags.names;
  const once = columns.hasInlineSamples
    ? read
    : withoutRepeatedRows(read, { list, root, ledger, warnings: columnWarnings });
  const idColumn = header[columns.id ?? -1];
  const samples = idColumn === undefined ? once : withUniqueIds(once, { root, locations, column: idColumn });
  if (columns.hasInlineSamples) describeTextGroups(samples);
  if (!mayMiss && (!given.mayLackValues || samples.length === 0)) requireCompleteRows(samples, file);
  if (idColumn !== undefined) requireUniqueIds(samples);
  if (group !== undefined && columns.split !== undefined) requireWholeGroups(samples);
  samples.labelForm = list.labelForm;
  // A model that was trained on a dataset's folder has the names from its class list.
  if (modelClasses?.length && hasListedFiles && !given.dataset)
    await nameClasses(samples, {
      dataset,
      ledger,
      modelClasses,
      encoding: given.encoding,
      column: header[columns.label ?? -1] ?? '',
    });
  const warnings = [...notices, ...columnWarnings];
  const arePairs = columns.textPair === undefined ? undefined : true;
  if (samples.length + samples.missing.length + samples.lacking.length > 0)
    return { samples, warnings, arePairs, labelColumns };
  const hasRows = firstRows(rows, 1).length > 0;
  const problem = unlabeled > 0 ? 'no row with a label' : hasRows ? 'no usable row' : 'no row below its header';
  throw new ThawError('DataInvalid', `${field}: ${file} has ${problem}`);
}

/**
 * Ignores the time columns if they refer to a longer video from which the files were already trimmed. Throws DataInvalid
 * if they are ranges within the files, but not in seconds.
 */
async function withCheckedTimes(
  columns: TableColumns,
  table: CsvRows & { readonly file: string },
  durationOf: SecondsOf,
): Promise<{ readonly columns: TableColumns; readonly warnings: readonly string[] }> {
  const { timeRange, warnings } = columns;
  if (!timeRange) return { columns, warnings };
  const durations = new Map<string | undefined, Promise<number | null>>();
  const secondsOf: SecondsOf = (row) => {
    const seconds = durations.get(row.values[columns.path]) ?? durationOf(row);
    durations.set(row.values[columns.path], seconds);
    return seconds;
  };
  const timed = { ...columns, timeRange };
  const problem = await probeUnit(table, timed, secondsOf);
  const areWithinFiles = timeRange.isCertain || (await areRangesInFiles(table.rows, timed, secondsOf));
  if (areWithinFiles === true) {
    if (problem?.isFatal) throw new ThawError('DataInvalid', `${table.file}: ${problem.text}`);
    return { columns, warnings: problem ? [...warnings, problem.text] : warnings };
  }
  const [start, end] = [table.header[timeRange.start], table.header[timeRange.end]];
  const remedy = `to use them as time ranges, set data.columns: {start: "${start}", end: "${end}"}`;
  const advice = problem?.unit ? `; if they are not: ${problem.text}` : problem?.isFatal ? '' : `; ${remedy}`;
  const why =
    areWithinFiles === null ? 'no file reports its duration' : 'the files are shorter and seem to be trimmed already';
  const warning = `using whole files and ignoring the times in "${start}" and "${end}", because ${why}${advice}`;
  return { columns: { ...columns, timeRange: undefined }, warnings: [...warnings, warning] };
}

/** Rejects a repeated id that is not explained by a repeated row. */
function requireUniqueIds({ ids, lists }: SampleList): void {
  if (!mayRepeat(ids)) return;
  const { file, lines } = lists[0] as SourceTable;
  const firstLines = new Map<string, number>();
  let index = 0;
  for (const id of ids) {
    const [line, first] = [lines.at(index) as number, firstLines.get(id)];
    if (first !== undefined)
      throw new ThawError('DataInvalid', `${file}:${line}: the id "${id}" is also on line ${first}`);
    firstLines.set(id, line);
    index += 1;
  }
}

function requireWholeGroups(samples: SampleList): void {
  const { file, lines } = samples.lists[0] as SourceTable;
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

/**
 * If ids repeat, returns the samples with unique ids and the original ids as groups. Otherwise returns them unchanged.
 * These samples stay in one split, like samples with the same "group" value.
 */
export function withUniqueIds(samples: SampleList, { root, locations, column }: IdSource): SampleList {
  if (!mayRepeat(samples.ids) || new Set(samples.ids).size === samples.length) return samples;
  const table = samples.lists[0] as SourceTable;
  const { file, lines } = table;
  const named = new SampleList(root);
  named.lists.push(table);
  named.searched = samples.searched;
  named.missingClasses = samples.missingClasses;
  named.groupColumn = samples.groupColumn ?? column;
  named.annotationClasses = samples.annotationClasses;
  for (const id of samples.missing) named.missing.push(id);
  for (const row of samples.lacking) named.lacking.push(row);
  let index = 0;
  for (const sample of samples) {
    const { timeRange, offset, likelyGroup = sample.id } = sample;
    const isInline = sample.file === file || offset !== undefined;
    const rowId = `${path.basename(file)}:${locations.at(index) || lines.at(index)}`;
    const baseId = isInline ? rowId : path.relative(root, sample.file);
    const id = timeRange ? `${baseId} ${timeRange.start}-${timeRange.end ?? ''}` : baseId;
    named.push({ ...sample, id, likelyGroup });
    index += 1;
  }
  return named;
}

/**
 * Records that inline texts are grouped by a column, if any value repeats. Such texts have no file names to group by.
 */
export function describeTextGroups(samples: SampleList): void {
  if (samples.groupColumn === undefined) return;
  const known = new Set<string>();
  for (const { likelyGroup } of samples) {
    if (likelyGroup === undefined) continue;
    if (known.has(likelyGroup)) {
      samples.likelyGroupSource = `from the column "${samples.groupColumn}"`;
      return;
    }
    known.add(likelyGroup);
  }
}
