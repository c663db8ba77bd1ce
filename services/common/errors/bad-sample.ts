/** Thrown for a sample that cannot be decoded. The message is the reason shown in the list of bad samples. */
export class BadSample extends Error {}

/** Thrown if a time range of a video has too few frames. Another range or stream of the file may have enough. */
export class TooFewFrames extends BadSample {}

/** The decoder exceeded a time limit or the available memory, which may not happen on another machine. */
export class DecoderLimitExceeded extends BadSample {}
