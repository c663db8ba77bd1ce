import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { withBlocks } from './named-blocks.ts';
import type { OnnxNode } from './onnx-model.ts';
import { moduleOf } from './translate.ts';

/** The modules of a model's kernels, with a `|` where the name of the block ends. */
const networks: Readonly<Record<string, string>> = {
  "timm's ResNet": 'conv1| layer1.0|.conv1 layer1.0|.conv2 layer2.0|.conv1 layer2.0|.downsample.0 fc|',
  "timm's ResNeSt": 'layer4.2|.conv1 layer4.2|.conv2.conv layer4.2|.conv2.fc1 layer4.2|.conv2.fc2 layer4.2|.conv3',
  "timm's ConvNeXt": 'stem|.0 stages.1.downsample|.1 stages.1.blocks.0|.conv_dw stages.1.blocks.0|.mlp.fc1',
  "timm's DenseNet":
    'features.conv0| features.denseblock1.denselayer1|.conv1 features.denseblock1.denselayer1|.conv2 ' +
    'features.denseblock1.denselayer2|.conv1 features.denseblock1.denselayer2|.conv2',
  "torchvision's EfficientNet":
    'features.0|.0 features.1.0|.block.0.0 features.1.0|.block.1.fc1 features.1.0|.block.1.fc2 features.1.0|.block.2.0',
  'a model with named and numbered parts': 'layers.0|.conv layers.0|.1',
  "transformers' ViT":
    'vit.embeddings|.patch_embeddings.projection vit.encoder.layer.0|.attention.query vit.encoder.layer.0|.output.dense',
};

/** The block of each kernel, by their modules with spaces between them. */
function blocksOf(written: string): unknown[] {
  const modules = written.split(' ');
  const weights = [{ name: 'kernel', shape: [1], role: 'kernel' }] as const;
  const layers = modules.map(
    (path): Layer => ({ path, kind: 'Dense', config: {}, inputs: [], weights, outputShape: [1] }),
  );
  return withBlocks(layers, new Map(modules.map((module) => [module, module]))).map(({ config }) => config.block);
}

for (const [name, marked] of Object.entries(networks)) {
  test(`ONNX import groups layers into blocks by their module names for ${name}`, () => {
    assert.deepEqual(
      blocksOf(marked.replaceAll('|', '')),
      marked.split(' ').map((one) => one.split('|')[0]),
    );
  });
}

test('ONNX import does not divide a model into blocks if it has no repeated multi-layer module', () => {
  for (const modules of ['layers.0.0 layers.0.1', 'layers.0.conv layers.1.conv', 'conv.a conv.b conv2.a conv2.b']) {
    assert.deepEqual(new Set(blocksOf(modules)), new Set([undefined]), modules);
  }
});

test('the PyTorch module name of an ONNX node is recognized in files from different exporters', () => {
  const plain: OnnxNode = {
    name: '',
    opType: 'Conv',
    domain: '',
    input: ['x', 'w'],
    output: ['y'],
    attribute: [],
    metadata: [],
  };
  const metadata = [
    { key: 'pkg.torch.onnx.name_scopes', value: "['', 'layer3', 'layer3.0', 'layer3.0.bn1', 'norm_10']" },
  ];
  const nodes: readonly (readonly [Partial<OnnxNode>, string])[] = [
    [{ name: '/stages/stages.0/blocks/blocks.1/mlp/fc1/MatMul' }, 'stages.0.blocks.1.mlp.fc1'],
    [{ name: 'node_Conv_312', metadata }, 'layer3.0.bn1'],
    [{ name: 'node_Conv_312', metadata, input: ['x', 'layer3.0.conv1.weight'] }, 'layer3.0.conv1'],
    [{ name: 'node_Conv_312', output: ['backbone/layer3.0.conv1/conv'] }, 'layer3.0.conv1'],
    [{ name: '/model/backbone/stem/Conv', output: ['/model/backbone/stem/Conv_output_0'] }, 'model.backbone.stem'],
    [{ name: 'Conv_7' }, ''],
    [{ name: '/blocks.0/Mul', opType: 'Mul', input: ['x', 'scale.weight'] }, 'blocks.0'],
    [{ opType: 'Gemm', input: ['x', 'fc.weight'] }, 'fc'],
    [{ opType: 'MatMul', input: ['x', 'mlp.fc1.weight'] }, 'mlp.fc1'],
  ];
  for (const [node, module] of nodes) assert.equal(moduleOf({ ...plain, ...node }), module);
});

test('ONNX import leaves weightless layers, such as ReLU, out of the blocks used for unfreezing', () => {
  const graph = layerChain(
    [2],
    ['a.0.fc1', 'Dense', { units: 2 }],
    ['a.0.act', 'ReLU'],
    ['a.0.norm', 'LayerNormalization'],
    ['a.0.fc2', 'Dense', { units: 2 }],
    ['a.1.norm', 'LayerNormalization'],
    ['a.1.fc', 'Dense', { units: 2 }],
    ['unknown', 'Dense', { units: 2 }],
  );
  const modules = new Map(graph.layers.slice(1, -1).map(({ path }) => [path, path.replace('backbone/', '')]));
  const blocks = withBlocks(graph.layers, modules).map(({ config }) => config.block ?? '-');
  assert.equal(blocks.join(' '), '- a.0 - a.0 a.0 a.1 a.1 -');
});
