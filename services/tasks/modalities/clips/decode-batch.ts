// Decodes all segments and views of a video, or of several small videos, in one ffmpeg run, with the same settings as
// the first attempt at a single span. Unusual cases fall back to single decoding: a clip with too few frames, a seek
// that misses the start time, and any clip batched with a video that is corrupt or changes its resolution.

import { groupBy } from '@thaw/common/data/group-by.ts';
import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { inputLogsOf, loggedTimestamps, logOptions, videoStreamsOf, videosMax } from '../ffmpeg/ffmpeg-cli.ts';
import { contentKey } from '../read-content.ts';
import { type HdrTransfer, hdrTransferIn } from './hdr-to-srgb.ts';
import { endOf, gapSecondsMax } from './sampling.ts';
import {
  type ClipRequest,
  frameFilters,
  holdsEarlierFrame,
  isFlawless,
  pixelsOut,
  seekedEarlyEnough,
  seekOptions,
  trimFilters,
} from './seek.ts';
import { dropFrameOptions } from './unneeded-frames.ts';

/** The frames of a clip, as RGB bytes. */
export interface ClipPixels {
  readonly pixels: Buffer;
  /** The HDR transfer function; null for SDR video. */
  readonly transfer: HdrTransfer | null;
}

/** Wall-clock timeout for a batch. */
const batchTimeoutSeconds = 60;

/** Container formats with continuous timestamps, by ffmpeg name. */
const continuousFormats = /^\[info\] Input #\d+, (mov|matroska|avi),/;
/** BT.2020 video may be HDR even if the header declares no HDR transfer function. */
const possiblyHdr = /\bbt2020\b/;

export interface BatchedSpan extends ClipRequest {
  /** A large video shares no run with others, because all videos of a run are in memory at once. */
  readonly isLarge: boolean;
}

/** Limits of a run. Its filter graph must fit in one command-line argument of 128 KiB. */
const [spansMax, largeInputsMax] = [128, 4];

/** Chooses the spans of the next run: all that wait for the first video, and those of further small videos. */
export function nextClipBatch(waiting: readonly BatchedSpan[], shells: number): BatchedSpan[] {
  const { height, width } = (waiting[0] as BatchedSpan).wanted;
  const sameSize = waiting.filter(({ wanted }) => wanted.height === height && wanted.width === width);
  const videos = [...groupBy(sameSize, ({ video }) => contentKey(video)).values()];
  const [first = [], ...others] = videos.slice(0, Math.ceil(videos.length / shells));
  const isLarge = (spans: readonly BatchedSpan[]): boolean => spans.some((span) => span.isLarge);
  if (isLarge(first)) return inputsOf(first).slice(0, largeInputsMax).flat().slice(0, spansMax);
  let inputs = inputsOf(first).slice(0, videosMax);
  for (const spans of others) {
    const more = [...inputs, ...inputsOf(spans)];
    if (isLarge(spans) || more.length > videosMax || more.flat().length > spansMax) break;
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
  requests: readonly ClipRequest[],
): Promise<readonly (ClipPixels | null)[]> {
  const inputs = inputsOf(requests);
  const starts = inputs.map(([first]) => first as ClipRequest);
  await shell.setInputs(...starts.map(({ video }) => video));
  const inputOptions = await Promise.all(
    starts.map(async ({ video, span: { first } }, input) => [
      ...(await dropFrameOptions(video, inputs[input]?.map(({ span }) => span) ?? [])),
      // Rebuilding a filter graph with several inputs for a new resolution can deadlock.
      ...['-reinit_filter', '0'],
      ...seekOptions(first > 0 ? first : null, input),
    ]),
  );
  const filters = ['-filter_complex_threads', '1', '-filter_complex', filterGraph(inputs, requests)];
  const options = [...logOptions, ...inputOptions.flat(), ...filters, '-map', '[clips]', '-fps_mode', 'passthrough'];
  const decoded = await shell.run([...options, ...pixelsOut], { seconds: batchTimeoutSeconds });
  const { output, stderr } = decoded;
  const ends = endsOf(requests.map(({ span, wanted }) => span.frames * wanted.height * wanted.width * 3));
  if (!isFlawless(decoded) || output.length !== ends.at(-1)) return [];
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
    const pixels = output.subarray(ends[id - 1] ?? 0, ends[id]);
    return isMissing(pixels.subarray(-3 * wanted.height * wanted.width)) ? null : { pixels, transfer };
  });
}

/** Marker color for missing frames. Padding with it keeps every clip at a known offset in the output. */
const missingFrameColor = '0x010203';

/** Splits each input among its spans, and concatenates the spans in the order of `requests`. */
function filterGraph(inputs: readonly (readonly ClipRequest[])[], requests: readonly ClipRequest[]): string {
  const splits = inputs.map((spans, input) => {
    const outputs = spans.map((request) => `[video${requests.indexOf(request)}]`);
    return `[${input}:V:0]split=${spans.length}${outputs.join('')}`;
  });
  const chains = requests.map(({ wanted, span }, id) => {
    const frames = frameFilters(wanted, span, trimFilters(span, id), id);
    const padFilters = `tpad=stop=${span.frames}:color=${missingFrameColor},trim=end_frame=${span.frames}`;
    return `[video${id}]${frames},${padFilters},setsar=1[clip${id}]`;
  });
  const concat = `${requests.map((_, id) => `[clip${id}]`).join('')}concat=n=${requests.length}[clips]`;
  return [...splits, ...chains, concat].join(';');
}

/** Returns whether every pixel of a frame has the marker color. */
function isMissing(frame: Buffer): boolean {
  return frame.every((byte, i) => byte === 1 + (i % 3));
}

/** Returns the end offsets of consecutive parts (a cumulative sum). */
function endsOf(lengths: readonly number[]): number[] {
  let end = 0;
  return lengths.map((length) => {
    end += length;
    return end;
  });
}
