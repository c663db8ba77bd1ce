import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { elementsOf, type Tensor } from '@thaw/common/tensors/tensor.ts';
import { classes, recordedModels, syntheticTensors, timmModel } from '../../../test/support/synthetic-timm.ts';
import { readTorchConfig } from './read-config.ts';
import type { StoredWeight, TorchGraph } from './torch-architecture.ts';
import { readTorchWeights, torchModules } from './torch-weights.ts';

const swin = readTorchConfig(
  { model_type: 'swin', embed_dim: 4, depths: [1], num_heads: [1], window_size: 3 },
  'it',
).build;

test('missing, mismatched and unexpected tensors are listed together, by their names in the file', () => {
  const built = swin({ height: 12, width: 12 });
  const tensors = new Map(syntheticTensors(built));
  tensors.delete('swin.layernorm.bias');
  tensors.set('swin.embeddings.norm.weight', { shape: [5], data: new Float32Array(5) });
  tensors.set('swin.more', { shape: [1], data: new Float32Array(1) });
  assert.throws(() => readTorchWeights(built, tensors, 'it'), {
    code: 'ModelInvalid',
    message:
      /^it: .*\n {2}swin\.embeddings\.norm\.weight: .*\[5\] .*backbone\/stem_norm\/gamma; .*\[4\]\n {2}swin\.layernorm\.bias .*missing\n {2}swin\.more .*no layer$/,
  });
});

test("loading PyTorch weights ignores tensors that are known to be unused, such as the pooler's", () => {
  const built = swin({ height: 12, width: 12 });
  const tensors = new Map([...syntheticTensors(built), ['pooler.weight', { shape: [1], data: new Float32Array(1) }]]);
  assert.equal(readTorchWeights({ ...built, unused: /^pooler\./ }, tensors, 'it').size, built.stored.size);
});

test('Swin weights load at a smaller image size by center-cropping the relative position bias', () => {
  const tensors = new Map(syntheticTensors(swin({ height: 12, width: 12 })));
  const name = [...tensors.keys()].find((one) => one.endsWith('bias_table')) as string;
  tensors.set(name, { shape: [25, 1], data: Float32Array.from({ length: 25 }, (_, i) => i) });
  const weights = readTorchWeights(swin({ height: 8, width: 8 }), tensors, 'it');
  const { data } = weights.get('backbone/block_0_attention/distances') as Tensor;
  assert.deepEqual([...data], [6, 7, 8, 11, 12, 13, 16, 17, 18]);
});

test('layer names map to PyTorch module names, including fused QKV modules', () => {
  const modules = torchModules(timmModel('vit_tiny_patch16_224')({ height: 32, width: 32, classes: 2 }));
  assert.deepEqual(modules.get('block_3_value'), { name: 'blocks.3.attn.qkv', part: { index: 2, count: 3 } });
  assert.deepEqual([modules.get('predictions'), modules.get('places')], [{ name: 'head' }, undefined]);
});

test("Thaw's transformers models have the same tensor names and shapes as the Python originals", async () => {
  const small = [...(await recordedModels())].filter(([, { config }]) => config !== undefined);
  assert.ok(small.length > 0);
  for (const [name, { config, shapes, height, width }] of small) {
    const tensors = syntheticTensors(readTorchConfig(config, name).build({ height, width, classes }));
    const listed = [...tensors].map(([key, { shape }]) => `${key} ${shape.join()}`).sort();
    assert.ok(digestOf(listed.join('\n')).startsWith(`sha256:${shapes}`), name);
  }
});

/**
 * Returns a model's stored tensor names and shapes. Kernels are too large to allocate, so their shapes are computed.
 */
function listedTensors({ graph, stored }: TorchGraph): string[] {
  const lines = graph.layers
    .flatMap(({ weights }) => weights)
    .flatMap(({ name, shape }) => {
      const { tensors, write } = stored.get(name) as StoredWeight;
      const channels = name.endsWith('/kernel') ? shape.slice(-2).reverse() : shape.slice(-2);
      const shapes = name.endsWith('kernel')
        ? [[...channels, ...shape.slice(0, -2)]]
        : write({ shape, data: new Float32Array(elementsOf(shape)) }).map((tensor) => tensor.shape);
      return tensors.map(({ name: key, part, rank = 0 }, i) => {
        const own = shapes[i] ?? [];
        const [first, ...others] = [...Array(Math.max(0, rank - own.length)).fill(1), ...own];
        return `${key} ${[first * (part?.count ?? 1), ...others]}`;
      });
    });
  return [...new Set(lines)].sort();
}

test('a model from each timm family has the same tensor names and shapes as in timm', async () => {
  const recorded = await recordedModels();
  // biome-ignore format: a table
  for (const name of [
    'resnet18', 'seresnext26d_32x4d', 'mobilenetv2_050', 'mobilenetv3_small_050', 'mobilenetv4_conv_small', 'mnasnet_100',
    'efficientnet_b0', 'tf_efficientnetv2_b0', 'convnext_atto', 'convnextv2_atto', 'convnext_tiny', 'regnety_002',
    'densenet121', 'vgg11_bn', 'vit_small_patch14_reg4_dinov2', 'vit_base_patch32_clip_224', 'vit_base_patch16_siglip_224',
    'swin_tiny_patch4_window7_224',
  ]) {
    const { shapes, height, width } = recorded.get(name) ?? assert.fail(name);
    const listed = listedTensors(timmModel(name)({ height, width, classes }));
    assert.ok(digestOf(listed.join('\n')).startsWith(`sha256:${shapes}`), name);
  }
});

test('layers with same-shaped weights map to the correct PyTorch modules', () => {
  const sizes = { hidden_size: 4, intermediate_size: 4, num_hidden_layers: 1, num_attention_heads: 1 };
  const siglip = readTorchConfig({ model_type: 'siglip', vision_config: sizes }, 'it').build;
  // biome-ignore format: a table
  for (const [build, block, within, modules] of [
  [timmModel('resnet18'), 'conv2_block1_', 'layer1.0.', { '1_conv': 'conv1', '1_bn': 'bn1', '2_conv': 'conv2', '2_bn': 'bn2' }],
  [timmModel('regnetx_002'), 'stage3_block2_', 's3.b2.', { '1_conv': 'conv1.conv', '2_bn': 'conv2.bn', '3_conv': 'conv3.conv' }],
  [timmModel('mobilenetv2_050'), 'block_1_', 'blocks.1.0.', { expand_BN: 'bn1', depthwise_BN: 'bn2' }],
  [timmModel('efficientnet_b0'), 'block2a_', 'blocks.1.0.', { expand_bn: 'bn1', bn: 'bn2' }],
  [timmModel('mnasnet_100'), 'block2a_', 'blocks.1.0.', { expand_bn: 'bn1', depthwise_bn: 'bn2' }],
  [timmModel('deit3_small_patch16_224'), 'block_1_', 'blocks.1.', { norm1: 'norm1', norm2: 'norm2', scale1: 'ls1', scale2: 'ls2' }],
  [timmModel('vit_base_patch16_siglip_224'), 'pool_block1_', 'attn_pool.', { query: 'q', key: 'kv 0', value: 'kv 1', output: 'proj' }],
  [swin, 'block_0_', 'swin.encoder.layers.0.blocks.0.', { norm1: 'layernorm_before', norm2: 'layernorm_after' }],
  [siglip, 'block_0_', 'vision_model.encoder.layers.0.self_attn.', { query: 'q_proj', key: 'k_proj', value: 'v_proj' }],
] as const) {
const stored = [...build({ height: 32, width: 32 }).stored];
for (const [layer, module] of Object.entries(modules)) {
const { name = '', part } = stored.find(([key]) => key.startsWith(`backbone/${block}${layer}/`))?.[1].tensors[0] ?? {};
assert.equal(name.replace(/\.\w+$/, part ? ` ${part.index}` : ''), within + module);
}
}
});
