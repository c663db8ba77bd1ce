// Makes a small JPEG of a picture, to stand inside a page.

import type { Thumbnail } from '../modality.ts';
import { openPicture } from './decoding/open-picture.ts';

/** The longer side in pixels: sharp at 1.5 pixels a point where the page shows it largest. */
const sideMax = 192;
const thumbnailBytesMax = 24 * 1024;
const qualities = [85, 60, 30] as const;

/**
 * A thumbnail that is never larger than the picture, and without what cameras write beside it. Throws with the reason
 * where there is none.
 */
export async function pictureThumbnail(bytes: Uint8Array): Promise<Thumbnail> {
  for (const quality of qualities) {
    const picture = await openPicture(bytes);
    const { data, info } = await picture
      .resize(sideMax, sideMax, { fit: 'inside', withoutEnlargement: true })
      .jpeg({ quality, chromaSubsampling: '4:4:4' })
      .toBuffer({ resolveWithObject: true });
    if (data.length <= thumbnailBytesMax) return { jpeg: data, width: info.width, height: info.height };
  }
  throw new Error(`more than ${thumbnailBytesMax} bytes at the lowest quality`);
}
