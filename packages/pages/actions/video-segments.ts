// A video with its action segments, as input for the segments page.

import type { ActionSegment, PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';

export interface VideoSegments {
  readonly video: ShownVideo;
  /** The predicted action segments. */
  readonly moments: readonly PredictedSegment[];
  /** The ground-truth segments, if known. */
  readonly truths?: readonly ActionSegment[];
}

export interface ShownVideo {
  /** The file's name as the user would write it. */
  readonly name: string;
  /** Absolute path, or path relative to the page. Null if the file no longer exists. */
  readonly path: string | null;
  /** Duration in seconds, or null if unknown. */
  readonly seconds: number | null;
}
