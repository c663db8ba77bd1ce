// Finds the frames of an H.264 MP4 file, the most common format, that a clip does not depend on: non-reference frames
// between the sampled ones, and the rest of a GOP after its last sampled frame. Dropping them before the decoder leaves
// the clip unchanged. The search is conservative: it finds none in any unusual file.

import type { Content } from '../modality.ts';
import { type FileReader, withReader } from '../read-content.ts';
import { type CodedFrame, findMoovBox, type Track, videoTrack } from './mp4-index.ts';
import { type FrameSpan, sampleTimes } from './sampling.ts';

/** Maximum number of bytes scanned, and read at once. */
const [scannedBytesMax, readBytesMax] = [2 ** 28, 2 ** 22];
/** Maximum number of terms in the filter's expression, which must fit in one command-line argument. */
const termsMax = 2000;
/** A longer remainder of the file is not dropped, because ffmpeg would read all of it. */
const remainderFramesMax = 600;
/** Allows for timestamp rounding, in seconds. */
const margin = 0.002;

interface ScannedFrame extends CodedFrame {
  readonly isDropped: boolean;
}

/** Returns ffmpeg input options that drop the frames which none of the spans needs. */
export async function dropFrameOptions(video: Content, spans: readonly FrameSpan[]): Promise<string[]> {
  const condition = await unneededCondition(video, spans);
  return condition === null ? [] : ['-bsf:V:0', `noise=drop='${condition}'`];
}

/** Returns an expression that is nonzero for the packets of those frames, or null. It uses variable 0. */
export async function unneededCondition(video: Content, spans: readonly FrameSpan[]): Promise<string | null> {
  const isTrimmed = spans.some((span) => span.isTrimmed);
  if (isTrimmed && !spans.every((span) => span.isTrimmed)) return null;
  const first = Math.min(...spans.map((span) => span.first));
  const scan = async (read: FileReader): Promise<string | null> => {
    const movie = await findMoovBox(read);
    const track = movie && videoTrack(movie);
    if (!track) return null;
    return isTrimmed ? prerollCondition(track, first, read) : dropCondition(await scanTrack(track, spans, read));
  };
  // A file that cannot be read is reported when it is decoded.
  return withReader(video, scan).catch(() => null);
}

/** Limits on the frames that center sampling scans and drops. */
const [prerollBytesMax, prerollFramesMax] = [2 ** 25, 500];

/**
 * Center sampling drops only non-reference frames before the clip. A dropped frame is not checked for corruption, so
 * another choice would change which samples of an existing job are bad.
 */
async function prerollCondition(track: Track, first: number, read: FileReader): Promise<string | null> {
  const before = track.frames.filter(({ decodingSeconds }) => decodingSeconds < first);
  const end = before.at(-1)?.position ?? 0;
  const start = Math.max(
    0,
    before.findLastIndex(({ isKey }) => isKey),
  );
  const frames = before.slice(start).filter(({ position }) => end - position < prerollBytesMax);
  const roles = await rolesOf(frames, track, read);
  const dropped = frames.filter((_, i) => roles?.[i]?.isReference === false).slice(-prerollFramesMax);
  if (dropped.length === 0) return null;
  return `lt(pts*tb,${(first - margin).toFixed(6)})*(${dropped.map(({ position }) => `not(pos-${position})`).join('+')})`;
}

/** Returns an expression that is nonzero for the dropped frames; null if there are none or too many. */
function dropCondition(frames: readonly ScannedFrame[]): string | null {
  const terms = frames.filter(
    ({ isKey, isDropped }, i) => isKey || frames[i - 1]?.isKey || isDropped !== frames[i - 1]?.isDropped,
  );
  const [start] = terms;
  if (!start || terms.length > termsMax || !frames.some(({ isDropped }) => isDropped)) return null;
  return `gte(pos,${start.position})*${searchTree(terms)}`;
}

/**
 * A binary search by file offset. At each keyframe, variable 0 records whether ffmpeg's timestamp agrees with the index.
 * Nothing is dropped otherwise, so an edit list that ffmpeg interprets differently costs only time.
 */
function searchTree(terms: readonly ScannedFrame[]): string {
  const middle = terms.length >> 1;
  const { position, seconds, isKey, isDropped } = terms[middle] as ScannedFrame;
  if (middle > 0)
    return `if(lt(pos,${position}),${searchTree(terms.slice(0, middle))},${searchTree(terms.slice(middle))})`;
  if (isKey)
    return `${Number(isDropped)}*st(0,eq(pos,${position})*lt(abs(pts*tb-(${seconds.toFixed(6)})),${margin / 2}))`;
  return isDropped ? 'ld(0)' : '0';
}

/** Returns frames in decoding order, from a keyframe on. The last one stands for all later frames. */
async function scanTrack(track: Track, spans: readonly FrameSpan[], read: FileReader): Promise<ScannedFrame[]> {
  const first = Math.min(...spans.map((span) => span.first));
  const start = Math.max(
    0,
    track.frames.findLastIndex(({ isKey, seconds }) => isKey && seconds <= first),
  );
  const following = track.frames.slice(start);
  const sampled = sampledFrames(following, spans);
  const count = 1 + following.findLastIndex((frame) => sampled.has(frame));
  const frames = following.slice(0, count);
  const roles = await rolesOf(frames, track, read);
  if (roles === null) return [];
  const scanned: ScannedFrame[] = [];
  let isReferenced = false;
  for (let i = count - 1; i >= 0; i--) {
    const [frame, role] = [frames[i] as CodedFrame, roles[i] as FrameRole];
    const isRequired = i === 0 || sampled.has(frame) || role.hasParameters;
    isReferenced ||= isRequired;
    scanned.push({ ...frame, isDropped: !isRequired && !(isReferenced && role.isReference) });
    // No frame after an IDR frame refers to one before it.
    if (role.isIdr) isReferenced = false;
  }
  const next = following[count];
  const isDropped = following.length - count <= remainderFramesMax;
  return [...scanned.reverse(), ...(next ? [{ ...next, isKey: false, isDropped }] : [])];
}

/** The frames displayed at the spans' sample times, and the frame after each span, which tells ffmpeg that it has ended. */
function sampledFrames(frames: readonly CodedFrame[], spans: readonly FrameSpan[]): Set<CodedFrame> {
  const shown = frames.toSorted((a, b) => a.seconds - b.seconds);
  const shownAt = (time: number): number => {
    const later = shown.findIndex(({ seconds }) => seconds > time);
    return later === -1 ? shown.length - 1 : Math.max(0, later - 1);
  };
  return new Set(
    spans.flatMap((span) =>
      sampleTimes(span).flatMap((time, k) =>
        shown.slice(shownAt(time - margin), shownAt(time + margin) + (k === span.frames - 1 ? 2 : 1)),
      ),
    ),
  );
}

interface FrameRole {
  /** Whether later frames may be predicted from this one. */
  readonly isReference: boolean;
  readonly isIdr: boolean;
  /** Whether the frame carries a parameter set, which later frames may need. */
  readonly hasParameters: boolean;
}

/** Returns null if the frames take too many bytes. */
async function rolesOf(frames: readonly CodedFrame[], track: Track, read: FileReader): Promise<FrameRole[] | null> {
  const [first, last] = [frames[0], frames.at(-1)];
  if (!first || !last) return null;
  const end = last.position + last.bytes;
  if (end - first.position > scannedBytesMax) return null;
  const roles: FrameRole[] = [];
  let [start, buffer]: [number, Buffer] = [0, Buffer.alloc(0)];
  for (const { position, bytes } of frames) {
    if (position + bytes > start + buffer.length)
      [start, buffer] = [position, await read(position, Math.max(bytes, Math.min(readBytesMax, end - position)))];
    if (position + bytes > start + buffer.length) return null;
    roles.push(roleOf(buffer.subarray(position - start, position - start + bytes), track));
  }
  return roles;
}

/** NAL unit types, and bit masks for the NAL header byte (H.264, 7.4.1). */
const nalTypes = { slice: 1, idrSlice: 5, sps: 7, pps: 8 } as const;
const typeBits = 0x1f;
const refIdcBits = 0x60;

function roleOf(frame: Buffer, { lengthBytes }: Track): FrameRole {
  const headers: number[] = [];
  for (let at = 0; at < frame.length; at += lengthBytes + frame.readUIntBE(at, lengthBytes))
    headers.push(frame[at + lengthBytes] as number);
  const has = (type: number): boolean => headers.some((header) => (header & typeBits) === type);
  const slices = headers.filter(
    (header) => (header & typeBits) >= nalTypes.slice && (header & typeBits) <= nalTypes.idrSlice,
  );
  return {
    isReference: slices.length === 0 || slices.some((header) => (header & refIdcBits) !== 0),
    isIdr: has(nalTypes.idrSlice),
    hasParameters: has(nalTypes.sps) || has(nalTypes.pps),
  };
}
