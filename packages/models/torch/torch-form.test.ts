import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type HeadOptions, replaceHead } from '@thaw/graph/head.ts';
import { syntheticTensors, timmGraph, timmModel } from '../../../test/support/synthetic-timm.ts';
import { mobilenetV2 } from '../builtin/mobilenet-v2.ts';
import { readTorchConfig } from './read-config.ts';
import { timmForm, transformersClassForm } from './torch-form.ts';
import { readTorchWeights } from './torch-weights.ts';

const size = { height: 64, width: 96, classes: 10 };

for (const name of [
  'mobilenetv2_050',
  'tf_mobilenetv3_small_075',
  'regnety_002',
  'convnextv2_atto',
  'vit_tiny_patch16_224',
]) {
  it(`exporting ${name} to timm preserves the architecture name and the exact weights`, () => {
    const built = timmModel(name)(size);
    const weights = readTorchWeights(built, syntheticTensors(built), name);
    const form = timmForm(built.graph);
    assert.equal(Object(form?.config).architecture, name);
    assert.deepEqual(readTorchWeights(built, form?.tensorsOf(weights) ?? new Map(), name), weights);
  });
}

it('a timm export sets img_size if the weights depend on the image size', () => {
  const { config } = timmForm(timmGraph('deit_tiny_patch16_224')(size)) ?? {};
  assert.deepEqual(config, { architecture: 'vit_tiny_patch16_224', model_args: { img_size: [64, 96] } });
});

it('no timm or transformers config is generated for a model that the library cannot build', () => {
  assert.equal(timmForm(mobilenetV2(size)), null);
  assert.equal(timmForm(timmGraph('resnet18')({ ...size, classes: undefined })), null);
  assert.equal(transformersClassForm(timmGraph('resnet18d')(size)), null);
  assert.equal(Object(transformersClassForm(timmGraph('resnet18')(size))?.config).layer_type, 'basic');
});

it('an image model with an extra Dropout in its head can still be exported as a transformers class', () => {
  const sizes = { hidden_size: 8, intermediate_size: 12, num_hidden_layers: 1, num_attention_heads: 2 };
  const { build } = readTorchConfig({ model_type: 'siglip', vision_config: sizes }, 'it');
  const { graph } = build({ height: 32, width: 32 });
  const output = { kind: 'dense', units: 2, activation: 'softmax', useBias: true } as const;
  const formWith = (head: HeadOptions['head']) =>
    transformersClassForm(replaceHead(graph, { cut: 'features', head, inputShape: [32, 32, 3] }));
  assert.equal(Object(formWith([{ kind: 'dropout', rate: 0.1 }, output])?.config).image_size, 32);
  assert.deepEqual([formWith([]), formWith([output, output])], [null, null]);
  const wide = build({ height: 32, width: 48, classes: 2 });
  assert.equal(transformersClassForm(wide.graph), null);
});

it("a model's original transformers config can be reconstructed from its layers", () => {
  const stages = { hidden_sizes: [8, 16, 24, 32], depths: [1, 2, 1, 1] };
  const sizes = { hidden_size: 8, intermediate_size: 12, num_hidden_layers: 3, num_attention_heads: 2, patch_size: 4 };
  const vision_config = { ...sizes, image_size: 32, layer_norm_eps: 1e-3, vision_use_head: false };
  for (const [name, config] of [
    ['ConvNextV2', { model_type: 'convnextv2', ...stages, layer_norm_eps: 1e-3 }],
    ['Swin', { model_type: 'swin', embed_dim: 6, depths: [2, 1], num_heads: [1, 3], window_size: 4, image_size: 32 }],
    ['Siglip', { model_type: 'siglip', vision_config, image_size: 32 }],
  ] as const) {
    const { graph } = readTorchConfig(config, 'it').build({ height: 32, width: 32, classes: 2 });
    assert.deepEqual(transformersClassForm(graph)?.config, {
      architectures: [`${name}ForImageClassification`],
      ...config,
    });
  }
});
