// Warns of pictures from which a network would not learn, by a few of a set.

import type { UnreadSample } from '../modality.ts';
import { setWarnings } from '../set-warnings.ts';
import { openPicture } from './decoding/open-picture.ts';
import { requireSeen } from './decoding/picture-range.ts';

/** Height and width to which the whole picture is scaled for that, in pixels. */
const side = 32;

/** Sentences that warn of a set's pictures. `set`: what the samples are called, such as `train`. */
export function pictureWarnings(set: string, samples: readonly UnreadSample[]): Promise<string[]> {
  return setWarnings({ set, noun: 'picture' }, samples, async (bytes) => {
    const picture = await openPicture(bytes);
    const pixels = await picture.resize(side, side, { fit: 'fill' }).raw({ depth: 'uchar' }).toBuffer();
    await requireSeen(bytes, pixels);
    return pixels;
  });
}
