import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import sharp from 'sharp';
import { bitmapFile } from '../../../../test/support/fixtures/bitmap-file.ts';
import { imageModality } from './images.ts';
import { pixelPresets } from './settings.ts';

const settings = { height: 6, width: 8, resize: 'crop', ...pixelPresets.unit } as const;

test('a job overrides the image input shape only by setting size, or both height and width', () => {
  assert.deepEqual(
    [{}, { height: 6 }, { width: 8 }, { size: 9 }, { height: 6, width: 8 }].map((input) =>
      imageModality.wantedShape(input),
    ),
    [undefined, undefined, undefined, [9, 9, 3], [6, 8, 3]],
  );
  assert.deepEqual(imageModality.inputShape(settings), [6, 8, 3]);
});

test('a model with its own 1/255 rescaling layer causes a double-rescaling warning', () => {
  const said = { source: 'file:a', input: { preset: 'unit' }, augment: [] } as const;
  const warningsOf = (scale: number) =>
    imageModality.resolve(said, { source: 'file:a', graph: layerChain([6, 8, 3], ['first', 'Rescaling', { scale }]) })
      .warnings;
  assert.deepEqual(warningsOf(2), []);
  assert.match(warningsOf(1 / 255).join(), /rescales.* layer first/);
});

test('the image cache key changes with the resize settings, but not with the pixel normalization', async () => {
  const keyOf = async (more: object) =>
    (await imageModality.open({ settings: { ...settings, ...more }, augment: [] })).key;
  for (const more of [{ height: 7 }, { width: 7 }, { resize: 'pad' }, { cropFraction: 0.9 }]) {
    assert.notEqual(await keyOf(more), await keyOf({}), JSON.stringify(more));
  }
  assert.equal(await keyOf({ ...pixelPresets.caffe, cropFraction: 1 }), await keyOf({}));
});

test('the data check decodes each image at 32 x 32 pixels to find unreadable files', async () => {
  const check = (await imageModality.openCheck?.()) ?? assert.fail();
  const pixels = await check.read({ bytes: bitmapFile({ bits: 24, rows: [[90, 90, 90]] }) }, null);
  assert.equal(Buffer.compare(pixels, Buffer.alloc(32 * 32 * 3, 90)), 0);
  await assert.rejects(check.read({ bytes: new Uint8Array() }, null), /the file is empty/);
});

test('the thumbnail of a noisy image is compressed more to stay within 24 KiB', async () => {
  const stream = keyedStream(1, 'probe', 'noise');
  const noise = new Uint8Array(Uint32Array.from({ length: (192 * 192 * 3) / 4 }, () => stream.uint32()).buffer);
  const image = sharp(noise, { raw: { width: 192, height: 192, channels: 3 } }).png({ compressionLevel: 0 });
  const { jpeg, width } = await imageModality.thumbnail(await image.toBuffer());
  assert.equal(width, 192);
  assert.ok(jpeg.length <= 24 * 1024, `${jpeg.length} bytes`);
});

test('loading saved image settings rejects unknown fields and out-of-range values', () => {
  const cropped = { ...settings, cropFraction: 1 };
  const others = ['squash', 'pad'].map((resize) => ({ ...settings, ...pixelPresets.caffe, resize }));
  for (const stored of [settings, cropped, ...others]) assert.deepEqual(imageModality.stored.parse(stored), stored);
  for (const odd of [
    { frames: 8 },
    { height: 0 },
    { width: 1.5 },
    { cropFraction: 0 },
    { cropFraction: 1.1 },
    { mean: [0] },
  ]) {
    assert.throws(() => imageModality.stored.parse({ ...settings, ...odd }), Error, JSON.stringify(odd));
  }
});

test('common image file extensions are recognized as image samples', () => {
  for (const ending of 'jpg jpeg jpe jfif png webp gif bmp tif tiff avif heic heif hif'.split(' ')) {
    assert.ok(imageModality.extensions.has(`.${ending}`), ending);
  }
});

test('the image reader applies the same random augmentation to an image and its annotations', async () => {
  const samples = {
    settings: { ...settings, height: 1, width: 2 },
    augment: [{ kind: 'flip', axis: 'horizontal' }],
  } as const;
  const reader = await imageModality.open(samples);
  const bytes = bitmapFile({ bits: 24, width: 2, rows: [[3, 2, 1, 6, 5, 4]] });
  const mirroring = { uniform: () => 0.9, uint32: () => 0, below: () => 0 };
  for (const [vary, pixels, across] of [
    [null, [1, 2, 3, 4, 5, 6], 1],
    [mirroring, [4, 5, 6, 1, 2, 3], -1],
  ] as const) {
    assert.deepEqual([reader.rowBytes, [...(await reader.read({ bytes }, vary))]], [6, pixels]);
    assert.equal(imageModality.coordinateTransformer?.(samples)({ width: 2, height: 1 }, vary).map.xx, across);
  }
});
