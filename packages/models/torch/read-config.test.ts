import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timmModel } from '../../../test/support/synthetic-timm.ts';
import { readTorchConfig } from './read-config.ts';
import type { TorchArchitecture } from './torch-architecture.ts';

const [mean, std] = [
  [0.485, 0.456, 0.406],
  [0.229, 0.224, 0.225],
];
const pretrained = { input_size: [3, 224, 224], interpolation: 'bicubic', crop_pct: 0.95, mean, std };
const ofTimm = { architecture: 'resnet18', num_classes: 1000, pretrained_cfg: pretrained };
const ofTransformers = {
  architectures: ['ResNetForImageClassification'],
  model_type: 'resnet',
  layer_type: 'bottleneck',
  depths: [3, 4, 6, 3],
  hidden_sizes: [256, 512, 1024, 2048],
  id2label: { 0: 'tench', 1: 'goldfish' },
};
const pixels = { channelOrder: 'rgb', scale: 1 / 255, mean, std };

/** Returns the parsed config without its build function. */
function read(config: unknown): object {
  const { build: _build, ...facts } = readTorchConfig(config, 'm');
  return facts;
}

test('the architecture, classes, image size and preprocessing are read from a timm config', () => {
  const preprocessing = { ...pixels, resize: 'crop', cropFraction: 0.95 };
  const processor = { size: 224, preprocessing };
  assert.deepEqual(read(ofTimm), { kind: 'resnet18', classes: 1000, processor });
});

test("timm's crop_mode and crop_pct determine whether images are stretched, padded or cropped", () => {
  const resizing = (mode: string, kept: number) => {
    const config = { ...ofTimm, pretrained_cfg: { ...pretrained, crop_mode: mode, crop_pct: kept } };
    return readTorchConfig(config, 'm').processor?.preprocessing.resize;
  };
  assert.deepEqual([resizing('squash', 1), resizing('border', 1), resizing('squash', 0.9)], ['squash', 'pad', 'crop']);
  assert.deepEqual([resizing('center', 1), resizing('border', 0.9)], ['crop', 'pad']);
});

test('a model has two classes if its transformers config has no id2label', () => {
  const { id2label: _labels, ...config } = ofTransformers;
  assert.deepEqual(read(config), { kind: 'resnet', classes: 2, prefix: 'resnet.' });
});

test("preprocessing fields missing from a timm config get timm's defaults", () => {
  const short = { ...ofTimm, model_args: { img_size: 224 }, pretrained_cfg: { input_size: [3, 224, 224], mean, std } };
  const preprocessing = { ...pixels, resize: 'crop', cropFraction: 0.875 };
  assert.deepEqual(readTorchConfig(short, 'm').processor, { size: 224, preprocessing });
});

test("a ResNet's bottleneck width is a quarter of its hidden size, rounded down", () => {
  const { build } = readTorchConfig({ ...ofTransformers, depths: [1, 1, 1, 1], hidden_sizes: [11, 16, 24, 32] }, 'm');
  const narrow = build({ height: 32, width: 32 }).graph.layers.find(({ path }) => path.endsWith('conv2_block1_1_conv'));
  assert.equal(narrow?.config.filters, 2);
});

for (const [what, config, message] of [
  [
    'an unsupported timm architecture',
    { ...ofTimm, architecture: 'resnet50t' },
    /^m: found resnet50t; .*timm's ResNet, .* Swin, such as resnet50.* ONNX/,
  ],
  ['custom model_args', { ...ofTimm, model_args: { stem_width: 32 } }, /resnet18 .*model_args \(stem_width\)/],
  [
    'an unsupported transformers class',
    { architectures: ['BeitForImageClassification'], model_type: 'beit' },
    /^m: found BeitForImageClassification; .*transformers' ResNet, .* Llama, .* and X-CLIP\. .*ONNX/,
  ],
  ['downsample_in_bottleneck', { ...ofTransformers, downsample_in_bottleneck: true }, /^m: downsample_in_bottleneck: /],
  [
    'a model_type that is supported only from timm',
    { model_type: 'densenet' },
    /expected one of transformers' ResNet, (?!.*DenseNet)/,
  ],
  [
    'a non-square input size',
    { ...ofTimm, pretrained_cfg: { ...pretrained, input_size: [3, 224, 256] } },
    /input_size: expected a square/,
  ],
  ['grayscale images', { ...ofTimm, pretrained_cfg: { ...pretrained, input_size: [1, 224, 224] } }, /input_size\.0: /],
  ['a config that is not an object', [], /^m: .*unnamed architecture/],
] as const) {
  test(`reading a PyTorch model config fails for ${what}`, () => {
    assert.throws(() => readTorchConfig(config, 'm'), { code: 'NotSupported', message });
  });
}

test("a transformers config without layer sizes builds the family's default model, such as ResNet-50", () => {
  const layersOf = (build: TorchArchitecture) =>
    build({ height: 224, width: 224 }).graph.layers.map(
      ({ outputShape, config }) => `${outputShape} ${config.heads} ${config.window}`,
    );
  for (const [model_type, name] of Object.entries({
    resnet: 'resnet50',
    convnext: 'convnext_tiny',
    swin: 'swin_tiny_patch4_window7_224',
  })) {
    assert.deepEqual(layersOf(readTorchConfig({ model_type }, 'm').build), layersOf(timmModel(name)), name);
  }
});

test('the error for an unsupported setting in a transformers config names the setting', () => {
  const ofAll = { num_channels: 1, hidden_act: 'silu' };
  for (const [model_type, settings] of Object.entries({
    resnet: { ...ofAll, downsample_in_first_stage: true, depths: [1, 1, 1] },
    convnext: { ...ofAll, patch_size: 2, layer_scale_init_value: 0 },
    swin: {
      ...ofAll,
      patch_size: 2,
      mlp_ratio: 2,
      qkv_bias: false,
      use_absolute_embeddings: true,
      layer_norm_eps: 1e-6,
    },
    siglip_vision_model: ofAll,
  })) {
    for (const [name, value] of Object.entries(settings)) {
      assert.throws(() => readTorchConfig({ model_type, [name]: value }, 'm'), {
        message: new RegExp(`^m: ${name}: `),
      });
    }
  }
});
