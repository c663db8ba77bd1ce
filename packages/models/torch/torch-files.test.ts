import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { readSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { syntheticTensors, timmGraph, timmModel } from '../../../test/support/synthetic-timm.ts';
import { requireFormats } from '../require-formats.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { writeModel } from '../write-model.ts';
import { readTorchConfig } from './read-config.ts';
import { transformersProblem, writeForTimm, writeTransformersFolder } from './torch-files.ts';
import { readTorchWeights } from './torch-weights.ts';

const graph = timmGraph('mobilenetv2_050')({ height: 96, width: 96, classes: 2 });
const weights = new Map(graph.layers.flatMap((layer) => layer.weights.map(({ name, shape }) => [name, { shape, data: new Float32Array(shape.reduce((a, b) => a * b, 1)) }]))); // biome-ignore format: one line
const network = {
  graph,
  weights,
  weightsDigest: 'sha256:0',
  classes: ['cat', 'dog'],
  task: 'imageClassification' as const,
  temperature: 1,
  preprocessing: { ...pixelPresets.tf, height: 96, width: 96, resize: 'pad' as const },
};

test("a timm export uses timm's tensor names, and a mean and std for pixels scaled to [0, 1]", async (context) => {
  const out = await temporaryFolder(context);
  requireFormats(network, ['timm']);
  await writeForTimm(out, network);
  const { timmConfig, timmWeights } = resultFiles(out);
  const { pretrained_cfg: how, ...config } = JSON.parse(await readFile(timmConfig, 'utf8'));
  assert.deepEqual(config, { architecture: 'mobilenetv2_050', num_classes: 2, label_names: ['cat', 'dog'] });
  // x / 127.5 - 1 equals (x / 255 - 0.5) / 0.5.
  assert.deepEqual([how.crop_mode, how.mean, how.std], ['border', [0.5, 0.5, 0.5], [0.5, 0.5, 0.5]]);
  const { tensors } = readSafetensors(await readFile(timmWeights), 'it');
  assert.ok(tensors.has('classifier.weight') && tensors.has('blocks.0.0.conv_dw.weight'));
});

test('the timm export of a regression model has a config without label names', async (context) => {
  const out = await temporaryFolder(context);
  const pixels = { channelOrder: 'rgb', scale: 1, mean: [51, 102, 153], std: [255, 204, 51] };
  const preprocessing = { ...pixels, height: 96, width: 64, resize: 'crop', cropFraction: 0.9 };
  await writeForTimm(out, { ...network, task: 'regression', classes: [], preprocessing });
  assert.deepEqual(JSON.parse(await readFile(resultFiles(out).timmConfig, 'utf8')), {
    architecture: 'mobilenetv2_050',
    num_classes: 2,
    pretrained_cfg: {
      input_size: [3, 96, 64],
      interpolation: 'bicubic',
      crop_pct: 0.9,
      crop_mode: 'center',
      mean: [0.2, 0.4, 0.6],
      std: [1, 0.8, 0.2],
      num_classes: 2,
    },
  });
});

test('the timm export rejects a model with BGR input or without a matching timm architecture', () => {
  const turned = { ...network, preprocessing: { ...network.preprocessing, channelOrder: 'bgr' } } as const;
  assert.throws(() => requireFormats(turned, ['timm']), { code: 'NotSupported', message: /: timm .*BGR/ }); // biome-ignore format: one line
  const cut = { ...network, graph: timmGraph('resnet18')({ height: 96, width: 96 }) };
  assert.throws(() => requireFormats(cut, ['timm']), { code: 'NotSupported', message: /^spec\.output\.formats: .*no timm architecture/ }); // biome-ignore format: one line
});

const stages = { hidden_sizes: [8, 16, 24, 32], depths: [1, 2, 1, 1] };
const sizes = { hidden_size: 8, intermediate_size: 12, num_hidden_layers: 1, num_attention_heads: 2 };
const ofTransformers = (config: object) => readTorchConfig(config, 'it').build;

for (const [name, format, build] of [
  ['MobileNetV3', 'timm', timmModel('mobilenetv3_small_050')],
  ['ResNet', 'transformers', ofTransformers({ model_type: 'resnet', embedding_size: 4, ...stages })],
  ['ConvNeXt', 'transformers', ofTransformers({ model_type: 'convnext', ...stages })],
  ['ConvNeXt V2', 'transformers', ofTransformers({ model_type: 'convnextv2', ...stages })],
  [
    'Swin',
    'transformers',
    ofTransformers({ model_type: 'swin', embed_dim: 4, depths: [2, 1], num_heads: [1, 2], window_size: 4 }),
  ],
  ['SigLIP', 'transformers', ofTransformers({ model_type: 'siglip', vision_config: sizes })],
] as const) {
  test(`a trained ${name} can be reloaded from Thaw's native files and from its ${format} export`, async (context) => {
    const out = await temporaryFolder(context);
    const built = build({ height: 96, width: 96, classes: 2 });
    const values = [...readTorchWeights(built, syntheticTensors(built), name).values()];
    const pooling = built.graph.layers.at(-2)?.path.endsWith(built.cut)
      ? []
      : [{ kind: 'globalAveragePooling' } as const];
    const head = [...pooling, { kind: 'dense', units: 2, activation: 'softmax', useBias: true } as const];
    const trained = replaceHead(built.graph, { cut: built.cut, head, inputShape: [96, 96, 3] });
    const names = trained.layers.flatMap((layer) => layer.weights.map((one) => one.name));
    const preprocessing = { ...network.preprocessing, resize: 'squash' };
    const finished = {
      ...network,
      graph: trained,
      weights: new Map(names.map((one, i) => [one, values[i] as Tensor])),
      preprocessing,
    };
    requireFormats(finished, [format]);
    await writeModel(out, finished, { formats: ['safetensors', format], endedAt: 0 });
    for (const folder of ['.', `model/${format}`]) {
      const opened = await openModelSource(`file:${folder}`, { baseDirectory: out });
      assert.deepEqual([...opened.weights.values()], values, folder);
      assert.equal(opened.defaultCut, built.cut);
      assert.equal(Object(opened.preprocessing).resize, 'squash');
    }
  });
}

test('the "transformers" export format is rejected for a model that matches no transformers class', () => {
  const small = ofTransformers({ model_type: 'swin' })({ height: 96, width: 96, classes: 2 }).graph;
  assert.throws(() => requireFormats({ ...network, graph: small }, ['transformers']), /no transformers class/);
  assert.throws(
    () => requireFormats({ ...network, transformersConfig: {} }, ['transformers']),
    /safetensors .*already/,
  );
});

test("an exported transformers config has the problem_type, id2label and label2id for the job's task", async (context) => {
  const out = await temporaryFolder(context);
  const small = ofTransformers({ model_type: 'siglip', vision_config: { ...sizes, patch_size: 4 } })({
    height: 8,
    width: 8,
    classes: 2,
  }).graph;
  const preprocessing = { ...network.preprocessing, resize: 'squash' };
  for (const [task, classes, problem, [first, second]] of [
    ['imageClassification', ['cat', 'dog'], 'single_label_classification', ['cat', 'dog']],
    ['imageTagging', ['cat', 'dog'], 'multi_label_classification', ['cat', 'dog']],
    ['regression', [], 'regression', ['LABEL_0', 'LABEL_1']],
  ] as const) {
    await writeTransformersFolder(out, {
      ...network,
      graph: small,
      weights: randomWeights(small),
      preprocessing,
      task,
      classes,
    });
    const { problem_type, id2label, label2id } = JSON.parse(await readFile(resultFiles(out).classifierConfig, 'utf8'));
    assert.deepEqual(
      [problem_type, id2label, label2id],
      [problem, { 0: first, 1: second }, { [first]: 0, [second]: 1 }],
    );
  }
  assert.match(transformersProblem({ ...network, graph: small }) ?? '', /resize mode/);
  assert.match(
    transformersProblem({ graph: small, preprocessing: { ...preprocessing, channelOrder: 'bgr' } }) ?? '',
    /BGR/,
  );
});
