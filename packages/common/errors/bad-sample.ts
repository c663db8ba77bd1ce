/** Thrown for a sample that cannot be decoded. The message is the reason shown in the list of bad samples. */
export class BadSample extends Error {}

/** Thrown if a time range of a video has too few frames. Another range or stream of the file may have enough. */
export class TooFewFrames extends BadSample {}

/** Thrown instead of decoding a video that is longer than its reader has asked for. */
export class TooLong extends Error {
  /** The end of the video or its time range, in seconds. */
  readonly end: number;

  constructor(end: number) {
    super(`the video ends at ${end} s`);
    this.end = end;
  }
}

/** The decoder exceeded a time limit or the available memory, which may not happen on another machine. */
export class DecoderLimitExceeded extends BadSample {}
