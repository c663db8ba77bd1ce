// Finds the columns that say what samples come from, such as one recording, session or patient, whatever they are
// called: they have many values, and several files for each. Samples of one source are alike and belong into one set.

import path from 'node:path';
import { CountList } from '@thaw/common/data/columns.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { textKey } from '@thaw/common/text/text-key.ts';
import { columnKey, commonThings, type ListColumns, otherTimes, timeKey, usualNames } from './column-names.ts';
import type { CsvRows } from './list-rows.ts';

/** Fewest values of a column that groups samples: one for each set. */
const valuesMin = 3;
/** The same for a column with an unknown name, and how many values speak for sources. */
const [unknownMin, manyValues] = [5, 10];
/** Most times that rows of one source begin anew in a list that has them one after the other. */
const runsMax = 1.5;
/** Least part of the files that share an unknown thing with another file. */
const sharedMin = 0.25;
/** Least part of the samples whose class tells the value, or the other way round, where both say the same. */
const toldMin = 0.95;
/** A column whose values have one class each is a finer label if a class has fewer values, or a value more files. */
const [valuesOfClassMin, filesOfValueMax] = [5, 50];

export interface SourceWishes {
  readonly of: SampleFiles;
  /** Whether labels are classes. */
  readonly hasClasses: boolean;
}

/**
 * Takes the best column of sources as the likely groups, and warns of another one whose samples may lie in several
 * sets. Texts that stand in the list often have traits in common, so that only a known name counts for them.
 */
export function withSources(columns: ListColumns, list: CsvRows, wishes: SourceWishes): ListColumns {
  const isDivided = columns.split !== undefined;
  const found = sourceColumns(list, columns, wishes).filter(({ isKnown }) => isKnown || !columns.holdsSamples);
  const best = found.find(({ rank }) => rank >= (isDivided ? 2 : 1));
  const other = found.find((one) => one !== best && (!best || (one.rank >= 2 && !isWithin(one.keys, best.keys))));
  const name = other && list.header[other.place];
  const said = `samples with the same "${name}" may lie in several sets; data.split.group: "${name}" keeps them together`;
  const warnings = other && !isDivided ? [...columns.warnings, said] : columns.warnings;
  return { ...columns, likelyGroup: best?.place, warnings };
}

interface SourceColumn {
  readonly place: number;
  readonly isKnown: boolean;
  /**
   * How much speaks for it. At 0 it may as well be a trait of the samples, which is no reason to keep them together.
   */
  readonly rank: 0 | 1 | 2 | 3;
  /** Number of different values. */
  readonly values: number;
  /** A number for the value of each file, 0 for an empty one. */
  readonly keys: Uint32Array;
}

/** The columns that name sources, the best one first. */
function sourceColumns({ header, rows }: CsvRows, known: ListColumns, { of, hasClasses }: SourceWishes) {
  const label = hasClasses ? known.label : undefined;
  const places = otherPlaces(header, known);
  if (places.length === 0) return [];
  const columns = places.map((place) => ({ place, keys: new CountList(), areNumbers: true, areFiles: true }));
  const [classes, files] = [new CountList(), new Set<number>()];
  for (const { values } of rows) {
    // Several stretches of one file lie in one set in any case.
    const before = files.size;
    if (known.stretch && files.add(textKey(values[known.path] ?? '')).size === before) continue;
    classes.push(label === undefined ? 0 : keyOf(values[label]));
    for (const column of columns) {
      const value = values[column.place] ?? '';
      column.keys.push(keyOf(value));
      if (value === '') continue;
      column.areNumbers &&= /^-?\d+([.,]\d+)?$/.test(value);
      column.areFiles &&= of.extensions.has(path.extname(value).toLowerCase());
    }
  }
  const found = columns.flatMap(({ place, keys, ...kind }): SourceColumn[] => {
    const isKnown = commonThings.has(columnKey(header[place] as string));
    const column = { place, isKnown, keys: keys.packed() };
    const shape = shapeOf(column.keys);
    const rank = rankOf(shape, { ...kind, isKnown });
    if (rank === null || (label !== undefined && isLabel(column, shape.values, classes.packed()))) return [];
    return [{ ...column, rank, values: shape.values }];
  });
  return widened(found.sort((a, b) => b.rank - a.rank || b.values - a.values));
}

/** Places of the columns that mean nothing else by their use or their name. */
function otherPlaces(header: readonly string[], { path: file, label, id, split, stretch }: ListColumns): number[] {
  const used = new Set([file, label, id, split, stretch?.start, stretch?.end]);
  const names = new Set([...usualNames('label'), ...usualNames('split')].flat());
  const times = new Set([...usualNames('start'), ...usualNames('end')].flat());
  const isOther = (name: string): boolean =>
    names.has(columnKey(name)) || times.has(timeKey(name)) || otherTimes.test(columnKey(name));
  return [...header.keys()].filter((place) => !used.has(place) && !isOther(header[place] as string));
}

/** Whether all samples with the same value of `inner` have the same one of `outer`. */
function isWithin(inner: Uint32Array, outer: Uint32Array): boolean {
  const known = new Map<number, number>();
  return inner.every((key, place) => {
    const other = outer[place] as number;
    const first = known.get(key) ?? other;
    known.set(key, first);
    return key === 0 || first === other;
  });
}

/** Part of the samples whose value of `told` follows from that of `by`, if it is the most frequent one beside that. */
function partTold(by: Uint32Array, told: Uint32Array): number {
  const counts = new Map<number, Map<number, number>>();
  let filled = 0;
  for (const [place, key] of by.entries()) {
    if (key === 0) continue;
    filled += 1;
    const beside = counts.get(key) ?? new Map<number, number>();
    const other = told[place] as number;
    counts.set(key, beside.set(other, (beside.get(other) ?? 0) + 1));
  }
  let right = 0;
  for (const beside of counts.values()) right += Math.max(...beside.values());
  return right / Math.max(1, filled);
}

/** Takes a known thing that has several whole sources, such as a patient with sessions, in place of these. */
function widened(sources: SourceColumn[]): SourceColumn[] {
  const [best] = sources;
  if (!best) return [];
  const wider = sources.filter(
    ({ isKnown, values, keys }) => isKnown && values >= manyValues && isWithin(best.keys, keys),
  );
  const widest = wider.reduce((most, one) => (one.values < most.values ? one : most), best);
  return [widest, ...sources.filter((one) => one !== widest)];
}

interface Shape {
  readonly files: number;
  readonly values: number;
  /** Number of files that share their value with another one. */
  readonly shared: number;
  /** How often rows with the same value begin, on average of the values with several files. */
  readonly runs: number;
}

function shapeOf(keys: Uint32Array): Shape {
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
  /** Whether all values are numbers, which may measure the sample. */
  readonly areNumbers: boolean;
  /** Whether all values are files, which the samples were cut out of. */
  readonly areFiles: boolean;
}

function rankOf({ files, values, shared, runs }: Shape, kind: Kind): SourceColumn['rank'] | null {
  if (values < valuesMin || shared === 0) return null;
  const isFollowing = runs <= runsMax;
  if (kind.isKnown) return isFollowing ? 3 : 2;
  if (shared < sharedMin * files || values < unknownMin) return null;
  if (isFollowing) return values >= manyValues ? 3 : 2;
  if (kind.areFiles) return 2;
  if (kind.areNumbers) return null;
  return values >= manyValues ? 1 : 0;
}

/** Whether a column says the class in other words, or a part or a kind of it, but for a few mistakes. */
function isLabel({ keys, isKnown }: Pick<SourceColumn, 'keys' | 'isKnown'>, values: number, classes: Uint32Array) {
  const isFiner = values < valuesOfClassMin * new Set(classes).size || keys.length > filesOfValueMax * values;
  return isFiner && (partTold(classes, keys) >= toldMin || (!isKnown && partTold(keys, classes) >= toldMin));
}

function keyOf(value = ''): number {
  // The upper half of the key; 0 stands for no value.
  return value === '' ? 0 : Math.floor(textKey(value) / 2 ** 21) || 1;
}
