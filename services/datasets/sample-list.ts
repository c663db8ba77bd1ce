// The samples of a data source as its reader returns them: each with the name of its label, before they are divided
// into sets. They are packed one by one as they come, so that a million take some 40 MB.

import path from 'node:path';
import { type Column, CountList, eachOf, PieceList, TextList } from '@thaw/common/data/columns.ts';
import { type SplitName, type Stretch, stretchOf, stretchTimes } from '@thaw/common/data/manifest.ts';
import type { Skeleton } from '@thaw/common/data/skeleton.ts';
import { oneSpelling } from '@thaw/common/text/same-name.ts';

export interface Listed {
  readonly samples: SampleList;
  /** What the user must not overlook, one sentence each. */
  readonly warnings: readonly string[];
  /** Set when the samples are parts of one text. */
  readonly areParts?: true;
  /** Set when each sample is two texts that are judged together, as joinQuestion() puts them. */
  readonly arePairs?: true | undefined;
}

export interface ListedSample {
  /** A unique and stable id: the path relative to the source's root, or the id in the CSV. */
  readonly id: string;
  /** Absolute path of the file. */
  readonly file: string;
  readonly label: string;
  /** The sample's group. Samples of one group are never divided among sets. */
  readonly group?: string;
  /** Value of a column that is called `group`, where the job names no group column. */
  readonly likelyGroup?: string;
  /** The sample's set, from explicit folders or a split column. */
  readonly set?: SplitName;
  /** The stretch of its file that the sample consists of, where that is not the whole file. */
  readonly stretch?: Stretch;
  /** First byte of the sample, where it is a piece of its file. */
  readonly offset?: number;
  /** Length of such a piece. */
  readonly bytes?: number;
  /** Labelled regions, packed by regions.ts. Their classes are indices into the list's `regionNames`. */
  readonly regions?: Uint8Array;
}

/** What is known of all labels together. */
export interface LabelColumn {
  /** All different labels, each once. */
  readonly labels: readonly string[];
  /** The character between the list's columns; absent for folders, for other lists, and where several lists differ. */
  readonly separator?: string | undefined;
  /** The first place where a label occurs, for messages: the list with its line, or the file. */
  placeOf(label: string): string;
}

/** A row that is left out of its list, because it lacks a value that every sample of the list needs. */
export interface LackingRow {
  /** The sample's id, or the list with its line where the row has none. */
  readonly id: string;
  /** Name of the column without a value. */
  readonly column: string;
  /** Absent for lists without lines. */
  readonly line?: number | undefined;
  /** Why the value is needed, as the end of a sentence, where not every sample needs it. */
  readonly why?: string;
}

/** A list that samples come from, one in each line. */
export interface ReadList {
  readonly file: string;
  readonly lines: Column<number>;
  readonly separator?: string | undefined;
}

export class SampleList implements Column<ListedSample>, LabelColumn {
  /** Ids of listed samples whose files are missing. */
  readonly missing: string[] = [];
  readonly lacking: LackingRow[] = [];
  /**
   * Texts whose labels are not where the list says, conversations without an answer, and moments that do not fit their
   * videos: their ids, and what was found, as the end of a sentence.
   */
  readonly misplaced: { readonly id: string; readonly reason: string }[] = [];
  /** Number of listed moments, with those that do not fit; 0 where samples have none. */
  momentCount = 0;
  /** The lists of the samples, in their order; none where samples lie in folders. */
  readonly lists: ReadList[] = [];
  /** What writes labels in the form that these have, by its name; absent where nothing does. */
  labelForm: string | undefined;
  /** Name of the column that the likely groups come from. */
  groupColumn: string | undefined;
  /** Where the list's reader has found the likely groups: words for them that follow "groups" in a message. */
  alike: string | undefined;
  readonly #root: string;
  readonly #ids = new TextList();
  /** Paths of the files; empty where a sample's id is its path below the root. */
  readonly #files = new TextList();
  readonly #labels = new NameList();
  /** Groups of the samples; empty where a sample has none, as are sets. */
  readonly #groups = new NameList();
  readonly #likelyGroups = new NameList();
  readonly #sets = new NameList();
  /**
   * Milliseconds of the stretches, start and end in turn. It is empty where samples are whole files, which all are, or
   * none.
   */
  readonly #stretches = new CountList();
  /** First bytes of samples that are pieces of files. Either all samples have one, or none has. */
  readonly offsets: number[] = [];
  /** Lengths of such pieces. */
  readonly lengths: number[] = [];
  /** Names of the classes in regions, by the numbers that regions use. */
  regionNames: readonly string[] = [];
  /** The points of each object; absent where objects have none. */
  skeleton: Skeleton | undefined;
  readonly #regions = new PieceList();

  /** `root`: the folder that contains most of the files. */
  constructor(root: string, samples: Iterable<ListedSample> = []) {
    this.#root = root === path.sep ? root : root + path.sep;
    for (const sample of samples) this.push(sample);
  }

  get length(): number {
    return this.#ids.length;
  }

  /** The labels of all samples, each once. */
  get labels(): readonly string[] {
    return [...new Set(this.#labels.names)];
  }

  get separator(): string | undefined {
    const [first, ...others] = this.lists.map(({ separator }) => separator);
    return others.every((separator) => separator === first) ? first : undefined;
  }

  placeOf(label: string): string {
    let place = 0;
    while (place < this.length && this.#labels.at(place) !== label) place += 1;
    const listed = this.at(place)?.file ?? this.#root;
    for (const { file, lines } of this.lists) {
      if (place < lines.length) return `${file}:${lines.at(place)}`;
      place -= lines.length;
    }
    return listed;
  }

  push({ id, file, label, group = '', likelyGroup = '', set, stretch, regions, ...piece }: ListedSample): void {
    this.#ids.push(id);
    this.#files.push(file === this.#root + id ? '' : file);
    this.#labels.push(label);
    this.#groups.push(group);
    this.#likelyGroups.push(likelyGroup);
    this.#sets.push(set ?? '');
    if (piece.offset !== undefined) {
      this.offsets.push(piece.offset);
      this.lengths.push(piece.bytes ?? 0);
    }
    if (regions) this.#regions.push(regions);
    if (!stretch) return;
    for (const time of stretchTimes(stretch)) this.#stretches.push(Math.round(time));
  }

  at(place: number): ListedSample | undefined {
    const id = this.#ids.at(place);
    if (id === undefined) return undefined;
    const [group, likelyGroup, set] = [this.#groups, this.#likelyGroups, this.#sets].map((list) => list.at(place));
    return {
      id,
      file: this.#files.at(place) || this.#root + id,
      label: this.#labels.at(place),
      ...(group && { group }),
      ...(likelyGroup && { likelyGroup }),
      ...(set && { set: set as SplitName }),
      ...(this.stretches && { stretch: stretchOf(this, place) as Stretch }),
      ...(this.offsets.length > 0 && { offset: this.offsets[place] as number, bytes: this.lengths[place] as number }),
      ...(this.#regions.length > 0 && { regions: this.#regions.at(place) as Uint8Array }),
    };
  }

  [Symbol.iterator](): Iterator<ListedSample> {
    return eachOf(this);
  }

  /** Ids of the samples, in the order in which they were added. */
  get ids(): TextList {
    return this.#ids;
  }

  /** Milliseconds of the stretches, in the form of a manifest. */
  get stretches(): Uint32Array | undefined {
    return this.#stretches.length === 0 ? undefined : this.#stretches.packed();
  }

  get files(): Column<string> {
    const at = (place: number): string | undefined => this.at(place)?.file;
    const { length } = this;
    return { length, at, [Symbol.iterator]: () => eachOf({ length, at }) };
  }

  /** Gives labels other names. */
  rename(nameOf: (label: string) => string): void {
    this.#labels.names = this.#labels.names.map(nameOf);
  }

  /** Joins classes, and groups, that are spelled in two ways. */
  useOneSpelling(): void {
    this.#labels.names = oneSpelling(this.#labels.names);
    this.#groups.names = oneSpelling(this.#groups.names);
    this.#likelyGroups.names = oneSpelling(this.#likelyGroups.names);
    this.regionNames = oneSpelling(this.regionNames);
  }
}

/** The manifest's column of stretches, where the samples have them. */
export function stretchesOf(samples: readonly ListedSample[]): { readonly stretches?: readonly number[] } {
  const stretches = samples.flatMap(({ stretch }) => (stretch ? stretchTimes(stretch) : []));
  return stretches.length === 0 ? {} : { stretches };
}

/** A list of names that often repeat, each stored once. */
class NameList {
  names: string[] = [];
  readonly #places = new Map<string, number>();
  readonly #chosen = new CountList();

  push(name: string): void {
    let place = this.#places.get(name);
    if (place === undefined) {
      place = this.names.push(name) - 1;
      this.#places.set(name, place);
    }
    this.#chosen.push(place);
  }

  at(place: number): string {
    return this.names[this.#chosen.at(place) ?? -1] as string;
  }
}
