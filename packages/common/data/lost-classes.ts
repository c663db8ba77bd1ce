// Finds a class that has lost most of its samples. The limit for a whole split would let a small class vanish, and the
// metrics would hide that, because its test samples are usually lost too.

import { classesIn } from '../labels/annotations.ts';
import { type LabelKind, labelRules } from '../labels/label-kinds.ts';
import { compareNames } from '../text/compare-names.ts';
import { type BadSampleLimit, badSamplesAllowed } from './bad-sample-limit.ts';
import type { Column } from './columns.ts';
import type { ChunkedVideo } from './manifest.ts';

export interface LostClass {
  readonly name: string;
  readonly bad: number;
  /** The class's samples, including the bad ones. */
  readonly samples: number;
  readonly allowed: number;
}

/** The number of samples by class name. */
export type CountsByName = ReadonlyMap<string, number>;

/** A class may lose this fraction of its samples, or `data.maxBadSamples` if that is larger. */
const lostFractionMax = 0.5;

/** Returns the class with the largest fraction of bad samples, if that is above the limit. */
export function findLostClass(lost: CountsByName, all: CountsByName, limit: BadSampleLimit): LostClass | undefined {
  const maxBadSamples = Math.max(lostFractionMax, limit.maxBadSamples);
  const found = Array.from(lost, ([name, bad]) => {
    const samples = all.get(name) ?? bad;
    return { name, bad, samples, allowed: badSamplesAllowed({ maxBadSamples }, samples) };
  }).filter(({ bad, allowed }) => bad > allowed);
  return found.sort((a, b) => b.bad / b.samples - a.bad / a.samples || compareNames(a.name, b.name))[0];
}

/** Counts class names, in addition to the counts `before`. */
export function countClasses(names: Iterable<string>, before: CountsByName = new Map()): CountsByName {
  const counts = new Map(before);
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return counts;
}

/** Whether the samples have classes. */
export function losesClasses(kind: LabelKind | undefined): boolean {
  const { stored, textLayout } = labelRules(kind);
  return stored !== 'number' && stored !== 'nothing' && textLayout !== 'question';
}

interface LabeledColumns {
  /** In the order of compareNames(). */
  readonly ids: Column<string>;
  readonly labels: ArrayLike<number>;
  readonly regions?: Column<Uint8Array> | undefined;
  readonly classes?: readonly (readonly number[])[];
  /** Set if the rows are chunks of these videos. */
  readonly videos?: readonly ChunkedVideo[] | undefined;
}

/** A damaged video is reported once, by the ID of a chunk, so it counts as lost as a whole. */
function videoOf(id: string): string {
  return id.replace(/ from \d+:\d\d:\d\d$/, '');
}

function wholeVideos({ ids }: LabeledColumns, videos: readonly ChunkedVideo[]): LabeledColumns {
  const named = videos.map(({ rows: [first = 0], segments }) => ({ id: videoOf(ids.at(first) as string), segments }));
  named.sort((one, other) => compareNames(one.id, other.id));
  const tagsOf = ({ segments }: (typeof named)[number]) => [
    ...new Set(segments.flatMap((one) => (one.isIgnored ? [] : one.label))),
  ];
  return { ids: named.map(({ id }) => id), labels: [], classes: named.map(tagsOf) };
}

/** Counts the classes of a split's samples. It has no counts unless losesClasses() holds. */
export class SplitClasses {
  readonly #columns: LabeledColumns;
  readonly #classes: readonly string[];
  readonly #sampleOf: (id: string) => string;
  readonly #byId = new Map<string, readonly string[]>();
  #all: CountsByName | undefined;

  constructor(columns: LabeledColumns, classes: readonly string[], kind: LabelKind | undefined) {
    const counted = columns.videos ? wholeVideos(columns, columns.videos) : columns;
    this.#columns = losesClasses(kind) ? counted : { ids: [], labels: [] };
    this.#sampleOf = labelRules(kind).region === 'segments' ? videoOf : (id) => id;
    this.#classes = classes;
  }

  get all(): CountsByName {
    this.#all ??= countClasses(Array.from({ length: this.#columns.ids.length }, (_, row) => this.#namesAt(row)).flat());
    return this.#all;
  }

  /** The counts of the samples with these ids. */
  of(reported: readonly string[]): CountsByName {
    const ids = [...new Set(reported.map(this.#sampleOf))];
    for (const id of ids) if (!this.#byId.has(id)) this.#byId.set(id, this.#lookUp(id));
    return countClasses(ids.flatMap((id) => this.#byId.get(id) ?? []));
  }

  #lookUp(id: string): readonly string[] {
    const { ids } = this.#columns;
    let [low, high] = [0, ids.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareNames(ids.at(middle) as string, id) < 0) low = middle + 1;
      else high = middle;
    }
    return low < ids.length && ids.at(low) === id ? this.#namesAt(low) : [];
  }

  #namesAt(row: number): readonly string[] {
    const { labels, regions, classes } = this.#columns;
    const annotations = regions?.at(row);
    const indices = classes?.[row] ?? (annotations ? [...classesIn(annotations)] : [labels[row] as number]);
    return indices.flatMap((index) => this.#classes[index] ?? []);
  }
}

/** Describes the loss: `9 of 10 training samples of the class "run"`. */
export function lostClassText({ name, bad, samples }: Omit<LostClass, 'allowed'>, noun = 'training samples'): string {
  return `${bad} of ${samples} ${noun} of the class "${name}"`;
}
