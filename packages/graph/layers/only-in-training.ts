// Keras layers that are active only in training and are the identity in inference: image augmentation and noise.

const kinds = new Set([
  ...['RandomBrightness', 'RandomColorDegeneration', 'RandomColorJitter', 'RandomContrast', 'RandomElasticTransform'],
  ...[
    'RandomErasing',
    'RandomFlip',
    'RandomGaussianBlur',
    'RandomGrayscale',
    'RandomHeight',
    'RandomHue',
    'RandomInvert',
  ],
  ...[
    'RandomPerspective',
    'RandomPosterization',
    'RandomRotation',
    'RandomSaturation',
    'RandomSharpness',
    'RandomShear',
  ],
  ...['RandomTranslation', 'RandomWidth', 'RandomZoom', 'RandAugment', 'AugMix', 'MixUp', 'CutMix', 'Solarization'],
  ...['GaussianNoise', 'GaussianDropout', 'AlphaDropout', 'SpatialDropout2D', 'ActivityRegularization'],
]);

/** Returns whether a Keras class is training-only. RandomCrop is not: it takes a center crop in inference. */
export function isOnlyInTraining(kind: string): boolean {
  return kinds.has(kind);
}
