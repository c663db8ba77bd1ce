import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { layerBuilder } from '@thaw/models/builtin/layer-builder.ts';
import { tinyGraph } from '../../../../test/support/fixtures/tiny-graph.ts';
import { goldenFile } from '../../../../test/support/golden.ts';
import type { ModelFacts } from '../modality.ts';
import type { ImageInput } from './input-fields.ts';
import {
  type DeclaredSettings,
  type ImageSettings,
  imageSettings,
  type PixelNormalization,
  settingsText,
} from './settings.ts';

const golden = goldenFile(import.meta.url);

const own = { channelOrder: 'rgb', scale: 1 / 255, mean: [0, 0, 0], std: [1, 1, 1] } as const;

/** Settings for a model that sees 24 x 24 pixels. */
function settingsOf(input: ImageInput, model: Partial<ModelFacts<DeclaredSettings>> = {}): ImageSettings {
  return imageSettings(input, { source: 'file:model', graph: tinyGraph(), ...model });
}

/** Returns a byte's normalized value per channel, in the model's order. */
function valuesOf({ scale, mean, std }: PixelNormalization, byte: number): number[] {
  return mean.map((shift, channel) => (byte * scale - shift) / (std[channel] as number));
}

function assertNear(found: readonly number[], expected: readonly number[]): void {
  for (const [i, value] of expected.entries()) assert.ok(Math.abs((found[i] as number) - value) < 1e-12, `${found}`);
}

// The published definitions of keras.applications.imagenet_utils.preprocess_input, for the bytes 0 and 255.
for (const [preset, order, black, white] of [
  ['caffe', 'bgr', [-103.939, -116.779, -123.68], [151.061, 138.221, 131.32]],
  ['torch', 'rgb', [-0.485 / 0.229, -0.456 / 0.224, -0.406 / 0.225], [0.515 / 0.229, 0.544 / 0.224, 0.594 / 0.225]],
  ['tf', 'rgb', [-1, -1, -1], [1, 1, 1]],
  ['unit', 'rgb', [0, 0, 0], [1, 1, 1]],
] as const) {
  test(`preset ${preset} prepares pixels as Keras does`, () => {
    const settings = settingsOf({ preset });
    assert.equal(settings.channelOrder, order);
    assertNear(valuesOf(settings, 0), black);
    assertNear(valuesOf(settings, 255), white);
  });
}

test('pixel values are first scaled to the configured range, then normalized by mean and std', () => {
  const settings = settingsOf({ range: [-1, 1], mean: [0.5, 0, 0], std: [2, 1, 1], channels: 'bgr' });
  assert.equal(settings.channelOrder, 'bgr');
  assertNear(valuesOf(settings, 0), [-0.75, -1, -1]);
  assertNear(valuesOf(settings, 255), [0.25, 1, 1]);
});

test("a job that sets one normalization option inherits none of the model's normalization defaults", () => {
  const bytes = { height: 24, width: 24, resize: 'squash', ...own, scale: 1 };
  for (const [input, changed] of [
    [{ range: [-51, 0] }, { scale: 0.2, mean: [51, 51, 51] }],
    [{ mean: [1, 2, 3] }, { mean: [1, 2, 3] }],
    [{ std: [4, 5, 6] }, { std: [4, 5, 6] }],
    [{ channels: 'bgr' }, { channelOrder: 'bgr' }],
  ] satisfies [ImageInput, object][]) {
    assert.deepEqual(settingsOf(input, { stated: own }), { ...bytes, ...changed });
  }
});

test('a model accepts images only if its input shape is [height, width, 3]', () => {
  const { height, width } = settingsOf({ preset: 'unit' }, { graph: layerChain([6, 8, 3]) });
  assert.deepEqual([height, width], [6, 8]);
  for (const shape of [
    [6, 8, 1],
    [6, 8, 3, 3],
    [0, 8, 3],
    [6, 0, 3],
  ]) {
    assert.throws(() => settingsOf({ preset: 'unit' }, { graph: layerChain(shape) }), { code: 'ModelInvalid' });
  }
});

test("a job's preprocessing settings override the pretrained model's defaults", () => {
  const stated = own;
  assert.deepEqual(settingsOf({ resize: 'crop' }, { stated }), { ...own, height: 24, width: 24, resize: 'crop' });
  assert.equal(settingsOf({ preset: 'caffe' }, { stated }).scale, 1);
});

test("a job that sets its own resize mode does not inherit the model's center-crop fraction", () => {
  const stated = { ...own, resize: 'crop', cropFraction: 0.875 } as const;
  assert.equal(settingsOf({ size: 32 }, { stated }).cropFraction, 0.875);
  assert.equal(settingsOf({ resize: 'crop' }, { stated }).cropFraction, undefined);
});

test("a job's size setting, or its height and width settings, override the model's native input size", () => {
  const sizeOf = (input: ImageInput): number[] => {
    const { height, width } = settingsOf({ preset: 'unit', ...input });
    return [height, width];
  };
  assert.deepEqual(sizeOf({}), [24, 24]);
  assert.deepEqual(sizeOf({ size: 32 }), [32, 32]);
  assert.deepEqual(sizeOf({ height: 16, width: 40 }), [16, 40]);
});

test('an image job rejects a model whose input is not an image', () => {
  const net = layerBuilder({ height: 8, width: 8 });
  const [input] = net.graph(net.input).layers;
  const graph = { ...net.graph(net.input), layers: [{ ...input, outputShape: [128] }] } as ModelFacts['graph'];
  assert.throws(() => settingsOf({ preset: 'unit' }, { graph }), {
    code: 'ModelInvalid',
    message: /^spec\.model\.source: .*\[128\].*\[height, width, 3\]$/,
  });
});

test("the error for unknown image preprocessing suggests settings based on the model's name or layers", () => {
  const net = layerBuilder({ height: 24, width: 24 });
  const rescaling = net.graph(net.add('Rescaling', net.input, { scale: 1 / 255, offset: 0, name: 'first' }));
  const source = 'file:models/vgg16.h5';
  const name = 'mobilenetv2_1.00_224';
  for (const [model, hint] of [
    [{}, /For "file:models\/vgg16\.h5" it is most likely \{preset: caffe\}\.$/],
    [{ name }, /For "mobilenetv2_1\.00_224" it is most likely \{preset: tf\}\.$/],
    [{ name, graph: rescaling }, /rescales.* \{range: \[0, 255\]\}\.$/],
  ] as const) {
    assert.throws(() => settingsOf({}, { source, ...model }), hint);
  }
});

test('a job must specify image preprocessing if the model has none, and the error suggests a preset', () => {
  for (const [source, hint] of [
    ['file:models/vgg16', '{preset: caffe}'],
    ['file:models/MobileNetV2', '{preset: tf}'],
    ['file:models/timm-vit', '{preset: torch}'],
    ['file:models/ResNet50', '{preset: caffe}'],
    ['file:models/inception_v3', '{preset: tf}'],
    ['file:models/xception', '{preset: tf}'],
    ['file:models/from-torch', '{preset: torch}'],
    ['file:models/unheard-of', 'documentation'],
  ] as const) {
    assert.throws(
      () => settingsOf({}, { source }),
      (thrown) => {
        assert.ok(thrown instanceof ThawError && thrown.code === 'JobInvalid');
        assert.match(thrown.message, /^spec\.model\.input: .*no preset/);
        assert.ok(thrown.message.includes(hint), thrown.message);
        return true;
      },
    );
  }
});

test('image preprocessing settings are formatted as readable text, with or without an image size', () => {
  golden('with a size', settingsText(settingsOf({ preset: 'unit' })));
  golden('with a crop fraction', settingsText({ ...own, resize: 'crop', cropFraction: 0.875 }));
  const uneven = { channelOrder: 'bgr', scale: 2, mean: [3, 4, 5], std: [6, 7, 8] } as const;
  golden('per-channel values', settingsText(uneven));
  assert.match(settingsText({ ...uneven, height: 6, width: 8, resize: 'pad' }), /^6 x 8 pixels, pad, bgr/);
});
