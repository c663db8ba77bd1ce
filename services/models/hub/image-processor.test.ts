import assert from 'node:assert/strict';
import { test } from 'node:test';
import { interpolationWarnings, readImageProcessor } from './image-processor.ts';

const [image_mean, image_std] = [
  [0.5, 0.5, 0.5],
  [0.25, 0.25, 0.25],
];
const values = { image_mean, image_std };
const convnext = { ...values, image_processor_type: 'ConvNextImageProcessor' };

/** Each config variant, and how the transformers processor resizes an image with it. */
const forms: readonly (readonly [what: string, file: object, expected: object])[] = [
  ['ConvNext, 224', { ...convnext, size: 224, crop_pct: 0.9 }, { size: 224, resize: 'crop', cropFraction: 0.9 }],
  [
    'ConvNext, with only a crop fraction',
    { ...values, size: 383, crop_pct: 1 },
    { size: 383, resize: 'crop', cropFraction: 1 },
  ],
  ['ConvNext, 384', { ...convnext, size: { shortest_edge: 384 } }, { size: 384, resize: 'squash' }],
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
  ['a shortest edge alone', { ...values, size: { shortest_edge: 224 } }, { size: 224, resize: 'crop' }],
  ['a crop without a size', { ...values, size: 224, do_center_crop: true }, { size: 224, resize: 'crop' }],
  [
    'a crop by its size alone',
    { ...values, size: 256, crop_size: 192 },
    { size: 192, resize: 'crop', cropFraction: 0.75 },
  ],
  [
    'a crop that is turned off',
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
  test(`images are resized as for ${what}`, () => {
    const found = readImageProcessor(file, 'p');
    const preprocessing = { channelOrder: 'rgb', scale: 1 / 255, mean: image_mean, std: image_std, ...fit };
    assert.deepEqual(found, { size, preprocessing, interpolation: 'bicubic' });
  });
}

test('without normalization, pixels are only rescaled', () => {
  const { preprocessing } = readImageProcessor({ size: 224, do_normalize: false }, 'p');
  assert.deepEqual(
    [preprocessing.mean, preprocessing.std],
    [
      [0, 0, 0],
      [1, 1, 1],
    ],
  );
});

test('rejects a non-square size, naming the field', () => {
  assert.throws(() => readImageProcessor({ size: { height: 224, width: 320 } }, 'p'), {
    code: 'NotSupported',
    message: /^p: size: /,
  });
});

test('rejects a model without the file, and explains how to create it', () => {
  assert.throws(() => readImageProcessor(null, 'p'), { code: 'NotSupported', message: /save_pretrained/ });
});

test('warns about non-bicubic interpolation, naming the PIL filter', () => {
  const warnings = (resample: number) =>
    interpolationWarnings('n', readImageProcessor({ size: 8, resample }, 'p').interpolation);
  assert.match(warnings(2).join('\n'), /^n .*bilinear.*bicubic$/);
  assert.deepEqual(warnings(3), []);
  const names = [0, 1, 4, 5, 9].map((resample) => readImageProcessor({ size: 8, resample }, 'p').interpolation);
  assert.deepEqual(names, ['nearest', 'lanczos', 'box', 'hamming', '9']);
});

test('mean and std default to ImageNet’s, applied after the file’s rescale factor', () => {
  const { scale, mean, std } = readImageProcessor({ size: 4096, rescale_factor: 0.5 }, 'p').preprocessing;
  assert.deepEqual([scale, mean, std], [0.5, [0.485, 0.456, 0.406], [0.229, 0.224, 0.225]]);
});

test('rejects invalid values, naming the field', () => {
  for (const [field, value] of [
    ['size', 7],
    ['size', 4097],
    ['crop_pct', 0],
    ['crop_pct', 1.1],
    ['do_resize', false],
    ['rescale_factor', 0],
    ['image_std', [1, 1, 0]],
    ['image_mean', [0.5]],
  ] as const) {
    assert.throws(() => readImageProcessor({ size: 8, [field]: value }, 'p'), {
      code: 'NotSupported',
      message: new RegExp(`^p: ${field}`),
    });
  }
  for (const file of [[], 'text']) assert.throws(() => readImageProcessor(file, 'p'), /expected object/);
});
