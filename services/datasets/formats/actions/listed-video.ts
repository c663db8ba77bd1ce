// What the readers of all lists of moments share: videos with what happens in them, as the files have it. Nothing is
// compared with the videos themselves here.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { ReadList } from '../../sample-list.ts';
import type { SampleWishes } from '../sample-format.ts';

export interface MomentSource extends SampleWishes {
  /** Absolute path of the list. */
  readonly file: string;
  /** The job's field, which error messages name. */
  readonly field: string;
}

export interface ListedVideos {
  /** A video may come several times, each time with some of its moments. */
  readonly videos: readonly ListedVideo[];
  /** Moments that lack something: their place, and what is wrong, as the end of a sentence. */
  readonly misplaced: readonly { readonly id: string; readonly reason: string }[];
  readonly warnings: readonly string[];
  /** The character between the list's columns, where it has any. */
  readonly separator?: ReadList['separator'];
  /** Name of the column that the likely groups come from. */
  readonly groupColumn?: string | undefined;
}

export interface ListedVideo {
  /** The video's file as it is written. */
  readonly name: string;
  /** Another name that the file may have. */
  readonly alias?: string | undefined;
  /** Line of the list where the video stands; absent where that is not known. */
  readonly line?: number;
  /** None where nothing happens in the video. */
  readonly moments: readonly ListedMoment[];
  readonly set?: SplitName | undefined;
  /** Group that the job's own column names. */
  readonly group?: string | undefined;
  readonly likelyGroup?: string | undefined;
  /** Seconds that the video lasts, for files whose header does not say. */
  readonly seconds?: number | undefined;
}

export interface ListedMoment {
  /** Name of its class. */
  readonly name: string;
  /** Seconds from the start of the video. */
  readonly start: number;
  readonly end: number;
  /** True where it is not sure that this happens: the moment is neither learned nor judged. */
  readonly isIgnored?: boolean | undefined;
  /** Where the moment stands, for messages: the list with its line. */
  readonly place: string;
}
