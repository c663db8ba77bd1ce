import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { pixelPresets } from '@thaw/common/modalities/images/settings.ts';
import { chain } from '../../test/support/layer-cases.ts';
import { caseValues, layerOutput } from '../../test/support/layer-gradients.ts';
import { relativeDistance } from '../../test/support/tensor-distance.ts';
import { areTorchNames } from './builtin/builtin-weights.ts';
import { imageProcessor } from './image-processor.ts';
import { inKerasLayers } from './keras/in-keras-layers.ts';
import { groupNames } from './keras/keras-group-names.ts';
import { lastName, snakeCase, splitCounter } from './keras/stored-layer.ts';
import { forwardMacs, stepMacs } from './mac-count.ts';
import { fromOriginLayout, originShape, toOriginLayout } from './peft/origin-modules.ts';
import { readPeftConfig } from './peft/peft-config.ts';
import { tinyCausalLm } from './program/testing/tiny-causal-lm.ts';
import { refuseByName } from './sources/refused-files.ts';
import { thawMetadata } from './sources/thaw-metadata.ts';

before(() => tf.setBackend('cpu'));

test('a layer’s MACs cover the forward pass, input gradients and weight gradients', () => {
  const steps = ['Dense', 'Dense', 'Dense'].map((kind) => [kind, { units: 10 }] as const);
  const { graph } = chain('x', steps, [10]);
  const suffix = graph.layers.map(({ path }) => path);
  const products = (...trained: readonly number[]) =>
    stepMacs(graph, { suffix } as never, new Set(trained.map((i) => `x/layer${i}/kernel`)));
  assert.deepEqual([products(), products(2), products(1), products(0)], [300, 400, 500, 600]);
  const image = chain('x', [['Conv2D', { filters: 5, kernel_size: 3 }], ['ReLU']], [8, 6, 3]).graph;
  // 6 x 4 positions, a 3 x 3 kernel, three input channels and five filters.
  assert.deepEqual(
    image.layers.map((layer) => forwardMacs(image, layer)),
    [0, 6 * 4 * 9 * 3 * 5, 0],
  );
});

test('attention counts two matmuls over all position pairs, and a tied LM head counts the embedding', () => {
  const { graph } = tinyCausalLm(6);
  const of = (wanted: string) =>
    graph.layers.flatMap((layer) => (layer.kind === wanted ? forwardMacs(graph, layer) : []));
  assert.deepEqual([of('Attention'), of('TiedDense'), of('Embedding')], [[2 * 6 * 6 * 8], [6 * 10 * 8], [0]]);
});

test('replicate padding of frames gives the same outputs with standard Keras layers', () => {
  const conv = { filters: 3, kernel_size: 3, time_padding: 'edge' };
  const configs = [
    conv,
    { ...conv, padding: 'same' },
    { ...conv, kernel_size: [4, 1, 2], strides: [2, 1, 1], padding: 'same' },
    { ...conv, dilation_rate: [2, 1, 1] },
  ];
  for (const config of configs) {
    const one = chain(JSON.stringify(config), [['Conv3D', config]], [5, 6, 4, 2]);
    const graph = inKerasLayers(one.graph);
    assert.ok(graph.layers.every((layer) => layer.config.time_padding === undefined));
    const values = caseValues(one);
    const [found, expected] = [layerOutput({ ...one, graph }, values), layerOutput(one, values)];
    assert.ok(relativeDistance(found.get('output') ?? [], expected.get('output') ?? []) < 1e-6, one.name);
  }
  const plain = chain('x', [['Conv3D', { filters: 3, kernel_size: 3 }]], [5, 6, 4, 2]).graph;
  assert.equal(inKerasLayers(plain), plain);
});

test('layers are named and numbered as in Keras', () => {
  assert.deepEqual(['Conv2D', 'BatchNormalization', 'ReLU', 'MaxPooling2D', 'Dense'].map(snakeCase), [
    ...['conv2d', 'batch_normalization', 're_lu', 'max_pooling2d', 'dense'],
  ]);
  assert.deepEqual(
    [splitCounter('conv2d_3'), splitCounter('conv2d')],
    [
      { base: 'conv2d', counter: 3 },
      { base: 'conv2d', counter: 0 },
    ],
  );
  assert.deepEqual(['a/b/kernel', 'kernel'].map(lastName), ['kernel', 'kernel']);
  const layer = (class_name: string, name: string, layers?: object[]) => ({ class_name, config: { name, layers } });
  const inner = layer('Functional', 'backbone', [layer('Conv2D', 'a'), layer('Dense', 'b'), layer('Conv2D', 'c')]);
  const topology = layer('Functional', 'model', [layer('Conv2D', 'first'), inner, { odd: 1 } as never]);
  assert.deepEqual(
    [...groupNames(topology)],
    [
      ['layers/conv2d', 'first'],
      ['layers/functional', 'backbone'],
      ['layers/functional/layers/conv2d', 'a'],
      ['layers/functional/layers/dense', 'b'],
      ['layers/functional/layers/conv2d_1', 'c'],
    ],
  );
});

test('distinguishes PyTorch names from Keras names', () => {
  assert.deepEqual(
    [areTorchNames(['a.b.weight', 'bn.running_var']), areTorchNames(['a/kernel']), areTorchNames([])],
    [true, false, false],
  );
});

test("matrices go to PyTorch's layout and back", () => {
  const matrix = { shape: [2, 3], data: Float32Array.of(1, 2, 3, 4, 5, 6) };
  const linear = { hasInputsFirst: false, moduleOf: () => null };
  const turned = toOriginLayout(matrix, linear);
  assert.deepEqual(
    [turned.shape, [...turned.data]],
    [
      [3, 2],
      [1, 4, 2, 5, 3, 6],
    ],
  );
  assert.deepEqual(fromOriginLayout(turned, linear), matrix);
  assert.equal(toOriginLayout(matrix, { hasInputsFirst: true }), matrix);
  assert.equal(fromOriginLayout(matrix, { hasInputsFirst: true }), matrix);
  assert.deepEqual(originShape([2, 3], { hasInputsFirst: true }), [2, 3]);
  const shapes = [[5], [2, 3], [3, 4, 5, 6]].map((shape) => originShape(shape, linear));
  assert.deepEqual(shapes, [[5], [3, 2], [6, 5, 3, 4]]);
});

test('PEFT adapters take the rank and scaling of the first pattern that matches a suffix of their name', () => {
  const base = { peft_type: 'LORA', r: 8, lora_alpha: 16 };
  const patterns = { rank_pattern: { query: 4, 'layer\\.1\\.value': 2 }, alpha_pattern: { query: 2 } };
  const { rankOf, scaleOf } = readPeftConfig({ ...base, ...patterns }, 'x');
  const names = ['a.query', 'a.myquery', 'a.layer.1.value', 'a.layer.11.value'];
  assert.deepEqual(names.map(rankOf), [4, 8, 2, 8]);
  assert.deepEqual(names.map(scaleOf), [0.5, 2, 8, 2]);
  assert.equal(readPeftConfig({ ...base, r: 4, use_rslora: true }, 'x').scaleOf('a'), 8);
  assert.equal(readPeftConfig({ ...base, rank_pattern: null, alpha_pattern: null }, 'x').scaleOf('a'), 2);
  for (const odd of [
    { use_dora: true },
    { bias: 'all' },
    { lora_bias: true },
    { layer_replication: [[0, 2]] },
    { r: 0 },
    { lora_alpha: 0 },
    { init_lora_weights: 'pissa_niter_4' },
    { peft_type: 'IA3' },
    { rank_pattern: { '(': 1 } },
  ]) {
    assert.throws(() => readPeftConfig({ ...base, ...odd }, 'x'), { code: 'NotSupported' }, JSON.stringify(odd));
  }
});

test('an image processor config is written if transformers can preprocess identically', () => {
  const settings = { height: 8, width: 8, channelOrder: 'bgr', scale: 0.5, mean: [1, 2, 3], std: [4, 5, 6] };
  const made = (given: object) =>
    imageProcessor({ ...settings, ...given } as never) as Readonly<Record<string, unknown>> | null;
  const squashed = made({ resize: 'squash', width: 6 });
  assert.deepEqual(
    [squashed?.size, squashed?.image_mean, squashed?.image_std],
    [{ height: 8, width: 6 }, [3, 2, 1], [6, 5, 4]],
  );
  assert.equal(squashed?.do_center_crop, false);
  const cropped = made({ resize: 'crop', cropFraction: 0.875 });
  assert.deepEqual([cropped?.size, cropped?.crop_size], [{ shortest_edge: 9 }, { height: 8, width: 8 }]);
  assert.deepEqual(made({ resize: 'crop', cropFraction: 0.9, channelOrder: 'rgb' }), {
    ...{ image_processor_type: 'BitImageProcessor', do_resize: true, size: { shortest_edge: 9 }, resample: 3 },
    ...{ do_center_crop: true, crop_size: { height: 8, width: 8 }, do_rescale: true, rescale_factor: 0.5 },
    ...{ do_normalize: true, image_mean: [1, 2, 3], image_std: [4, 5, 6] },
  });
  assert.deepEqual([made({ resize: 'pad' }), made({ resize: 'crop', width: 6 })], [null, null]);
});

test('Thaw’s metadata round-trips, and PyTorch pickles are rejected with a remedy', () => {
  assert.deepEqual(thawMetadata(undefined, 'x'), {});
  assert.deepEqual(thawMetadata({ cut: 'a', labels: ['b'], other: 1 }, 'x'), { cut: 'a', labels: ['b'] });
  assert.throws(() => thawMetadata({ labels: [1] }, 'x'), { code: 'ModelInvalid', message: /^x\.labels\.0: / });
  for (const ending of ['PTH', 'pt', 'bin', 'ckpt', 'pkl'])
    assert.throws(() => refuseByName(`a.${ending}`), /pickle.*safetensors/);
  assert.throws(() => refuseByName('a.safetensors'), /model\.source .*builtin:NAME/);
  refuseByName('a.keras');
});

test('metadata that matches no modality reports the error of the closest one', () => {
  const preprocessing = { ...pixelPresets.tf, height: 8, width: 8, resize: 'stretch' };
  assert.throws(() => thawMetadata({ preprocessing }, 'x'), {
    code: 'ModelInvalid',
    message: /^x\.preprocessing\.resize: /,
  });
  assert.throws(() => thawMetadata({ preprocessing: { tokens: 'many' } }, 'x'), {
    message: /^x\.preprocessing\.tokens: /,
  });
});
