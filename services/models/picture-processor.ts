// Says how pictures are prepared in the form of transformers, whose programs do it then, in Python and in browsers.

import type { PictureSettings } from '@thaw/common/modalities/images/settings.ts';

/** PIL's number of the bicubic filter. */
const bicubic = 3;

/**
 * The content of preprocessor_config.json, which readPictureProcessor() reads back. Null where no processor of
 * transformers prepares pictures so. Channels are red, green and blue; a network that takes them in another order has
 * to turn them. `kind`: the class of transformers, where it is not one for classifiers.
 */
export function pictureProcessor(settings: PictureSettings, kind?: string): object | null {
  const { height, width, resize, cropFraction = 1, channelOrder, scale, mean, std } = settings;
  const isCropped = resize === 'crop';
  if (resize === 'pad' || (isCropped && height !== width)) return null;
  const inOrder = (values: readonly number[]) => (channelOrder === 'rgb' ? values : values.toReversed());
  const size = { height, width };
  const fit = isCropped
    ? { size: { shortest_edge: Math.round(height / cropFraction) }, do_center_crop: true, crop_size: size }
    : { size, do_center_crop: false };
  return {
    image_processor_type: kind ?? (isCropped ? 'BitImageProcessor' : 'ViTImageProcessor'),
    do_resize: true,
    do_rescale: true,
    do_normalize: true,
    resample: bicubic,
    rescale_factor: scale,
    image_mean: inOrder(mean),
    image_std: inOrder(std),
    ...fit,
  };
}
