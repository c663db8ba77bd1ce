// A dataset's index in columnar form: its samples, their labels and their splits, but no sample bytes. The coordinator
// builds it once and stores it as an artifact, which every trainer downloads.

import { createHash } from 'node:crypto';
import { invariant } from '../errors/thaw-error.ts';
import type { LabeledBox } from '../labels/label.ts';
import type { Skeleton } from '../labels/skeleton.ts';
import type { Column, NumberColumn, PieceColumn } from './columns.ts';

/** A time range of a video, in seconds. */
export interface TimeRange {
  readonly start: number;
  /** End time; absent if the range extends to the end of the file. */
  readonly end?: number;
}

export const splitNames = ['train', 'validation', 'test'] as const;
export type SplitName = (typeof splitNames)[number];

/** The job's own splits, plus the previous task's samples in jobs with retention. */
export const setNames = [...splitNames, 'retention'] as const;
export type SetName = (typeof setNames)[number];

/** One value per split. `retention` is present only in jobs with retention. */
export type PerSplit<T> = Readonly<Record<SplitName, T>> & { readonly retention?: T };

export interface DataManifest {
  /** Class names; a label is an index into them. Empty where labels are numbers. */
  readonly classes: readonly string[];
  /** The keypoint definition; absent if objects have no keypoints. */
  readonly skeleton?: Skeleton;
  /** The samples of each split. Labels of `retention` are classes of the source model. */
  readonly sets: PerSplit<SampleColumns>;
  /**
   * Identifies the data: SHA-256 over every sample's ID, label, split, content digest (or size, if it was not read),
   * annotations and fold, in byte order of the IDs.
   */
  readonly digest: string;
  /** A digest that uses file stamps for samples that were not read; absent if all were read. */
  readonly stampsDigest?: string;
}

/** The samples of one split in parallel columns, one entry per sample, in byte order of the IDs. */
export interface SampleColumns {
  /** Stable identity of each sample: the path relative to the source's root, or the CSV's id column. */
  readonly ids: Column<string>;
  /** The file of each sample: a path relative to the source's root, or absolute. */
  readonly paths: Column<string>;
  readonly labels: NumberColumn;
  /** Each sample's annotations, packed by annotations.ts; `labels` are then 0. Absent if each sample has a single label. */
  readonly regions?: PieceColumn;
  readonly byteLengths: NumberColumn;
  /** First 32 hex digits of the SHA-256 of each sample's bytes; absent if the samples were not read in advance. */
  readonly contents?: Column<string>;
  /**
   * A 32-digit file stamp per sample, from its size and modification time or its ETag. Used if the dataset is too large
   * to hash before the run starts.
   */
  readonly stamps?: Column<string>;
  /** Byte offset of each sample, if samples are byte ranges of files. Sizes and digests then refer to those ranges. */
  readonly offsets?: NumberColumn;
  /** Interleaved start and end times in milliseconds (or openEnd), if samples are time ranges of their files. */
  readonly timeRanges?: NumberColumn;
  /** Each sample's fold in a head search, as one digit. Absent unless groups determine the folds. */
  readonly folds?: string;
  /** Classification only: the name of each sample's group, or an empty one. Absent without groups. No digest covers it. */
  readonly groups?: Column<string>;
  /** The whole videos, if the samples are chunks of long videos. */
  readonly videos?: readonly ChunkedVideo[];
}

export interface ChunkedVideo {
  /** The rows of the video's chunks, in time order. */
  readonly rows: readonly number[];
  readonly seconds: number;
  /** The number of windows in the video. */
  readonly windows: number;
  readonly windowsPerChunk: number;
  readonly windowSeconds: number;
  /** The labeled action segments, in seconds. */
  readonly segments: readonly LabeledBox[];
}

/** Number of hex digits in a sample's content digest or file stamp. */
export const contentDigits = 32;

/** Identifies a sample's bytes by digest or file stamp; undefined if only its file name is known. */
export function identityOf({ ids, contents, stamps }: SampleColumns, row: number): string | undefined {
  return stamps ? stampIdentity(stamps.at(row), ids.at(row)) : contents?.at(row);
}

/** Like identityOf(), but the same for all time ranges of one file. */
export function fileIdentityOf(columns: SampleColumns, row: number): string | undefined {
  const { stamps, timeRanges } = columns;
  return stamps && timeRanges ? stampIdentity(stamps.at(row), fileNameOf(columns, row)) : identityOf(columns, row);
}

/** Names a sample's file, or its byte range in a file. */
export function fileNameOf({ paths, offsets }: Pick<SampleColumns, 'paths' | 'offsets'>, row: number): string {
  const file = paths.at(row) as string;
  return offsets ? `${file}:${offsets[row]}` : file;
}

/** Hashes the name too, because different files may have equal file stamps. */
function stampIdentity(stamp: string | undefined, name: string | undefined): string {
  return createHash('sha256').update(`${stamp} ${name}`).digest('hex').slice(0, contentDigits);
}

/** A sample's time range; undefined if the sample is the whole file. */
export function timeRangeOf(
  { timeRanges }: { readonly timeRanges?: NumberColumn | undefined },
  row: number,
): TimeRange | undefined {
  if (!timeRanges) return undefined;
  const [start = 0, end = 0] = [timeRanges[2 * row], timeRanges[2 * row + 1]];
  return { start: start / 1000, ...(end !== openEnd && { end: end / 1000 }) };
}

/** End time of a range that extends to the end of its file: the largest uint32. */
const openEnd = 2 ** 32 - 1;

/** Start and end of a time range as the columns store them, in milliseconds. */
export function timeRangeMilliseconds({ start, end }: TimeRange): readonly [start: number, end: number] {
  return [1000 * start, end === undefined ? openEnd : 1000 * end];
}

/** The columns of a split. Throws if the job has no such split. */
export function columnsOf({ sets }: Pick<DataManifest, 'sets'>, set: SetName): SampleColumns {
  const columns = sets[set];
  invariant(columns !== undefined, `the job has no split "${set}"`);
  return columns;
}
