// A video with what was found in it, as its page and its list take it.

import type { FoundMoment, Moment } from '@thaw/common/objectives/action-detection/found-moment.ts';

export interface VideoMoments {
  readonly video: ShownVideo;
  readonly moments: readonly FoundMoment[];
  /** The true moments, where they are known. */
  readonly truths?: readonly Moment[];
}

export interface ShownVideo {
  /** The file's name as the user would write it. */
  readonly name: string;
  /** Path from the page's folder to the file, or an absolute one; null where there is no file any more. */
  readonly path: string | null;
  /** Seconds that the video lasts; null where its file does not say. */
  readonly seconds: number | null;
}
