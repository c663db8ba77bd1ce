// Common ffmpeg options, and parsers for its log. Each log line starts with the component and level: `[mov @ 0x5f]
// [error] moov atom not found`.

import type { FileRange } from '../../data/sample-file.ts';
import { BadSample } from '../../errors/bad-sample.ts';
import { durationText } from '../../text/number-text.ts';

/**
 * The file descriptor of a run's first video, and the maximum number of videos: a shell supports descriptors up to 9.
 */
export const firstVideoFd = 3;
export const videosMax = 7;

/** Options that select the log format that the parsers in this file expect. */
export const logOptions = ['-nostdin', '-hide_banner', '-nostats', '-v', 'level+info'];

/** Returns a placeholder argument that the shell expands to the input options of one video. */
export function inputPlaceholder(video = 0): readonly string[] {
  return [`video:${video}`];
}

/**
 * Expands such a placeholder. The input is a file descriptor or a byte range of one. The protocol whitelist prevents a
 * playlist from opening other files.
 */
export function inputOptions(video: number, piece: Pick<FileRange, 'offset' | 'bytes'> | null): readonly string[] {
  const file = ['-fd', String(firstVideoFd + video)];
  if (piece === null) return ['-protocol_whitelist', 'fd', ...file, '-i', 'fd:'];
  const { offset, bytes } = piece;
  return ['-protocol_whitelist', 'fd,subfile', ...file, '-i', `subfile,,start,${offset},end,${offset + bytes},,:fd:`];
}

/** Options that make a corrupt frame an error and the output bitwise identical on every CPU. */
export const strictOptions = ['-xerror', '-threads', '1', '-flags', 'bitexact'];

/** Parses the duration in seconds; null if the header has none. Throws BadSample if there is no video stream. */
export function videoSeconds(stderr: string): number | null {
  if (videoStreamsOf(stderr).length === 0)
    throw new BadSample(explainFailure(stderr) || 'the file has no video stream');
  const [, hours, minutes, seconds] = /^\[info\] +Duration: (\d+):(\d+):([\d.]+)/m.exec(stderr) ?? [];
  return hours === undefined ? null : Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
}

/** Returns ffmpeg's descriptions of a file's video streams, excluding cover art and thumbnails. */
export function videoStreamsOf(stderr: string): string[] {
  const [input = ''] = stderr.split('[info] Stream mapping:');
  const streams = input.match(/^\[info\] +Stream #.*: Video: .*$/gm) ?? [];
  return streams.filter((stream) => !/\((attached pic|timed thumbnails)\)/.test(stream));
}

/** Returns ffmpeg's first error message, without memory addresses. */
export function firstErrorOf(stderr: string): string {
  const errors = stderr.split('\n').filter((line) => /^(\[[^\]]* @ [^\]]*\] )*\[(error|fatal|panic)\] /.test(line));
  const words = errors.map((line) => line.replace(/^((\[[^\]]*\]|Error opening input:) *)+/, '').trim());
  return words.find((line) => line !== '' && !/^At least one output/.test(line)) ?? '';
}

/** Errors that indicate a limitation of the machine or decoder, which copying the file again would not fix. */
const notCorruption = /alloc|memory|buffer|support|codec|implemented|encrypt/i;

/** User-facing explanations of ffmpeg errors. Nearly all other errors indicate corruption. */
const explanations: readonly (readonly [pattern: RegExp, means: string])[] = [
  [/^moov atom not found/, 'the file is truncated: copy it again'],
  [/^Invalid data found when processing input/, 'the file is not a video, or its header is corrupt'],
];

/**
 * Explains a decoding failure and appends ffmpeg's message. Returns an empty string if ffmpeg logged no error. `second`
 * is the requested time in the video.
 */
export function explainFailure(stderr: string, second?: number): string {
  const words = firstErrorOf(stderr);
  if (words === '' || notCorruption.test(words)) return words;
  const location = second === undefined ? '' : ` near ${durationText(second)}`;
  const meaning =
    explanations.find(([pattern]) => pattern.test(words))?.[1] ?? `the file is corrupt${location}: copy it again`;
  return `${meaning} (${words})`;
}

/** Offset in seconds between the logged timestamps of consecutive IDs, which tells the filters of a run apart. */
const idSeconds = 1e7;

/** Returns a filter that logs the timestamp of the first frame that it receives. */
export function logFirstTimestamp(id = 0): string {
  return `select='if(n,1,1+0*print(t+${id * idSeconds}))'`;
}

/** Returns the timestamps in seconds that logFirstTimestamp() filters logged for an ID, in order. */
export function loggedTimestamps(stderr: string, id = 0): number[] {
  const logged = [...stderr.matchAll(/^\[Eval @ [^\]]*\] \[info\] (-?[\d.]+)$/gm)].map(([, time]) => Number(time));
  return logged.flatMap((time) =>
    Math.round(time / idSeconds) === id ? [Number((time - id * idSeconds).toFixed(6))] : [],
  );
}
