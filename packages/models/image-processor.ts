// Exports the image preprocessing as an image processor config for transformers and transformers.js.

import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';

/** PIL's number of the bicubic filter. */
const bicubic = 3;

/**
 * Returns the content of preprocessor_config.json, which readImageProcessor() reads back, or null if no transformers
 * processor matches. Channels are RGB; a model that needs another order must reorder them itself. `kind` overrides the
 * default processor class, which is for classifiers.
 */
export function imageProcessor(settings: ImageSettings, kind?: string): object | null {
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
