// Reads pictures as rows: [height, width, 3] rgb bytes, augmented where a variation is drawn.

import type { RowReader, Sample, SettledSamples } from '../modality.ts';
import { augmentedPicture } from './augmentation/augment.ts';
import type { Augmentation } from './augmentation/augmentation.ts';
import { decodePicture, decoderVersion } from './decoding/decode-picture.ts';
import type { PictureSettings } from './settings.ts';

type Settled = Omit<SettledSamples<PictureSettings, Augmentation>, 'warnings'>;

export function openPictureReader({ settings, augment }: Settled): RowReader {
  const { height, width, resize, cropFraction } = settings;
  return {
    // The key is for bytes, which become floats later: scale, mean and channel order are no part of it.
    key: JSON.stringify([decoderVersion(), height, width, resize, cropFraction ?? 1]),
    rowBytes: height * width * 3,
    read({ bytes, framing }: Sample<Uint8Array>, vary) {
      if (vary === null || augment.length === 0) return decodePicture(bytes, settings, framing?.crop);
      return augmentedPicture(bytes, { geometry: settings, augment, stream: vary });
    },
  };
}

/** Height and width of the pictures of a check, in pixels. */
const checkedSide = 32;

export const pictureCheck: Pick<RowReader, 'read'> = {
  read: ({ bytes }: Sample<Uint8Array>) =>
    decodePicture(bytes, { height: checkedSide, width: checkedSide, resize: 'squash' }),
};
