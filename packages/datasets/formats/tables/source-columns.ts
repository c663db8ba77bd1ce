// Detects columns that identify a sample's source, such as a recording, session or patient, whatever their names. Such
// a column has many values and several files per value. Samples from one source are correlated and belong in one split.

import path from 'node:path';
import { CountList } from '@thaw/common/data/columns.ts';
import { textKey } from '@thaw/common/text/text-key.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { sourceEvidence } from '../../splits/source-names.ts';
import {
  columnKey,
  fillsTemplate,
  groupColumnNames,
  isNamedLike,
  isReviewColumn,
  isTimeColumn,
  type TableColumns,
} from './column-names.ts';
import type { CsvRows } from './table-rows.ts';

/** Minimum number of distinct values in a group column: one per split. */
const valuesMin = 3;
/** The minimum for a column with an unknown name, and the count that is strong evidence of a source column. */
const [unknownMin, manyValues] = [5, 10];
/** Maximum mean number of contiguous runs per value for a table to count as sorted by that column. */
const runsMax = 1.5;
/** Minimum fraction of files that must share their value with another file, if the column name is unknown. */
const sharedMin = 0.25;
/** Minimum accuracy of predicting the value from the class, or the reverse, for the column to count as a label. */
const predictabilityMin = 0.95;
/**
 * A column can be a finer-grained label only if it has fewer values per class, or more files per value, than these
 * limits.
 */
const [valuesPerClassMin, filesPerValueMax] = [5, 50];

export interface SourceOptions {
  readonly of: SampleFiles;
  /** Whether labels are classes. */
  readonly hasClasses: boolean;
}

/**
 * Uses the best source column as the group column, and lists the others that relate its groups. Inline texts often share
 * attributes, so for them only a known column name counts.
 */
export function withSources(columns: TableColumns, list: CsvRows, options: SourceOptions): TableColumns {
  const isPresplit = columns.split !== undefined;
  const found = sourceColumns(list, columns, options).filter(({ isKnown }) => isKnown || !columns.hasInlineSamples);
  const best = found.find(({ rank }) => rank >= (isPresplit ? 2 : 1));
  if (best) {
    const others = found.filter(({ rank, keys }) => rank >= 2 && !isWithin(keys, best.keys));
    return { ...columns, likelyGroup: best.position, otherGroups: others.map(({ position }) => position) };
  }
  if (!found[0] || isPresplit) return columns;
  const name = list.header[found[0].position];
  const warning = `"${name}" is read as an attribute; if it names a person or a recording, set data.split.group: "${name}"`;
  return { ...columns, warnings: [...columns.warnings, warning] };
}

/** Returns a row's values in the further group columns, by column name. */
export function otherGroupsIn(
  values: readonly string[],
  header: readonly string[],
  { otherGroups = [] }: TableColumns,
) {
  const entries = otherGroups.flatMap((position) => (values[position] ? [[header[position], values[position]]] : []));
  return entries.length > 0 && { otherGroups: Object.fromEntries(entries) as Record<string, string> };
}

interface SourceColumn {
  /** Index of the column. */
  readonly position: number;
  /** Whether the column has a common group name, such as "patient" or "session". */
  readonly isKnown: boolean;
  /** Strength of the evidence. At 0 the column may be a mere attribute, which is no reason to group samples. */
  readonly rank: 0 | 1 | 2 | 3;
  /** Number of different values. */
  readonly values: number;
  /** A hash of each file's value; 0 for an empty value. */
  readonly keys: Uint32Array;
}

/** The columns that name sources, the best one first. */
function sourceColumns({ header, rows }: CsvRows, known: TableColumns, { of, hasClasses }: SourceOptions) {
  const label = hasClasses ? known.label : undefined;
  const indices = unassignedColumns(header, known);
  if (indices.length === 0) return [];
  const columns = indices.map((columnIndex) => ({
    position: columnIndex,
    keys: new CountList(),
    areNumbers: true,
    areFiles: true,
  }));
  const [classes, files] = [new CountList(), new Set<number>()];
  for (const { values } of rows) {
    // Time ranges of one file are always in the same split.
    const before = files.size;
    if (known.timeRange && files.add(textKey(values[known.path] ?? '')).size === before) continue;
    classes.push(label === undefined ? 0 : keyOf(values[label]));
    for (const column of columns) {
      const value = values[column.position] ?? '';
      column.keys.push(keyOf(value));
      if (value === '') continue;
      column.areNumbers &&= /^-?\d+([.,]\d+)?$/.test(value);
      column.areFiles &&= of.extensions.has(path.extname(value).toLowerCase());
    }
  }
  const found = columns.flatMap(({ position, keys, ...kind }): SourceColumn[] => {
    const isKnown = groupColumnNames.has(columnKey(header[position] as string));
    const column = { position, isKnown, keys: keys.packed() };
    const stats = statsOf(column.keys);
    const [rank] = [rankOf(stats, { ...kind, isKnown }), rankByName(stats, header[position] as string)]
      .filter((one) => one !== null)
      .sort((a, b) => b - a);
    if (rank === undefined || (label !== undefined && isLabel(column, stats.values, classes.packed()))) return [];
    return [{ ...column, rank, values: stats.values }];
  });
  return preferCoarser(found.sort((a, b) => b.rank - a.rank || b.values - a.values));
}

/** Returns the indices of the columns that have no other role, by use or by name. */
function unassignedColumns(
  header: readonly string[],
  { path: file, label, id, split, timeRange }: TableColumns,
): number[] {
  const used = new Set([file, label, id, split, timeRange?.start, timeRange?.end]);
  const isOther = (name: string): boolean =>
    isNamedLike(name, 'label', 'split') ||
    isTimeColumn(name) ||
    isReviewColumn(name, header) ||
    fillsTemplate(name, header[label ?? -1]);
  return [...header.keys()].filter((index) => !used.has(index) && !isOther(header[index] as string));
}

/** Whether all samples with the same value of `inner` have the same one of `outer`. */
function isWithin(inner: Uint32Array, outer: Uint32Array): boolean {
  const known = new Map<number, number>();
  return inner.every((key, index) => {
    const other = outer[index] as number;
    const first = known.get(key) ?? other;
    known.set(key, first);
    return key === 0 || first === other;
  });
}

/** Returns the accuracy of predicting the second column from `by`, using the most frequent value for each key. */
function predictability(by: Uint32Array, target: Uint32Array): number {
  const counts = new Map<number, Map<number, number>>();
  let filled = 0;
  for (const [index, key] of by.entries()) {
    if (key === 0) continue;
    filled += 1;
    const histogram = counts.get(key) ?? new Map<number, number>();
    const other = target[index] as number;
    counts.set(key, histogram.set(other, (histogram.get(other) ?? 0) + 1));
  }
  let correct = 0;
  for (const histogram of counts.values()) correct += Math.max(...histogram.values());
  return correct / Math.max(1, filled);
}

/** Prefers a known column that contains the best one hierarchically, such as patients over their sessions. */
function preferCoarser(sources: SourceColumn[]): SourceColumn[] {
  const [best] = sources;
  if (!best) return [];
  const wider = sources.filter(
    ({ isKnown, values, keys }) => isKnown && values >= manyValues && isWithin(best.keys, keys),
  );
  const widest = wider.reduce((most, one) => (one.values < most.values ? one : most), best);
  return [widest, ...sources.filter((one) => one !== widest)];
}

interface ColumnStats {
  readonly files: number;
  readonly values: number;
  /** Number of files that share their value with another one. */
  readonly shared: number;
  /** Mean number of contiguous runs per value, over the values with several files. */
  readonly runs: number;
}

function statsOf(keys: Uint32Array): ColumnStats {
  const sorted = keys.slice().sort();
  let [filled, values, alone, runs] = [0, 0, 0, 0];
  for (let i = 0; i < keys.length; i++) {
    if (keys[i] !== 0 && keys[i] !== keys[i - 1]) runs += 1;
    if (sorted[i] === 0) continue;
    filled += 1;
    if (sorted[i] === sorted[i - 1]) continue;
    values += 1;
    if (sorted[i] !== sorted[i + 1]) alone += 1;
  }
  return { files: keys.length, values, shared: filled - alone, runs: (runs - alone) / Math.max(1, values - alone) };
}

interface Kind {
  readonly isKnown: boolean;
  /** Whether all values are numbers, which may be measurements. */
  readonly areNumbers: boolean;
  /** Whether all values name files, from which the samples were probably extracted. */
  readonly areFiles: boolean;
}

function rankOf({ files, values, shared, runs }: ColumnStats, kind: Kind): SourceColumn['rank'] | null {
  if (values < valuesMin || shared === 0) return null;
  const isContiguous = runs <= runsMax;
  if (kind.isKnown) return isContiguous ? 3 : 2;
  if (shared < sharedMin * files || values < unknownMin) return null;
  if (isContiguous) return values >= manyValues ? 3 : 2;
  if (kind.areFiles) return 2;
  if (kind.areNumbers) return null;
  return values >= manyValues ? 1 : 0;
}

function rankByName({ files, values, shared }: ColumnStats, name: string): SourceColumn['rank'] | null {
  const evidence = sourceEvidence(name);
  if (evidence === null || values < valuesMin || shared < sharedMin * files) return null;
  if (evidence === 'source') return 2;
  return evidence === 'identifier' && values >= unknownMin ? 1 : 0;
}

/** Whether a column restates the class, a superclass or a subclass, allowing for a few errors. */
function isLabel({ keys, isKnown }: Pick<SourceColumn, 'keys' | 'isKnown'>, values: number, classes: Uint32Array) {
  const isFiner = values < valuesPerClassMin * new Set(classes).size || keys.length > filesPerValueMax * values;
  return (
    isFiner &&
    (predictability(classes, keys) >= predictabilityMin ||
      (!isKnown && predictability(keys, classes) >= predictabilityMin))
  );
}

function keyOf(value = ''): number {
  // The upper 32 bits of the hash; 0 is reserved for an empty value.
  return value === '' ? 0 : Math.floor(textKey(value) / 2 ** 21) || 1;
}
