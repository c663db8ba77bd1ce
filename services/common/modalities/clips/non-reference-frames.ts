// Finds the non-reference frames before a clip in H.264 MP4 files, the most common format. Decoding starts at a
// keyframe, often seconds earlier, and dropping these frames does not change the clip. The search is conservative: it
// finds none in any unusual file.

import type { Content } from '../modality.ts';
import { type FileReader, withReader } from '../read-content.ts';
import { findMoovBox, type Track, videoTrack } from './mp4-index.ts';

/** Maximum number of bytes scanned. */
const scannedBytesMax = 2 ** 25;
/** Maximum number of frames dropped. Each one adds a term to the filter expression and slows it down. */
const droppedFramesMax = 500;
/** No frames are dropped within this many seconds before the clip, to allow for timestamp rounding. */
const margin = 0.002;

/** Returns ffmpeg input options that drop non-reference frames before `first`, the clip's start in seconds. */
export async function skipFrameOptions(video: Content, first: number): Promise<string[]> {
  // A file that cannot be read is reported when it is decoded.
  const positions = await withReader(video, (read) => nonReferenceFramesBefore(read, first)).catch(() => []);
  if (positions.length === 0) return [];
  const isNonReference = positions.slice(-droppedFramesMax).map((position) => `not(pos-${position})`);
  return ['-bsf:V:0', `noise=drop='lt(pts*tb,${(first - margin).toFixed(6)})*(${isNonReference.join('+')})'`];
}

/** Returns the file offsets of the non-reference frames that precede the clip in decoding order. */
async function nonReferenceFramesBefore(read: FileReader, first: number): Promise<number[]> {
  const movie = await findMoovBox(read);
  const track = movie && videoTrack(movie);
  if (!track) return [];
  const frames = track.framesBefore(first);
  const last = frames.at(-1);
  if (!last) return [];
  const scanned = frames.filter(
    ({ position }) => position <= last.position && last.position - position < scannedBytesMax,
  );
  const start = scanned[0]?.position ?? 0;
  const bytes = await read(start, last.position + last.bytes - start);
  return scanned.flatMap(({ position, bytes: length }) => {
    const frame = bytes.subarray(position - start, position - start + length);
    return isNonReference(frame, track) ? [position] : [];
  });
}

/** The NAL unit types that contain slices, and bit masks for the NAL header byte. */
const sliceTypes = { first: 1, last: 5 } as const;
const typeBits = 0x1f;
const refIdcBits = 0x60;

/** Returns whether every slice of a frame has nal_ref_idc 0 (H.264, 7.4.1), so that no other frame refers to it. */
function isNonReference(frame: Buffer, { lengthBytes }: Track): boolean {
  let slices = 0;
  for (let at = 0; at < frame.length; ) {
    const unit = frame[at + lengthBytes] as number;
    const type = unit & typeBits;
    if (type >= sliceTypes.first && type <= sliceTypes.last) {
      if ((unit & refIdcBits) !== 0) return false;
      slices += 1;
    }
    at += lengthBytes + frame.readUIntBE(at, lengthBytes);
  }
  return slices > 0;
}
