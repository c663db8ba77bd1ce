// Creates JPEG thumbnails for embedding in HTML pages.

import type { Thumbnail } from '../modality.ts';
import { openImage } from './decoding/open-image.ts';

/** The longer side in pixels: enough for a device pixel ratio of 1.5 at the largest displayed size. */
const sideMax = 192;
const thumbnailBytesMax = 24 * 1024;
const qualities = [85, 60, 30] as const;

/** Returns a thumbnail without EXIF metadata, never larger than the image. Throws if none can be created. */
export async function imageThumbnail(bytes: Uint8Array, scale = 1): Promise<Thumbnail> {
  const bytesMax = scale ** 2 * thumbnailBytesMax;
  for (const quality of qualities) {
    const image = await openImage(bytes);
    const { data, info } = await image
      .resize(scale * sideMax, scale * sideMax, { fit: 'inside', withoutEnlargement: true })
      .jpeg({ quality, chromaSubsampling: '4:4:4' })
      .toBuffer({ resolveWithObject: true });
    if (data.length <= bytesMax) return { jpeg: data, width: info.width, height: info.height };
  }
  throw new Error(`more than ${bytesMax} bytes at the lowest quality`);
}
