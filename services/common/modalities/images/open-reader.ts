// Reads images as [height, width, 3] RGB bytes, with optional augmentation.

import type { RowReader, Sample, SettledSamples } from '../modality.ts';
import { augmentedPicture } from './augmentation/augment.ts';
import type { Augmentation } from './augmentation/augmentation.ts';
import { decodePicture, decoderVersion } from './decoding/decode-picture.ts';
import type { PictureSettings } from './settings.ts';

type Settled = Omit<SettledSamples<PictureSettings, Augmentation>, 'warnings'>;

export function openPictureReader({ settings, augment }: Settled): RowReader {
  const { height, width, resize, cropFraction } = settings;
  return {
    // The key identifies bytes. Scale, mean and channel order apply later, in the conversion to floats.
    key: JSON.stringify([decoderVersion(), height, width, resize, cropFraction ?? 1]),
    rowBytes: height * width * 3,
    read({ bytes, framing }: Sample<Uint8Array>, vary) {
      if (vary === null || augment.length === 0) return decodePicture(bytes, settings, framing?.crop);
      return augmentedPicture(bytes, { geometry: settings, augment, stream: vary });
    },
  };
}

/** Image height and width for the data check, in pixels. */
const checkedSide = 32;

export const pictureCheck: Pick<RowReader, 'read'> = {
  read: ({ bytes }: Sample<Uint8Array>) =>
    decodePicture(bytes, { height: checkedSide, width: checkedSide, resize: 'squash' }),
};
