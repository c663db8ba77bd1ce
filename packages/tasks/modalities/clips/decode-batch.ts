// Decodes all segments and views of a video, or of several small videos, in one ffmpeg run, with the same settings as
// the first attempt at a single span. Unusual cases fall back to single decoding: a clip with too few frames, a seek
// that misses the start time, and any clip batched with a video that is corrupt or changes its resolution.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { type DecodingShell, outputTarget, stderrLengthMax } from '../ffmpeg/decoding-shell.ts';
import {
  inputLogsOf,
  loggedTimestamps,
  logOptions,
  tinyClipsMax,
  videoStreamsOf,
  videosMax,
} from '../ffmpeg/ffmpeg-cli.ts';
import { contentKey } from '../read-content.ts';
import type { FrameGeometry } from './clip-frames.ts';
import { frameBytesOf, pixelsOut } from './frame-size.ts';
import { type HdrTransfer, hdrTransferIn } from './hdr-to-srgb.ts';
import { endOf, gapSecondsMax } from './sampling.ts';
import {
  type ClipRequest,
  frameFilters,
  holdsEarlierFrame,
  isFlawless,
  seekedEarlyEnough,
  seekOptions,
  trimFilters,
} from './seek.ts';
import { stackSize, unstacked } from './stacked-frames.ts';
import { dropFrameOptions } from './unneeded-frames.ts';

/** The frames of a clip, in the requested pixel format. */
export interface ClipPixels {
  readonly pixels: Buffer;
  /** The HDR transfer function; null for SDR video. */
  readonly transfer: HdrTransfer | null;
  /** ffmpeg's description of the video stream. */
  readonly stream: string;
  /** Set if the video ended too early, and the clip was sampled up to this time instead. */
  readonly earlyEnd?: number;
}

/** Wall-clock timeout for a batch. */
const batchTimeoutSeconds = 60;

/** Container formats with continuous timestamps, by ffmpeg name. */
const continuousFormats = /^\[info\] Input #\d+, (mov|matroska|avi),/;
/** BT.2020 video may be HDR even if the header declares no HDR transfer function. */
const possiblyHdr = /\bbt2020\b/;

/**
 * All videos of a run are in memory at once. A large video shares no run with others, and a small one with as many as the
 * shell has descriptors for. Tiny ones are the bytes of MP4 files, and are packed into one file.
 */
export type VideoSize = 'tiny' | 'small' | 'large';

export interface BatchedSpan extends ClipRequest {
  readonly size: VideoSize;
}

/** Limits of a run. Its filter graph must fit in one command-line argument of 128 KiB. */
const spansMax = 128;
const inputsMax = { tiny: tinyClipsMax, small: videosMax, large: 4 } as const;

/** Chooses the spans of the next run: all that wait for the first video, and those of further videos of its size. */
export function nextClipBatch(waiting: readonly BatchedSpan[], shells: number): BatchedSpan[] {
  const { size } = waiting[0] as BatchedSpan;
  const alike = waiting.filter((span) => span.size === size);
  const videos = [...groupBy(alike, ({ video }) => contentKey(video)).values()];
  // Dividing a few tiny videos among the shells would mostly start processes.
  const share = { tiny: videos.length, small: Math.ceil(videos.length / shells), large: 1 }[size];
  const [first = [], ...others] = videos.slice(0, share);
  let inputs = inputsOf(first).slice(0, inputsMax[size]);
  for (const spans of others) {
    const more = [...inputs, ...inputsOf(spans)];
    if (more.length > inputsMax[size] || more.flat().length > spansMax) break;
    inputs = more;
  }
  return inputs.flat().slice(0, spansMax);
}

/** Groups spans into ffmpeg inputs, in temporal order. An input seeks once, and decodes each frame once for all its spans. */
function inputsOf<Request extends ClipRequest>(requests: readonly Request[]): Request[][] {
  return [...groupBy(requests, ({ video }) => contentKey(video)).values()].flatMap((ofVideo) => {
    const inputs: Request[][] = [];
    let end = Number.NEGATIVE_INFINITY;
    for (const request of ofVideo.toSorted((a, b) => a.span.first - b.span.first)) {
      if (request.span.first - end > gapSecondsMax) inputs.push([]);
      inputs.at(-1)?.push(request);
      end = Math.max(end, endOf(request.span));
    }
    return inputs;
  });
}

/** Decodes a batch. A null entry must be decoded individually; an empty array means that all of them must. */
export async function decodeClipBatch(
  shell: DecodingShell,
  requests: readonly BatchedSpan[],
): Promise<readonly (ClipPixels | null)[]> {
  const inputs = inputsOf(requests);
  const starts = inputs.map(([first]) => first as ClipRequest);
  const videos = starts.map(({ video }) => video);
  const isPacked = requests.every(({ size }) => size === 'tiny') && videos.every((one) => one instanceof Uint8Array);
  await (isPacked ? shell.packInputs(videos) : shell.setInputs(...videos));
  const inputOptions = await Promise.all(
    starts.map(async ({ video, span: { first } }, input) => [
      ...(await dropFrameOptions(video, inputs[input]?.map(({ span }) => span) ?? [])),
      // Rebuilding a filter graph with several inputs for a new resolution can deadlock.
      ...['-reinit_filter', '0'],
      ...seekOptions(first > 0 ? first : null, input),
    ]),
  );
  const formats = [
    ...groupBy(requests, ({ wanted }) => `${wanted.height} ${wanted.width} ${wanted.yuv?.format}`).values(),
  ];
  const graph = filterGraph(inputs, requests, formats);
  const outputOptions = formats.flatMap(([first], i) => [
    ...['-map', `[clips${i}]`, '-fps_mode', 'passthrough'],
    ...pixelsOut((first as ClipRequest).wanted, outputTarget(i)),
  ]);
  const filters = ['-y', '-filter_complex_threads', '1', '-filter_complex', graph];
  const options = [...logOptions, ...inputOptions.flat(), ...filters, ...outputOptions];
  const stderrBytes = inputs.length * stderrLengthMax;
  const decoded = await shell.run(options, { seconds: batchTimeoutSeconds, stderrBytes });
  if (!isFlawless(decoded)) return [];
  const { output, stderr } = decoded;
  const pixelsOf = new Map(formats.flatMap((spans, i) => splitOutput(i === 0 ? output : shell.takeOutput(i), spans)));
  const headers = inputLogsOf(stderr);
  const seeks = starts.map(({ span }) => span.first > 0);
  return requests.map((request, id) => {
    const [{ span, wanted }, input] = [request, inputs.findIndex((spans) => spans.includes(request))];
    const [header = '', timestamps] = [headers[input], loggedTimestamps(stderr, id)];
    const [stream = ''] = videoStreamsOf(header);
    const transfer = hdrTransferIn(stream);
    // ffmpeg repairs discontinuous timestamps only if no input of the run seeks.
    const hasOwnTimestamps = span.first > 0 ? seeks[input] : !seeks.includes(true);
    const isOnTime = span.first <= 0 || seekedEarlyEnough(span, timestamps);
    if (!isOnTime || !(hasOwnTimestamps || continuousFormats.test(header))) return null;
    if (holdsEarlierFrame(span, timestamps) || (transfer === null && possiblyHdr.test(stream))) return null;
    const pixels = pixelsOf.get(request);
    return !pixels || mayBeMissing(pixels.subarray(-frameBytesOf(wanted)), wanted)
      ? null
      : { pixels, transfer, stream };
  });
}

/** Marker color for missing frames. Padding with it keeps every clip at a known offset in the output. */
const missingFrameColor = '0x010203';

type SpanGroups = readonly (readonly ClipRequest[])[];

/** Splits each input among its spans, and concatenates the spans of each frame format to one output. */
function filterGraph(inputs: SpanGroups, requests: readonly ClipRequest[], formats: SpanGroups): string {
  const chainOf = (request: ClipRequest): string => {
    const [{ wanted, span }, id] = [request, requests.indexOf(request)];
    const frames = frameFilters(wanted, span, trimFilters(span, id), id);
    const [color, size] = [
      `color=${missingFrameColor}`,
      stackSizeOf(formats.find((all) => all.includes(request)) ?? []),
    ];
    const padded =
      size > 1 ? `tile=1x${size}:${color}` : `tpad=stop=${span.frames}:${color},trim=end_frame=${span.frames}`;
    return `${frames},${padded},setsar=1[clip${id}]`;
  };
  const chains = inputs.flatMap((spans, input) => {
    if (spans.length === 1) return spans.map((request) => `[${input}:V:0]${chainOf(request)}`);
    const labels = spans.map((request) => `[video${requests.indexOf(request)}]`);
    const split = `[${input}:V:0]split=${spans.length}${labels.join('')}`;
    return [split, ...spans.map((request, i) => `${labels[i]}${chainOf(request)}`)];
  });
  const concats = formats.map((spans, i) => {
    const clips = spans.map((request) => `[clip${requests.indexOf(request)}]`);
    return `${clips.join('')}concat=n=${spans.length}[clips${i}]`;
  });
  return [...chains, ...concats].join(';');
}

/** The spans of one output can be stacked if they have the same length. */
function stackSizeOf(spans: readonly ClipRequest[]): number {
  const { wanted, span } = spans[0] as ClipRequest;
  return spans.every((other) => other.span.frames === span.frames) ? stackSize(wanted, span.frames) : 1;
}

/** Returns whether every pixel of a frame has the marker color. In YUV, any uniform brightness counts as the marker. */
function mayBeMissing(frame: Buffer, { yuv, height, width }: FrameGeometry): boolean {
  if (yuv) return frame.subarray(0, height * width).every((byte) => byte === frame[0]);
  return frame.every((byte, i) => byte === 1 + (i % 3));
}

/** Pairs each span with its frames. Returns nothing if the output has another length than all spans together. */
function splitOutput(output: Buffer, spans: readonly ClipRequest[]): [ClipRequest, Buffer][] {
  const size = stackSizeOf(spans);
  let end = 0;
  const parts = spans.map((request): [ClipRequest, Buffer] => {
    const start = end;
    end += request.span.frames * frameBytesOf(request.wanted);
    return [request, unstacked(output.subarray(start, end), request.wanted, size)];
  });
  return end === output.length ? parts : [];
}
