// Finds the non-reference frames before a clip in H.264 MP4 files, the most common format. Decoding starts at a
// keyframe, often seconds earlier, and dropping these frames does not change the clip. The search is conservative: it
// finds none in any unusual file.

import type { Content } from '../modality.ts';
import { type FileReader, reading } from '../read-content.ts';
import { findMovie, type Track, videoTrack } from './movie-index.ts';

/** Maximum number of bytes scanned. */
const lookedBytesMax = 2 ** 25;
/** Maximum number of frames dropped. Each one adds a term to the filter expression and slows it down. */
const unneededMax = 500;
/** No frames are dropped within this many seconds before the clip, to allow for timestamp rounding. */
const margin = 0.002;

/** Returns ffmpeg input options that drop non-reference frames before `first`, the clip's start in seconds. */
export async function withoutUnneeded(video: Content, first: number): Promise<string[]> {
  // A file that cannot be read is reported when it is decoded.
  const positions = await reading(video, (read) => unneededBefore(read, first)).catch(() => []);
  if (positions.length === 0) return [];
  const isUnneeded = positions.slice(-unneededMax).map((position) => `not(pos-${position})`);
  return ['-bsf:V:0', `noise=drop='lt(pts*tb,${(first - margin).toFixed(6)})*(${isUnneeded.join('+')})'`];
}

/** Returns the file offsets of the non-reference frames that precede the clip in decoding order. */
async function unneededBefore(read: FileReader, first: number): Promise<number[]> {
  const movie = await findMovie(read);
  const track = movie && videoTrack(movie);
  if (!track) return [];
  const pictures = track.picturesBefore(first);
  const last = pictures.at(-1);
  if (!last) return [];
  const looked = pictures.filter(
    ({ position }) => position <= last.position && last.position - position < lookedBytesMax,
  );
  const start = looked[0]?.position ?? 0;
  const bytes = await read(start, last.position + last.bytes - start);
  return looked.flatMap(({ position, bytes: length }) => {
    const picture = bytes.subarray(position - start, position - start + length);
    return isUnneeded(picture, track) ? [position] : [];
  });
}

/** The NAL unit types that contain slices, and bit masks for the NAL header byte. */
const sliceTypes = { first: 1, last: 5 } as const;
const typeBits = 0x1f;
const isNeededBits = 0x60;

/** Returns whether every slice of a frame has nal_ref_idc 0 (H.264, 7.4.1), so that no other frame refers to it. */
function isUnneeded(picture: Buffer, { lengthBytes }: Track): boolean {
  let slices = 0;
  for (let at = 0; at < picture.length; ) {
    const unit = picture[at + lengthBytes] as number;
    const type = unit & typeBits;
    if (type >= sliceTypes.first && type <= sliceTypes.last) {
      if ((unit & isNeededBits) !== 0) return false;
      slices += 1;
    }
    at += lengthBytes + picture.readUIntBE(at, lengthBytes);
  }
  return slices > 0;
}
