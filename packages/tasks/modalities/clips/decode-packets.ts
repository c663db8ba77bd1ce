// Decodes a span from exactly the packets that it needs, which the video's timeline identifies. This reads what seeking
// cannot: discontinuous or missing timestamps, and changes of resolution, which its stateless filters survive.
//
// Only this file declares a span corrupt. Every faster path decodes at least the same packets and comes here after any
// error, so a verdict depends neither on ffmpeg's read-ahead nor on the other spans of a batch.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { Decoded, DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { decodingLogOf, explainFailure, loggedTimestamps, logOptions, skippedSlice } from '../ffmpeg/ffmpeg-cli.ts';
import type { Content } from '../modality.ts';
import { withReader } from '../read-content.ts';
import { frameBytesOf, pixelsOut, resizeFilters } from './frame-size.ts';
import type { Packet } from './packet-scan.ts';
import { type PacketWindow, windowInput } from './packet-window.ts';
import { type FrameSpan, originOf, sampleTimes } from './sampling.ts';
import { type ClipRequest, gapMax } from './seek.ts';
import { endSeconds, type Timeline, timeOf } from './timeline.ts';
import { unneededCondition } from './unneeded-frames.ts';
import { requireWhole } from './video-duration.ts';

export interface PacketRequest extends ClipRequest {
  readonly timeline: Timeline;
  readonly concealsDamage?: boolean | undefined;
}

/** Frames and the log of their run. */
export type SpanFrames = Pick<Decoded, 'output' | 'stderr'>;

interface Plan extends PacketRequest {
  /** The time of each packet, in display order. */
  readonly times: readonly number[];
  /** The span's frames, as indices in `times`. */
  readonly chosen: readonly number[];
  /** The last packet that they need. */
  readonly last: number;
  readonly unneeded: string | null;
}

/** Allows for the rounding of timestamps, in seconds. */
const margin = 0.0005;
/** Packets after the last needed one, which may hold its second field, or release it from the reorder buffer. */
const followingPackets = 8;
/** A frame without timestamps is decoded at most this many packets after its position in display order. */
const reorderedPackets = 4;
/** The MJPEG decoder assumes interlacing if it starts at a frame that is much less tall than the video's first one. */
const missingField = /No JPEG data found/;
const decoderErrors = /\] (Error submitting packet to decoder|Decoding error|corrupt decoded frame)/;

/** Decodes a span of the shell's video. It has fewer frames if the video ends first. Throws BadSample. */
export async function decodePackets(shell: DecodingShell, request: PacketRequest): Promise<SpanFrames> {
  const plan = await planOf(request);
  if (plan === null) return { output: Buffer.alloc(0), stderr: '' };
  let [failure, failures] = ['', 0];
  for (const start of await startsOf(plan)) {
    let run = await decodeWindow(shell, plan, { ...start, last: plan.last + followingPackets });
    if (run.error !== null) run = await decodeWindow(shell, plan, { ...start, last: plan.last });
    const output = run.error === null ? spanFrames(plan, run, start.first) : null;
    if (output !== null) return { output, stderr: run.stderr };
    failure ||= run.error ?? '';
    // An open GOP may need the one before it. A decoder that outputs nothing may lack the stream's parameters.
    if (run.error !== null && run.times.length > 0 && !missingField.test(run.stderr) && ++failures === 2) break;
  }
  if (failure === '') return { output: Buffer.alloc(0), stderr: '' };
  throw new BadSample(failure);
}

async function planOf(request: PacketRequest): Promise<Plan | null> {
  const { timeline, video, span } = request;
  const { packets, shown, clock } = timeline;
  const times = Array.from(shown, (index) => timeOf(packets[index] as Packet, clock));
  const chosen = chooseFrames(times, span, endSeconds(timeline));
  if (chosen.length < span.frames && !request.concealsDamage) requireWhole(timeline);
  if (chosen.length === 0) return null;
  const needed = Math.max(...chosen.map((frame) => shown[frame] as number));
  const isFromEarlier = span.isTrimmed && (times[chosen[0] as number] as number) < span.first - margin;
  const unneeded = span.stream === 0 && !isFromEarlier ? await unneededCondition(video, [span]) : null;
  return { ...request, times, chosen, last: needed + (clock === 'count' ? reorderedPackets : 0), unneeded };
}

/** Returns the keyframes to start from, in the order to try them. */
async function startsOf({ timeline, times, chosen, video }: Plan): Promise<Omit<PacketWindow, 'last'>[]> {
  const { packets, clock, header } = timeline;
  const time = (times[chosen[0] as number] as number) + margin;
  const keys = [...packets.keys()].filter((i) => packets[i]?.isKey && (packets[i] as Packet).position >= 0);
  const before = keys.filter((i) => timeOf(packets[i] as Packet, clock) <= time);
  // A capture may begin with frames whose keyframe it has missed.
  const [earliest = 0] = packets[0]?.isKey ? [0] : keys;
  const [previous = earliest, latest = previous] = before.slice(-2);
  const nearby = [...new Set([latest, previous])].map((first) => ({ first, isDirect: true }));
  const fromStart = { first: earliest, isDirect: false };
  // The decoder skips the leading frames of an open GOP, so counting from there is a few frames off.
  const isCountExact = clock !== 'count' || (await isIdrFrame(video, packets[latest] as Packet, header.format));
  const starts = isCountExact ? [...nearby, { first: latest, isDirect: false }, fromStart] : [fromStart, ...nearby];
  // The first packet is always read from the start of the file.
  return starts.filter(({ first }, i) => first > 0 || starts.findIndex((other) => other.first === 0) === i);
}

/** Start codes followed by the header of an IDR slice, by raw format. */
const idrHeaders: Readonly<Record<string, readonly string[]>> = { h264: ['25', '45', '65'], hevc: ['26', '28'] };
const frameHeadBytes = 4096;

async function isIdrFrame(video: Content, { position }: Packet, format: string): Promise<boolean> {
  const head = await withReader(video, (read) => read(Math.max(0, position), frameHeadBytes));
  return idrHeaders[format]?.includes(sliceHeadersIn(head, format)[0] ?? '') ?? false;
}

/** Returns the first header byte of each coded slice, in hexadecimal. */
function sliceHeadersIn(bytes: Buffer, format: string): string[] {
  const units = bytes.toString('latin1').split('\0\0\x01').slice(1);
  const isSlice = (header: number): boolean => (format === 'hevc' ? header >> 1 < 32 : (header & 0x1f) <= 5);
  return units.flatMap((unit) => (isSlice(unit.charCodeAt(0)) ? [unit.charCodeAt(0).toString(16)] : []));
}

interface WindowRun extends SpanFrames {
  /** The time of each output frame. */
  readonly times: readonly number[];
  readonly error: string | null;
}

/** Decodes a window's packets, and outputs the first frame and the candidates for the span's frames. */
async function decodeWindow(shell: DecodingShell, plan: Plan, window: PacketWindow): Promise<WindowRun> {
  const { timeline, wanted, span, times, chosen, unneeded, concealsDamage } = plan;
  const { options, offset } = windowInput(timeline, window, { stream: span.stream, unneeded, concealsDamage });
  const at = (frame: number, shift: number): string => ((times[frame] as number) - offset + shift).toFixed(6);
  // A packet may hold only a field or a hidden frame, so the frame before it is a candidate too.
  const terms = [...new Set(chosen)].map(
    (frame) => `between(t,${at(Math.max(0, frame - 1), -margin)},${at(frame, margin)})`,
  );
  const stop = (chosen.at(-1) as number) + reorderedPackets;
  const ending = stop < times.length && window.first <= plan.last - followingPackets ? [`trim=end=${at(stop, 0)}`] : [];
  const select = `select='if(not(n)+${balancedSum(terms)},1+0*print(t),0)'`;
  const filters = ['settb=AVTB', ...ending, select, ...resizeFilters(wanted)].join(',');
  // After a change of resolution, autoscaling would add a second scaler.
  const outputOptions = ['-noautoscale', '-map', `0:V:${span.stream}`, '-filter_threads', '1', '-vf', filters];
  const decoded = await shell.run(
    [...logOptions, ...options, ...outputOptions, '-fps_mode', 'passthrough', ...pixelsOut(wanted)],
    { stderrBytes: logBytesMax },
  );
  const logged = loggedTimestamps(decoded.stderr).slice(0, decoded.output.length / frameBytesOf(plan.wanted));
  return { ...decoded, times: logged.map((time) => time + offset), error: errorOf(plan, window, decoded) };
}

/** A damaged stream logs several lines per frame, between the timestamps. */
const logBytesMax = 2 ** 26;

/** ffmpeg limits the depth of an expression. */
function balancedSum(terms: readonly string[]): string {
  const middle = terms.length >> 1;
  return middle === 0
    ? (terms[0] ?? '0')
    : `(${balancedSum(terms.slice(0, middle))}+${balancedSum(terms.slice(middle))})`;
}

function errorOf(plan: Plan, { first }: PacketWindow, { succeeded, stderr }: Decoded): string | null {
  const log = decodingLogOf(stderr);
  const isLost = lacksData(plan, first);
  if (succeeded && (plan.concealsDamage || !(isLost || decoderErrors.test(log) || skippedSlice.test(log)))) return null;
  // The demuxer reads ahead, so its messages would make the reason vary.
  const decoderLog = log.replace(/^\[in#.*$/gm, '');
  return explainFailure(
    `${decoderLog}\n[error] ${isLost ? 'data is missing' : 'a frame is damaged'}`,
    Math.max(0, plan.span.first),
  );
}

/** Returns whether the container has lost data between a keyframe and the span's end. */
function lacksData({ timeline: { packets, shown }, last, chosen, times, span }: Plan, first: number): boolean {
  // A frame that is shown before its time or after its end may stand in for lost ones.
  const isEarly = (times[chosen[0] as number] as number) > (sampleTimes(span)[0] as number) + margin;
  const frame = chosen.at(-1) as number;
  const shownSeconds = (sampleTimes(span).at(-1) as number) - (times[frame] as number);
  const isOverdue = shownSeconds > (packets[shown[frame] as number] as Packet).seconds + margin;
  const end = isOverdue ? Math.max(last, shown[frame + 1] ?? 0) : last;
  return (
    packets.slice(first, last + 1).some(({ isCorrupt }) => isCorrupt) ||
    packets.slice(isEarly ? first : first + 1, end + 1).some(({ followsLoss }) => followsLoss)
  );
}

/** Picks the span's frames from a run's output. Returns null if decoding began too late for the first one. */
function spanFrames(plan: Plan, run: WindowRun, firstPacket: number): Buffer | null {
  const { timeline, times, chosen, span } = plan;
  const isFromStart = timeline.packets.findIndex(({ isKey }) => isKey) >= firstPacket;
  const [needed, decoded] = [times[chosen[0] as number] as number, run.times[0]];
  if (decoded === undefined || (decoded > needed + margin && !isFromStart)) return null;
  const frameBytes = frameBytesOf(plan.wanted);
  const frames = chooseFrames(run.times, span, endSeconds(timeline));
  return Buffer.concat(frames.map((frame) => run.output.subarray(frame * frameBytes, (frame + 1) * frameBytes)));
}

/**
 * Chooses a span's frames by their times. It must choose the same frames as the filters of seek.ts. Returns the index
 * in `times`, which ascend, for each frame of the span. There are fewer if the video ends, at `end` seconds, before the
 * span does.
 */
function chooseFrames(times: readonly number[], span: FrameSpan, end: number): number[] {
  const inSpan = span.isTrimmed ? times.findIndex((time) => time >= Number(span.first.toFixed(6))) : 0;
  const isFromEarlier = (times[inSpan] ?? 0) - span.first > gapMax;
  const earliest = isFromEarlier ? 0 : inSpan;
  if (times[earliest] === undefined) return [];
  const available = span.isTrimmed ? slotOf(end, span) : Math.ceil(slotsAt(end, span) - tie);
  let index = earliest;
  return Array.from({ length: Math.max(0, Math.min(span.frames, available)) }, (_, slot) => {
    while (index + 1 < times.length && slotOf(times[index + 1] as number, span) <= slot) index += 1;
    return index;
  });
}

/** ffmpeg rounds exact halves up, and floating-point products may fall just short of them. */
const tie = 1e-9;

function slotOf(time: number, span: FrameSpan): number {
  return Math.round(slotsAt(time, span) + tie);
}

/** Counts sampling intervals from the span's origin, with the truncation to microseconds of ffmpeg's `setpts`. */
function slotsAt(time: number, span: FrameSpan): number {
  const microseconds = Math.trunc(Math.round(time * 1e6) - Number(originOf(span).toFixed(6)) / 1e-6);
  return (microseconds * span.framesPerSecond) / 1e6;
}
