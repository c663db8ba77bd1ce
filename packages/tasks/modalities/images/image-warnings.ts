// Spot-checks a split for images that a model cannot learn from.

import type { UnreadSample } from '../modality.ts';
import { spotCheckWarnings } from '../spot-check.ts';
import { requireRangeIfBlack } from './decoding/image-range.ts';
import { openImage } from './decoding/open-image.ts';

/** Images are resized to this height and width for the check, in pixels. */
const side = 32;

/** Returns warnings about a split's images. `set` is the split's name, such as `train`. */
export function imageWarnings(set: string, samples: readonly UnreadSample[]): Promise<string[]> {
  return spotCheckWarnings({ set, noun: 'image' }, samples, async (bytes) => {
    const image = await openImage(bytes);
    const pixels = await image.resize(side, side, { fit: 'fill' }).raw({ depth: 'uchar' }).toBuffer();
    await requireRangeIfBlack(bytes, pixels);
    return pixels;
  });
}
