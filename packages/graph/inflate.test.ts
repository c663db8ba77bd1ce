import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { type Architecture, architectures } from '@thaw/models/builtin/architectures.ts';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { convolution, functional, kerasInput, kerasLayer } from '../../test/support/fixtures/keras-topology.ts';
import { timmGraph } from '../../test/support/synthetic-timm.ts';
import type { Graph } from './graph.ts';
import { inflate } from './inflate.ts';
import { blocksOf } from './stages/blocks.ts';
import { layerChain } from './testing/layer-chain.ts';

const ones = ({ layers }: Graph): Weights =>
  new Map(
    layers.flatMap(({ weights }) =>
      weights.map(({ name, shape }) => {
        const length = shape.reduce((product, size) => product * size, 1);
        return [name, { shape, data: new Float32Array(length).fill(1) }];
      }),
    ),
  );

const inflated = (graph: Graph, frames: number) => inflate(graph, ones(graph), frames);
const shapeOf = ({ layers }: Graph, path: string) => layers.find((layer) => layer.path === path)?.outputShape;

const outputs: readonly (readonly [name: string, build: Architecture['build'], output: readonly number[]])[] = [
  ['ResNet50', timmGraph('resnet50'), [2, 4, 4, 2048]],
  ['VGG16', architectures.vgg16.build, [2, 3, 3, 512]],
  ['MobileNetV2', architectures.mobilenetV2.build, [2, 4, 4, 1280]],
  ['InceptionV3', architectures.inceptionV3.build, [2, 2, 2, 2048]],
  ['EfficientNetB0', architectures.efficientnetB0.build, [2, 4, 4, 1280]],
];
for (const [name, build, output] of outputs) {
  test(`${name} inflated to 3D has the expected output shape and the same blocks as in 2D`, () => {
    const graph = build({ height: 112, width: 112 });
    const { graph: clips } = inflated(graph, 16);
    assert.deepEqual(shapeOf(clips, clips.output), output);
    assert.equal(clips.output, graph.output);
    assert.deepEqual(blocksOf(clips), blocksOf(graph));
  });
}

test('an inflated kernel is repeated along the time axis and divided by its temporal size', () => {
  const graph = layerChain(
    [8, 8, 3],
    ['a', 'Conv2D', { filters: 2, kernel_size: 7 }],
    ['b', 'Conv2D', { filters: 2, kernel_size: 1 }],
  );
  const { weights } = inflated(graph, 8);
  const kernel = weights.get('backbone/a/kernel');
  assert.deepEqual(kernel?.shape, [7, 7, 7, 3, 2]);
  assert.ok(kernel?.data.every((value) => value === Math.fround(1 / 7)));
  assert.deepEqual(weights.get('backbone/b/kernel')?.shape, [1, 1, 1, 2, 2]);
});

test('inflation splits a separable convolution into a depthwise and a pointwise convolution', () => {
  const settings = { filters: 5, kernel_size: [3, 3], depth_multiplier: 2, activation: 'relu' };
  const apart = kerasLayer('SeparableConv2D', 'apart', ['input'], settings);
  const graph = readLayersModel(functional([kerasInput([8, 8, 3]), apart]), { prefix: 'backbone' }).graph;
  const { graph: clips, weights } = inflated(graph, 4);
  assert.deepEqual(shapeOf(clips, 'backbone/apart_depthwise'), [4, 6, 6, 6]);
  assert.deepEqual(shapeOf(clips, 'backbone/apart'), [4, 6, 6, 5]);
  assert.deepEqual([...weights.keys()], ['backbone/apart_depthwise/kernel', 'backbone/apart/kernel', 'backbone/apart/bias']); // biome-ignore format: one list
});

test('inflation rejects a layer that depends on the 2D shape, and names the layer', () => {
  const classifier = [convolution('conv', ['input']), kerasLayer('Flatten', 'flat', ['conv'])];
  const graph = readLayersModel(functional([kerasInput(), ...classifier]), { prefix: 'backbone' }).graph;
  assert.throws(() => inflated(graph, 4), {
    code: 'NotSupported',
    message: /^backbone\/flat \(Flatten\) .*\[8,8,4\]; .*cut/,
    data: { layer: 'backbone/flat' },
  });
});

test('inflation rejects an image transformer and asks for a convolutional model', () => {
  const graph = timmGraph('swin_tiny_patch4_window7_224')({ height: 64, width: 64 });
  assert.throws(() => inflate(graph, new Map(), 16), /transformer; .*convolutional/);
});

test('inflating a CNN to 3D adds a time axis to the Reshape layer of a squeeze-and-excitation block', () => {
  const graph = layerChain(
    [4, 4, 3],
    ['mean', 'GlobalAveragePooling2D'],
    ['pixel', 'Reshape', { target_shape: [1, 1, 3] }],
  );
  assert.deepEqual(shapeOf(inflated(graph, 4).graph, 'backbone/pixel'), [1, 1, 1, 3]);
});

test('a CNN inflated to 3D halves the frame count at some, but not all, of its downsampling layers', () => {
  const halving = ['MaxPooling2D', { pool_size: 2 }] as const;
  for (const [kind, config, frames] of [
    ['Conv2D', { filters: 1, kernel_size: 1 }, [16, 8, 8]],
    ['Conv2D', { filters: 1, kernel_size: 1, strides: [1, 2] }, [8, 8, 8]],
    ['Conv2D', { filters: 1, kernel_size: 1, strides: 3 }, [8, 8, 4]],
    ['AveragePooling2D', { pool_size: 4 }, [8, 8, 4]],
    ['AveragePooling2D', { pool_size: 3, strides: 1 }, [16, 8, 8]],
  ] as const) {
    const { graph } = inflated(layerChain([48, 48, 1], ['a', kind, config], ['b', ...halving], ['c', ...halving]), 16);
    assert.deepEqual(
      ['a', 'b', 'c'].map((name) => shapeOf(graph, `backbone/${name}`)?.[0]),
      frames,
      JSON.stringify(config),
    );
  }
});

test('inflating a CNN to 3D turns a 3x3 kernel into 3x3x3, but a 1x3 kernel into 1x1x3', () => {
  for (const [kind, config, shape, kernel] of [
    ['Conv2D', { filters: 2, kernel_size: 3 }, [4, 4, 6, 2], [3, 3, 3, 3, 2]],
    ['Conv2D', { filters: 2, kernel_size: [1, 3], dilation_rate: [1, 2] }, [4, 6, 4, 2], [1, 1, 3, 3, 2]],
    ['DepthwiseConv2D', { kernel_size: 3, depth_multiplier: 2, padding: 'same' }, [4, 6, 8, 6], [3, 3, 3, 1, 6]],
    ['ZeroPadding2D', { padding: [1, 2] }, [4, 8, 12, 3], undefined],
  ] as const) {
    const { graph, weights } = inflated(layerChain([6, 8, 3], ['a', kind, config]), 4);
    assert.deepEqual([shapeOf(graph, graph.output), weights.get('backbone/a/kernel')?.shape], [shape, kernel], kind);
  }
});

test('in a CNN inflated to 3D, channel dropout drops the same channels in every frame', () => {
  const graph = layerChain(
    [4, 4, 3],
    ['channels', 'Dropout', { rate: 0.5, noise_shape: [null, 1, 1, 3] }],
    ['mean', 'GlobalAveragePooling2D'],
    ['flat', 'Flatten'],
    ['same', 'Reshape', { target_shape: [3] }],
    ['samples', 'Dropout', { rate: 0.5, noise_shape: [null, 1] }],
    ['values', 'Dropout', { rate: 0.5 }],
  );
  const { layers } = inflated(graph, 2).graph;
  assert.deepEqual(layers[1]?.config.noise_shape, [null, 1, 1, 1, 3]);
  assert.deepEqual(layers.slice(3), graph.layers.slice(3));
});

test('inflation fails if the name of a new temporal pooling layer is already taken', () => {
  const graph = layerChain([4, 4, 3], ['pool_time', 'ReLU'], ['pool', 'MaxPooling2D', { pool_size: 2 }]);
  assert.throws(() => inflated(graph, 4), /backbone\/pool \(MaxPooling2D\) .*backbone\/pool_time;/);
});
