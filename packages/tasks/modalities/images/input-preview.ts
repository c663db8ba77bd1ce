// Renders preprocessed pixels as a PNG, to preview a model's input.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import sharp from 'sharp';

/** Returns a PNG of the frames, each [height, width, 3], side by side. */
export async function inputPreview(
  frames: readonly Uint8Array[],
  { width, height }: SampleSize,
  columns = frames.length,
): Promise<Uint8Array> {
  const size = { width, height, channels: 3 as const };
  const sheet = {
    ...size,
    width: width * columns,
    height: height * Math.ceil(frames.length / columns),
    background: '#000000',
  };
  const cornerOf = (i: number) => ({ left: (i % columns) * width, top: Math.floor(i / columns) * height });
  const tiles = frames.map((frame, i) => ({ input: Buffer.from(frame), raw: size, ...cornerOf(i) }));
  return sharp({ create: sheet }).composite(tiles).png().toBuffer();
}
