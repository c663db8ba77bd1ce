// The samples of a data source with their label names, before splitting. Samples are packed as they are added, so a
// million take about 40 MB.

import path from 'node:path';
import { type Column, CountList, eachOf, PieceList, TextList } from '@thaw/common/data/columns.ts';
import { type SplitName, type TimeRange, timeRangeMilliseconds, timeRangeOf } from '@thaw/common/data/manifest.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import { unifySpellings } from '@thaw/common/text/same-name.ts';

export interface SampleListing {
  readonly samples: SampleList;
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
  /** Set if the samples are chunks of one text. */
  readonly areParts?: true;
  /** Set if each sample is a text pair, encoded by joinQuestion(). */
  readonly arePairs?: true | undefined;
  /** The labels that have a 0/1 column or a position in multi-hot vectors. The table has no value for any other label. */
  readonly labelColumns?: readonly string[] | undefined;
}

export interface ListedSample {
  /** A unique and stable id: the path relative to the source's root, or the id in the CSV. */
  readonly id: string;
  /** Absolute path of the file. */
  readonly file: string;
  readonly label: string;
  /** The sample's group. All samples of a group go into the same split. */
  readonly group?: string;
  /** A group inferred from a detected column, a repeated id or shared text, used if the job names no group column. */
  readonly likelyGroup?: string;
  /** The sample's values in further detected group columns, by column name. */
  readonly otherGroups?: Readonly<Record<string, string>>;
  /** The sample's split, from split folders or a split column. */
  readonly set?: SplitName;
  /** The sample's time range, if it is not the whole file. */
  readonly timeRange?: TimeRange;
  /** Byte offset of the sample, if it is a byte range of its file. */
  readonly offset?: number;
  /** Length of the byte range. */
  readonly bytes?: number;
  /** Packed annotations. Their classes are indices into the list's `annotationClasses`. */
  readonly regions?: Uint8Array;
}

/** The labels of a whole dataset. */
export interface LabelColumn {
  /** The distinct labels. */
  readonly labels: readonly string[];
  /** The CSV delimiter; absent for other formats, and if several files use different delimiters. */
  readonly separator?: string | undefined;
  /** Returns the location of a label's first occurrence, for messages: `table:line`, or the sample's file. */
  locationOf(label: string): string;
}

/** A table row that is skipped because it is invalid or lacks a required value. */
export interface IncompleteRow {
  /** The sample's id, or the file and line if the row has no id. */
  readonly id: string;
  /** Name of the column without a value. */
  readonly column?: string;
  /** The error message of an invalid row, starting with its location. */
  readonly problem?: string;
  /** Absent for formats without lines. */
  readonly line?: number | undefined;
  /** A trailing clause that explains why the value is required, if it is not required of every sample. */
  readonly why?: string;
}

/** A table that samples were read from, with the line number of each sample. */
export interface SourceTable {
  readonly file: string;
  readonly lines: Column<number>;
  readonly separator?: string | undefined;
}

export class SampleList implements Column<ListedSample>, LabelColumn {
  /** Ids of listed samples whose files are missing. */
  readonly missing: string[] = [];
  /** The classes of those samples and of misplaced labels, once per sample, apart from held-out ones. */
  missingClasses: string[] = [];
  /** Where missing files were looked for, as a phrase to follow "searched". */
  searched: string | undefined;
  /** Rows that are skipped because they are invalid or lack a required value. */
  readonly lacking: IncompleteRow[] = [];
  /**
   * Texts with wrong label offsets, conversations without an assistant reply, and action segments that do not fit their
   * videos. Each `reason` completes a sentence that starts with the id.
   */
  readonly misplaced: { readonly id: string; readonly reason: string }[] = [];
  /** Number of listed action segments, including those that do not fit; 0 for other tasks. */
  segmentCount = 0;
  /** The tables that the samples were read from, in order; empty for folder datasets. */
  readonly lists: SourceTable[] = [];
  /** Name of the label writer for this dataset's format; absent if there is none. */
  labelForm: string | undefined;
  /** Name of the automatically detected column that supplies `likelyGroup`. */
  groupColumn: string | undefined;
  /** How the reader inferred `likelyGroup`, as a phrase to follow "groups" in a message: `from the column "user"`. */
  likelyGroupSource: string | undefined;
  readonly #root: string;
  readonly #ids = new TextList();
  /** File paths; empty if a sample's id is its path relative to the root. */
  readonly #files = new TextList();
  readonly #labels = new NameList();
  /** Group of each sample; empty if it has none. Splits are stored the same way. */
  readonly #groups = new NameList();
  readonly #likelyGroups = new NameList();
  /** As JSON. */
  readonly #otherGroups = new NameList();
  readonly #splits = new NameList();
  /**
   * Start and end of each time range in milliseconds, interleaved. Either all samples have a time range, or none has.
   */
  readonly #timeRanges = new CountList();
  /** Byte offsets of samples that are byte ranges of files. Either all samples have one, or none has. */
  readonly offsets: number[] = [];
  /** Lengths of the byte ranges. */
  readonly lengths: number[] = [];
  /** Class names of the annotations, by class index. */
  annotationClasses: readonly string[] = [];
  /** The keypoint definition; absent if objects have no keypoints. */
  skeleton: Skeleton | undefined;
  readonly #annotations = new PieceList();

  /** `root`: the folder that contains most of the files. */
  constructor(root: string, samples: Iterable<ListedSample> = []) {
    this.#root = root === path.sep ? root : root + path.sep;
    for (const sample of samples) this.push(sample);
  }

  get length(): number {
    return this.#ids.length;
  }

  get hasAnnotations(): boolean {
    return this.#annotations.length > 0;
  }

  /** The distinct labels. */
  get labels(): readonly string[] {
    return [...new Set(this.#labels.names)];
  }

  get separator(): string | undefined {
    const [first, ...others] = this.lists.map(({ separator }) => separator);
    return others.every((separator) => separator === first) ? first : undefined;
  }

  locationOf(label: string): string {
    let index = 0;
    while (index < this.length && this.#labels.at(index) !== label) index += 1;
    const listed = this.at(index)?.file ?? this.#root;
    for (const { file, lines } of this.lists) {
      if (index < lines.length) return `${file}:${lines.at(index)}`;
      index -= lines.length;
    }
    return listed;
  }

  push(sample: ListedSample): void {
    const { id, file, label, group = '', likelyGroup = '', otherGroups, set, timeRange, regions, ...piece } = sample;
    this.#ids.push(id);
    this.#files.push(file === this.#root + id ? '' : file);
    this.#labels.push(label);
    this.#groups.push(group);
    this.#likelyGroups.push(likelyGroup);
    this.#otherGroups.push(otherGroups ? JSON.stringify(otherGroups) : '');
    this.#splits.push(set ?? '');
    if (piece.offset !== undefined) {
      this.offsets.push(piece.offset);
      this.lengths.push(piece.bytes ?? 0);
    }
    if (regions) this.#annotations.push(regions);
    if (!timeRange) return;
    for (const time of timeRangeMilliseconds(timeRange)) this.#timeRanges.push(Math.round(time));
  }

  at(index: number): ListedSample | undefined {
    const id = this.#ids.at(index);
    if (id === undefined) return undefined;
    const [group, likelyGroup, set] = [this.#groups, this.#likelyGroups, this.#splits].map((list) => list.at(index));
    const otherGroups = this.#otherGroups.at(index);
    return {
      id,
      file: this.#files.at(index) || this.#root + id,
      label: this.#labels.at(index),
      ...(group && { group }),
      ...(likelyGroup && { likelyGroup }),
      ...(otherGroups && { otherGroups: JSON.parse(otherGroups) }),
      ...(set && { set: set as SplitName }),
      ...(this.timeRanges && { timeRange: timeRangeOf(this, index) as TimeRange }),
      ...(this.offsets.length > 0 && { offset: this.offsets[index] as number, bytes: this.lengths[index] as number }),
      ...(this.hasAnnotations && { regions: this.#annotations.at(index) as Uint8Array }),
    };
  }

  [Symbol.iterator](): Iterator<ListedSample> {
    return eachOf(this);
  }

  /** Ids of the samples, in the order in which they were added. */
  get ids(): TextList {
    return this.#ids;
  }

  /** The time ranges in milliseconds, in the manifest's layout. */
  get timeRanges(): Uint32Array | undefined {
    return this.#timeRanges.length === 0 ? undefined : this.#timeRanges.packed();
  }

  get files(): Column<string> {
    const { length } = this;
    const at = (index: number): string | undefined =>
      index < length ? this.#files.at(index) || this.#root + this.#ids.at(index) : undefined;
    return { length, at, [Symbol.iterator]: () => eachOf({ length, at }) };
  }

  /** Returns the name of a sample's tar member, or the path of its file, relative to the root if it is inside. */
  nameOf({ id, file, offset }: ListedSample): string {
    if (offset !== undefined) return id;
    return file.startsWith(this.#root) ? file.slice(this.#root.length) : file;
  }

  /** Renames labels. */
  rename(nameOf: (label: string) => string): void {
    this.#labels.names = this.#labels.names.map(nameOf);
    this.missingClasses = this.missingClasses.map(nameOf);
  }

  /** Merges class or group names that differ only in Unicode normalization, whitespace or invisible characters. */
  mergeEquivalentNames(): void {
    this.#labels.names = unifySpellings(this.#labels.names);
    this.#groups.names = unifySpellings(this.#groups.names);
    this.#likelyGroups.names = unifySpellings(this.#likelyGroups.names);
    this.annotationClasses = unifySpellings(this.annotationClasses);
  }
}

/** Returns the manifest's time range column, if the samples have time ranges. */
export function timeRangesOf(samples: readonly ListedSample[]): { readonly timeRanges?: readonly number[] } {
  const timeRanges = samples.flatMap(({ timeRange }) => (timeRange ? timeRangeMilliseconds(timeRange) : []));
  return timeRanges.length === 0 ? {} : { timeRanges };
}

/** A list of names that often repeat, each stored once. */
class NameList {
  names: string[] = [];
  readonly #indices = new Map<string, number>();
  /** The index into `names` of each entry. */
  readonly #chosen = new CountList();

  push(name: string): void {
    let index = this.#indices.get(name);
    if (index === undefined) {
      index = this.names.push(name) - 1;
      this.#indices.set(name, index);
    }
    this.#chosen.push(index);
  }

  at(index: number): string {
    return this.names[this.#chosen.at(index) ?? -1] as string;
  }
}
