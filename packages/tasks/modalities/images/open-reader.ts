// Reads images as [height, width, 3] RGB bytes, with optional augmentation.

import type { ResolvedSamples, RowReader, Sample } from '../modality.ts';
import { augmentedImage } from './augmentation/augment.ts';
import type { Augmentation } from './augmentation/augmentation.ts';
import { decodeImage, decoderVersion } from './decoding/decode-image.ts';
import type { ImageSettings } from './settings.ts';

type ResolvedImages = Omit<ResolvedSamples<ImageSettings, Augmentation>, 'warnings'>;

export function openImageReader({ settings, augment }: ResolvedImages): RowReader {
  const { height, width, resize, cropFraction } = settings;
  return {
    // The cache key covers only the RGB bytes. Scale, mean and channel order apply in the conversion to floats.
    key: JSON.stringify([decoderVersion(), height, width, resize, cropFraction ?? 1]),
    rowBytes: height * width * 3,
    read({ bytes, framing }: Sample<Uint8Array>, randomStream) {
      if (randomStream === null || augment.length === 0) return decodeImage(bytes, settings, framing?.crop);
      return augmentedImage(bytes, { geometry: settings, augment, stream: randomStream });
    },
  };
}

/** Image height and width for the data check, in pixels. */
const checkedSide = 32;

export const imageCheck: Pick<RowReader, 'read'> = {
  read: ({ bytes }: Sample<Uint8Array>) =>
    decodeImage(bytes, { height: checkedSide, width: checkedSide, resize: 'squash' }),
};
