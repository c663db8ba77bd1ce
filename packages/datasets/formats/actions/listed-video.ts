// Types shared by the action segment readers. They describe videos and segments as listed, before any check against the
// video files.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { SourceTable } from '../../sample-list.ts';
import type { DatasetFiles } from '../joins/dataset-files.ts';
import type { ReaderOptions } from '../sample-format.ts';
import type { ListedTimes } from '../shared/times.ts';

export interface SegmentSource extends ReaderOptions {
  /** Absolute path of the annotation file. */
  readonly file: string;
  /** The job field to name in errors. */
  readonly field: string;
  /** The files among which the videos are searched. */
  readonly dataset: DatasetFiles;
}

export interface ListedVideos {
  /** A video may occur several times, each time with some of its segments. */
  readonly videos: readonly ListedVideo[];
  /** Incomplete segments. `id` is the location, and `reason` completes a sentence that starts with it. */
  readonly misplaced: readonly { readonly id: string; readonly reason: string }[];
  readonly warnings: readonly string[];
  /** The CSV delimiter, if the file has one. */
  readonly separator?: SourceTable['separator'];
  /** Name of the automatically detected group column, which supplies `likelyGroup`. */
  readonly groupColumn?: string | undefined;
}

export interface ListedVideo {
  /** The video's path as listed. */
  readonly name: string;
  /** Another name that the file may have. */
  readonly alias?: string | undefined;
  /** The line that lists the video; absent if unknown. */
  readonly line?: number;
  /** The video's action segments; empty if it contains no action. */
  readonly segments: readonly ListedSegment[];
  readonly set?: SplitName | undefined;
  /** Value of the job's group column. */
  readonly group?: string | undefined;
  /** Value of an automatically detected group column, which is used if the job names none. */
  readonly likelyGroup?: string | undefined;
  readonly otherGroups?: Readonly<Record<string, string>>;
  /** Listed duration, used if the video's header has none. */
  readonly seconds?: number | undefined;
}

export interface ListedSegment extends ListedTimes {
  /** The class name. */
  readonly name: string;
  /** True for an ambiguous segment, which training and evaluation ignore. */
  readonly isIgnored?: boolean | undefined;
}
