// ffmpeg passes each frame between threads, which costs more than processing a small one. A clip's small frames therefore
// enter and leave a run as one tall frame. Pure.

import type { FrameGeometry } from './clip-frames.ts';
import { frameBytesOf } from './frame-size.ts';

/** For larger frames, the additional copies cost more than they save. */
const frameBytesMax = 2 ** 14;

/** The number of frames that are stacked into one. */
export function stackSize(geometry: FrameGeometry, frames: number): number {
  return frameBytesOf(geometry) <= frameBytesMax ? frames : 1;
}

/** Converts consecutive frames to stacks of `size`, as ffmpeg's `untile` filter reads them. */
export function stacked(frames: Uint8Array, geometry: FrameGeometry, size: number): Uint8Array {
  if (!geometry.yuv || size === 1) return frames;
  const stacks = Buffer.allocUnsafe(frames.length);
  for (const { inFrames, inStacks, bytes } of planesOf(frames.length, geometry, size))
    stacks.set(frames.subarray(inFrames, inFrames + bytes), inStacks);
  return stacks;
}

/** Converts the output of ffmpeg's `tile` filter to consecutive frames. */
export function unstacked(stacks: Buffer, geometry: FrameGeometry, size: number): Buffer {
  if (!geometry.yuv || size === 1) return stacks;
  const frames = Buffer.allocUnsafe(stacks.length);
  for (const { inFrames, inStacks, bytes } of planesOf(stacks.length, geometry, size))
    stacks.copy(frames, inFrames, inStacks, inStacks + bytes);
  return frames;
}

/** The offsets of each YUV plane. A stack has the luma planes of all its frames first, and then each chroma plane. */
function* planesOf(length: number, geometry: FrameGeometry, size: number) {
  const [frameBytes, luma] = [frameBytesOf(geometry), geometry.height * geometry.width];
  const chroma = (frameBytes - luma) / 2;
  for (let frame = 0; frame < length / frameBytes; frame++) {
    const row = frame % size;
    let offset = 0;
    for (const bytes of [luma, chroma, chroma]) {
      const inStacks = (frame - row) * frameBytes + size * offset + row * bytes;
      yield { inFrames: frame * frameBytes + offset, inStacks, bytes };
      offset += bytes;
    }
  }
}
