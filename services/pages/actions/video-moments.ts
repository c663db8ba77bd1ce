// A video with its action segments, as input for the segments page.

import type { FoundMoment, Moment } from '@thaw/common/objectives/action-detection/found-moment.ts';

export interface VideoMoments {
  readonly video: ShownVideo;
  readonly moments: readonly FoundMoment[];
  /** The ground-truth segments, if known. */
  readonly truths?: readonly Moment[];
}

export interface ShownVideo {
  /** The file's name as the user would write it. */
  readonly name: string;
  /** Absolute path, or path relative to the page. Null if the file no longer exists. */
  readonly path: string | null;
  /** Duration in seconds, or null if unknown. */
  readonly seconds: number | null;
}
