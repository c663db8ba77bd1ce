// Common ffmpeg options, and parsers for its log. Each log line starts with the component and level: `[mov @ 0x5f]
// [error] moov atom not found`.

import type { FileRange } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { durationText } from '@thaw/common/text/number-text.ts';

/**
 * The file descriptor of a run's first video, and the maximum number of videos: a shell supports descriptors up to 9.
 */
export const firstVideoFd = 3;
export const videosMax = 7;
/** The maximum number of tiny clips in a run. Starting ffmpeg is then less than a tenth of the run's CPU time. */
export const tinyClipsMax = 32;

/** Options that select the log format that the parsers in this file expect. */
export const logOptions = ['-nostdin', '-hide_banner', '-nostats', '-v', 'repeat+level+info'];

/** Options that keep the file's timestamps, counted from its start. Otherwise they depend on the seek. */
export const originalTimestamps = ['-copyts', '-start_at_zero'];

/** A byte range of a video. Without `bytes`, it extends to the video's end. */
export interface VideoPart {
  readonly offset: number;
  readonly bytes?: number | undefined;
}

/** Returns a placeholder argument that the shell expands to the input options of one video, or of a part of it. */
export function inputPlaceholder(video = 0, part?: VideoPart): readonly string[] {
  return [`video:${video}${part ? `:${part.offset}:${part.bytes ?? ''}` : ''}`];
}

/** A video's file, or a byte range of one. A packed video is an MP4 file that ffmpeg opens by name, without a descriptor. */
export type VideoInput = string | (FileRange & { readonly isPacked?: true });

/**
 * Expands such a placeholder, and keeps any other option. The whitelists prevent a playlist from opening other files:
 * they allow either no file name, or only the MP4 demuxer.
 */
export function expandInput(option: string, videos: readonly VideoInput[]): readonly string[] {
  const [, number, partOffset, partBytes] = /^video:(\d+)(?::(\d+):(\d*))?$/.exec(option) ?? [];
  const video = videos[Number(number)];
  if (video === undefined) return [option];
  const file = ['-fd', String(firstVideoFd + Number(number))];
  if (typeof video === 'string' && !partOffset) return ['-protocol_whitelist', 'fd', ...file, '-i', 'fd:'];
  // An end of 0 is the end of the file.
  const { offset, bytes } = typeof video === 'string' ? { offset: 0, bytes: 0 } : video;
  const start = offset + Number(partOffset ?? 0);
  const end = partBytes ? start + Number(partBytes) : offset + bytes;
  const range = `subfile,,start,${start},end,${end},,:`;
  return typeof video !== 'string' && video.isPacked
    ? ['-protocol_whitelist', 'file,subfile', '-format_whitelist', 'mov', '-i', `${range}${video.file}`]
    : ['-protocol_whitelist', 'fd,subfile', ...file, '-i', `${range}fd:`];
}

/** Options that make the output bitwise identical on every CPU. */
export const bitexactOptions = ['-threads', '1', '-flags', 'bitexact'];
/** These also make a corrupt frame an error. */
export const strictOptions = ['-xerror', ...bitexactOptions];

export interface VideoHeader {
  /** ffmpeg's first name for the container, such as `mov` or `mpegts`. */
  readonly format: string;
  /** The duration of the longest stream; null if the header has none. */
  readonly seconds: number | null;
  /** The first timestamp, in seconds. */
  readonly start: number;
  readonly videoStreams: number;
  /** Width / height of the first video stream as a player shows it; absent if the header has no frame size. */
  readonly aspectRatio?: number;
  /** The size of its decoded frames, after any rotation. */
  readonly frameSize?: { readonly width: number; readonly height: number };
  readonly framesPerSecond?: number;
}

/** Parses the header of a run's first input. Throws BadSample if there is no video stream. */
export function headerOf(stderr: string): VideoHeader {
  const videoStreams = videoStreamsOf(stderr).length;
  if (videoStreams === 0) throw new BadSample(explainFailure(stderr) || 'the file has no video stream');
  const [, format = ''] = /^\[info\] Input #\d+, (\w+)/m.exec(stderr) ?? [];
  const [, hours, minutes, seconds] = /^\[info\] +Duration: (\d+):(\d+):([\d.]+)/m.exec(stderr) ?? [];
  const [, start = 0] = /^\[info\] +Duration: [^,]*, start: (-?[\d.]+)/m.exec(stderr) ?? [];
  const duration = hours === undefined ? null : Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
  return { format, seconds: duration, start: Number(start), videoStreams, ...frameFormatOf(stderr) };
}

/** Applies the pixel aspect ratio and the rotation to the first video stream's size. */
function frameFormatOf(stderr: string): Pick<VideoHeader, 'aspectRatio' | 'frameSize' | 'framesPerSecond'> {
  const [stream = ''] = videoStreamsOf(stderr);
  const [details = ''] = stderr.slice(stderr.indexOf(stream) + stream.length).split(/^\[info\] +Stream /m, 1);
  const [, degrees = 0] = /: rotation of (-?[\d.]+) degrees/.exec(details) ?? [];
  const isSideways = Math.abs(Math.round(Number(degrees))) % 180 === 90;
  const upright = ([, across, down]: RegExpMatchArray) =>
    isSideways ? { width: Number(down), height: Number(across) } : { width: Number(across), height: Number(down) };
  const coded = /, ([1-9]\d*)x([1-9]\d*)/.exec(stream);
  // The container's ratio follows the codec's, and overrides it.
  const shown = [...stream.matchAll(/\bDAR ([1-9]\d*):([1-9]\d*)/g)].at(-1) ?? coded;
  const [, rate] = /, ([\d.]+) (?:fps|tbr)/.exec(stream) ?? [];
  return {
    ...(shown && { aspectRatio: upright(shown).width / upright(shown).height }),
    ...(coded && { frameSize: upright(coded) }),
    ...(rate && { framesPerSecond: Number(rate) }),
  };
}

/** Splits a log into the descriptions of its inputs. */
export function inputLogsOf(stderr: string): string[] {
  const [inputs = ''] = stderr.split(decodingStart, 1);
  return inputs.split(/^(?=\[info\] Input #)/m).filter((input) => input.startsWith('[info] Input #'));
}

const decodingStart = '[info] Stream mapping:';

/** Returns the log without the messages about the header, for which ffmpeg decodes frames that a clip does not need. */
export function decodingLogOf(stderr: string): string {
  return stderr.slice(Math.max(0, stderr.indexOf(decodingStart)));
}

/** Returns ffmpeg's descriptions of a file's video streams, excluding cover art and thumbnails. */
export function videoStreamsOf(stderr: string): string[] {
  const [input = ''] = stderr.split(decodingStart, 1);
  const streams = input.match(/^\[info\] +Stream #.*: Video: .*$/gm) ?? [];
  return streams.filter((stream) => !/\((attached pic|timed thumbnails)\)/.test(stream));
}

/** Returns ffmpeg's first error message, without memory addresses. */
export function firstErrorOf(stderr: string): string {
  const errors = stderr.split('\n').filter((line) => /^(\[[^\]]* @ [^\]]*\] )*\[(error|fatal|panic)\] /.test(line));
  const words = errors.map((line) => line.replace(/^((\[[^\]]*\]|Error opening input:) *)+/, '').trim());
  return words.find((line) => line !== '' && !/^At least one output/.test(line)) ?? '';
}

/**
 * A demuxer that meets damage skips to the next packet that it can read, and the run succeeds. That of MP4 follows its
 * index instead, and logs errors about harmless metadata.
 */
export const demuxerError = /^\[in#\d+\/(?!mov,)[^\]]*\] \[error\] /m;

/** The HEVC decoder skips a damaged slice, whose type is below 32, and the run succeeds. */
export const skippedSlice = /\] Skipping invalid undecodable NALU: [12]?\d$/m;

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
  const [, size, limit] = /Picture size (\d+x\d+) exceeds specified max pixel count (\d+)/.exec(stderr) ?? [];
  if (size) return `frames of ${size} pixels exceed the pixel limit of ${limit}: downscale the video`;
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
