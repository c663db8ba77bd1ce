import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ChainedLayer, layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { onnxProgram } from './onnx-program.ts';
import { decodeModel } from './reading/onnx-model.ts';
import { onnxFile } from './write-onnx.ts';

const conv = (name: string): ChainedLayer => [name, 'Conv2D', { filters: 4, kernel_size: 1 }];
const dense: ChainedLayer = ['dense', 'Dense', { units: 2 }];

const networks: readonly (readonly [what: string, turns: number, ...layers: ChainedLayer[]])[] = [
  ['a normalization and an activation', 0, ['norm', 'BatchNormalization'], ['relu', 'ReLU'], conv('next')],
  ['global pooling with keepdims', 0, ['mean', 'GlobalAveragePooling2D', { keepdims: true }], conv('next')],
  ['global pooling', 0, ['mean', 'GlobalAveragePooling2D'], dense],
  ['Flatten', 1, ['flat', 'Flatten'], dense],
];

// A Transpose copies the whole feature map, which takes about as long as a small convolution.
for (const [what, transposes, ...layers] of networks) {
  test(`the ONNX export has ${transposes} Transpose nodes for a convolution followed by ${what}`, () => {
    const graph = layerChain([3, 2, 3], conv('first'), ...layers);
    const about = { task: 'regression', preprocessing: { channelOrder: 'rgb' }, temperature: 1 } as const;
    const program = onnxProgram({ graph, weights: initialWeights(graph.layers, 1), ...about });
    const { nodes } = decodeModel(Buffer.concat(onnxFile(program, {})), 'net.onnx');
    assert.equal(nodes.filter(({ opType }) => opType === 'Transpose').length, transposes);
  });
}
