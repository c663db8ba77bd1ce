// Moments of a video: stretches of time in which it shows something.

/** Times are in seconds from the beginning of the video. */
export interface Moment {
  /** Name of the class. */
  readonly class: string;
  readonly start: number;
  readonly end: number;
}

export interface FoundMoment extends Moment {
  /** How sure the network is, from 0 to 1. */
  readonly score: number;
}
