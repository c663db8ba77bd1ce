import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readImageProcessor } from './image-processor.ts';

const [image_mean, image_std] = [
  [0.5, 0.5, 0.5],
  [0.25, 0.25, 0.25],
];
const values = { image_mean, image_std };
const convnext = { ...values, image_processor_type: 'ConvNextImageProcessor' };

/** Each config variant, and how the transformers processor resizes an image with it. */
const forms: readonly (readonly [what: string, file: object, expected: object])[] = [
  [
    'ConvNext at 224 pixels',
    { ...convnext, size: 224, crop_pct: 0.9 },
    { size: 224, resize: 'crop', cropFraction: 0.9 },
  ],
  [
    'ConvNext, with only a crop fraction',
    { ...values, size: 383, crop_pct: 1 },
    { size: 383, resize: 'crop', cropFraction: 1 },
  ],
  ['ConvNext at 384 pixels', { ...convnext, size: { shortest_edge: 384 } }, { size: 384, resize: 'squash' }],
  ['ViT', { ...values, size: { height: 224, width: 224 } }, { size: 224, resize: 'squash' }],
  [
    'ViT, with every possible field',
    {
      ...values,
      size: { height: 224, width: 224 },
      do_center_crop: null,
      crop_size: null,
      resample: null,
      do_pad: null,
    },
    { size: 224, resize: 'squash' },
  ],
  [
    'an older ConvNext',
    { ...values, feature_extractor_type: 'ConvNextFeatureExtractor', size: 224 },
    { size: 224, resize: 'crop', cropFraction: 0.875 },
  ],
  ['a model with only shortest_edge', { ...values, size: { shortest_edge: 224 } }, { size: 224, resize: 'crop' }],
  [
    'a model with do_center_crop but no crop_size',
    { ...values, size: 224, do_center_crop: true },
    { size: 224, resize: 'crop' },
  ],
  [
    'a model with crop_size but no do_center_crop',
    { ...values, size: 256, crop_size: 192 },
    { size: 192, resize: 'crop', cropFraction: 0.75 },
  ],
  [
    'a model with cropping disabled',
    { ...values, size: 256, crop_size: 192, do_center_crop: false },
    { size: 256, resize: 'squash' },
  ],
  ['an older ViT', { ...values, size: 224 }, { size: 224, resize: 'squash' }],
  [
    'CLIP and DINOv2',
    { ...values, size: { shortest_edge: 256 }, do_center_crop: true, crop_size: { height: 224, width: 224 } },
    { size: 224, resize: 'crop', cropFraction: 0.875 },
  ],
];

for (const [what, file, { size, ...fit }] of forms as readonly (readonly [string, object, { size: number }])[]) {
  test(`images are resized as in transformers for the processor config of ${what}`, () => {
    const found = readImageProcessor(file, 'p');
    const preprocessing = { channelOrder: 'rgb', scale: 1 / 255, mean: image_mean, std: image_std, ...fit };
    assert.deepEqual(found, { size, preprocessing });
  });
}

test('an image processor config with do_normalize: false gives mean 0 and std 1', () => {
  const { preprocessing } = readImageProcessor({ size: 224, do_normalize: false }, 'p');
  assert.deepEqual(
    [preprocessing.mean, preprocessing.std],
    [
      [0, 0, 0],
      [1, 1, 1],
    ],
  );
});

test('an image processor config with a non-square size is rejected, naming the size field', () => {
  assert.throws(() => readImageProcessor({ size: { height: 224, width: 320 } }, 'p'), {
    code: 'NotSupported',
    message: /^p: size: /,
  });
});

test('a model without an image processor config is rejected with advice on creating the config', () => {
  assert.throws(() => readImageProcessor(null, 'p'), { code: 'NotSupported', message: /save_pretrained/ });
});
