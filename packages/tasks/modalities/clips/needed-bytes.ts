// Finds the parts of an MP4 or Matroska recording that the clips of a time range are decoded from. A file with only
// those parts and its index, and zeros elsewhere, gives the same frames as the whole one.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import type { FileReader } from '../read-content.ts';
import { type CuePoint, cuePoints } from './matroska-index.ts';
import { type CodedFrame, codedFrames, findMoovBox } from './mp4-index.ts';
import { gapSecondsMax } from './sampling.ts';
import { isStreamHead, sniffedBytes } from './video-duration.ts';

export interface ByteRange {
  readonly offset: number;
  readonly bytes: number;
}

export type NeededBytes = (range: TimeRange) => ByteRange[];

/** H.264 and HEVC, whose decoders report a frame of zeros as an error. */
const codecs = ['avc1', 'hvc1', 'hev1'];
/** ffmpeg decodes up to this many frames when it opens a file, and after the last frame that it needs. */
const [probedFrames, trailingFrames] = [24, 32];
/** ffmpeg seeks a little before the requested time if frames are reordered. */
const seekMarginSeconds = 0.25;

/** Reads the index. Returns null for another container or codec, or an unusual layout. Throws the errors of `read`. */
export async function neededBytes(read: FileReader, fileBytes: number): Promise<NeededBytes | null> {
  try {
    const head = await read(0, sniffedBytes);
    if (isStreamHead(head)) return null;
    if (head.toString('latin1', 4, 8) !== 'ftyp') return ofClusters(await cuePoints(read, fileBytes), fileBytes);
    const movie = await findMoovBox(read);
    return ofFrames((movie && codedFrames(movie, codecs)?.frames) ?? []);
  } catch (thrown) {
    if (thrown instanceof RangeError) return null;
    throw thrown;
  }
}

function ofFrames(frames: readonly CodedFrame[]): NeededBytes | null {
  if (frames.length === 0) return null;
  const between = (first: number, last: number): ByteRange => {
    const [from, to] = [frames[Math.max(0, first)], frames[last] ?? frames.at(-1)] as [CodedFrame, CodedFrame];
    return { offset: from.position, bytes: to.position + to.bytes - from.position };
  };
  const lastAt = (time: number): number => frames.findLastIndex(({ seconds }) => seconds <= time);
  return ({ start, end = Number.POSITIVE_INFINITY }) => {
    const earliest = earliestTime(start, end);
    const key = frames.findLastIndex(({ isKey, seconds }) => isKey && seconds <= earliest);
    // An open GOP may need the one before it, and one run decodes through a short gap to the next range.
    const first = frames.findLastIndex(({ isKey }, i) => isKey && i < key);
    const last = Math.max(lastAt(end) + trailingFrames, lastAt(end + gapSecondsMax));
    return [between(0, probedFrames), between(first, last)];
  };
}

/** Matroska has no table of frames, so a packet scan needs the last clusters to find the end of the video. */
function ofClusters(cues: readonly CuePoint[], fileBytes: number): NeededBytes | null {
  const isOrdered = cues.every(({ seconds, position }, i) => {
    const next = cues[i + 1];
    return next ? seconds <= next.seconds && position <= next.position : position < fileBytes;
  });
  // Clip times count from the first timestamp, and cue times from zero.
  if (!cues[0] || cues[0].seconds > seekMarginSeconds || !isOrdered) return null;
  const between = (from: number, to: number): ByteRange => {
    const offset = cues[cues.findLastIndex(({ seconds }) => seconds <= from) - 1]?.position ?? 0;
    const last = cues.find(({ seconds }) => seconds > to + gapSecondsMax)?.position ?? fileBytes;
    return { offset, bytes: (cues.find(({ position }) => position > last)?.position ?? fileBytes) - offset };
  };
  const ends = [between(0, 0), between(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY)];
  return ({ start, end = Number.POSITIVE_INFINITY }) => [...ends, between(earliestTime(start, end), end)];
}

/** A shifted clip begins up to half a sampling interval early. */
function earliestTime(start: number, end: number): number {
  return start - Math.min(gapSecondsMax / 2, (end - start) / 4) - seekMarginSeconds;
}
