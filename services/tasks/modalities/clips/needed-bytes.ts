// Finds the parts of an MP4 recording that the clips of a time range are decoded from. A file with only those parts and
// its index, and zeros elsewhere, gives the same frames as the whole one.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import type { FileReader } from '../read-content.ts';
import { type CodedFrame, codedFrames, findMoovBox } from './mp4-index.ts';
import { gapSecondsMax } from './sampling.ts';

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
export async function neededBytes(read: FileReader): Promise<NeededBytes | null> {
  const frames = await framesOf(read).catch((thrown: unknown) =>
    thrown instanceof RangeError ? [] : Promise.reject(thrown),
  );
  if (frames.length === 0) return null;
  const between = (first: number, last: number): ByteRange => {
    const [from, to] = [frames[Math.max(0, first)], frames[last] ?? frames.at(-1)] as [CodedFrame, CodedFrame];
    return { offset: from.position, bytes: to.position + to.bytes - from.position };
  };
  const lastAt = (time: number): number => frames.findLastIndex(({ seconds }) => seconds <= time);
  return ({ start, end = Number.POSITIVE_INFINITY }) => {
    // A shifted clip begins up to half a sampling interval early.
    const earliest = start - Math.min(gapSecondsMax / 2, (end - start) / 4) - seekMarginSeconds;
    const key = frames.findLastIndex(({ isKey, seconds }) => isKey && seconds <= earliest);
    // An open GOP may need the one before it, and one run decodes through a short gap to the next range.
    const first = frames.findLastIndex(({ isKey }, i) => isKey && i < key);
    const last = Math.max(lastAt(end) + trailingFrames, lastAt(end + gapSecondsMax));
    return [between(0, probedFrames), between(first, last)];
  };
}

async function framesOf(read: FileReader): Promise<readonly CodedFrame[]> {
  const movie = (await read(4, 4)).toString('latin1') === 'ftyp' ? await findMoovBox(read) : null;
  return (movie && codedFrames(movie, codecs)?.frames) ?? [];
}
