// Spot-checks a split for images that a model cannot learn from.

import type { UnreadSample } from '../modality.ts';
import { setWarnings } from '../set-warnings.ts';
import { openPicture } from './decoding/open-picture.ts';
import { requireSeen } from './decoding/picture-range.ts';

/** Images are resized to this height and width for the check, in pixels. */
const side = 32;

/** Returns warnings about a split's images. `set` is the split's name, such as `train`. */
export function pictureWarnings(set: string, samples: readonly UnreadSample[]): Promise<string[]> {
  return setWarnings({ set, noun: 'image' }, samples, async (bytes) => {
    const picture = await openPicture(bytes);
    const pixels = await picture.resize(side, side, { fit: 'fill' }).raw({ depth: 'uchar' }).toBuffer();
    await requireSeen(bytes, pixels);
    return pixels;
  });
}
