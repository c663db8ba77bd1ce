// Action segments: the time ranges of a video in which an action occurs.

/** Times are in seconds from the beginning of the video. */
export interface ActionSegment {
  /** Name of the class. */
  readonly class: string;
  readonly start: number;
  readonly end: number;
}

export interface PredictedSegment extends ActionSegment {
  /** The confidence, from 0 to 1. */
  readonly score: number;
}
