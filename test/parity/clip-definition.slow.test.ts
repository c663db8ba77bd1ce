// Every 3D layer has Keras' semantics. Thaw computes these layers with 2D operations. The reference is TensorFlow's own
// 3D operations, which Keras calls, and their gradients.

import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { clipCases, frozenClipCases } from '../support/clip-cases.ts';
import { registerClipKernels } from '../support/clip-kernels.ts';
import type { LayerCase } from '../support/layer-cases.ts';
import { caseValues, layerGradients, layerOutput, outputFactors } from '../support/layer-gradients.ts';
import { relativeDistance } from '../support/tensor-distance.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const tolerance = 1e-5;
const skip = await skipWithoutTensorflow();
const windows = /^(Conv|MaxPooling|AveragePooling)3D$/;
const cases = clipCases.filter(({ graph }) => graph.layers.length === 2 && windows.test(graph.layers[1]?.kind ?? ''));

describe('3D layers', { skip }, () => {
  before(async () => {
    await tf.setBackend('tensorflow');
    registerClipKernels();
  });
  for (const layerCase of cases) {
    it(`${layerCase.name} has the same output and gradients as TensorFlow's own operations`, () => {
      const found = layerGradients(layerCase);
      for (const [name, values] of byDefinition(layerCase)) {
        const distance = relativeDistance(found.get(name) ?? [], values);
        assert.ok(distance <= tolerance, `${name}: ${distance.toExponential(1)} of its norm apart`);
      }
    });
  }
  it('a frozen Conv3D with temporal dilation matches a convolution with a zero-filled kernel', () => {
    const dilated = frozenClipCases.find(({ name }) => name.includes('in time')) as LayerCase;
    const { input, weights } = caseValues(dilated);
    const kernel = weights.get('x/layer0/kernel')?.data as Float32Array;
    const spread = new Float32Array((kernel.length / 3) * 5);
    for (const place of [0, 1, 2]) {
      const size = kernel.length / 3;
      spread.set(kernel.subarray(place * size, (place + 1) * size), 2 * place * size);
    }
    const expected = tf.tidy(() => {
      const x = tf.tensor5d(input.data, input.shape as Clips);
      const product = tf.conv3d(x, tf.tensor(spread, [5, 3, 3, 3, 5]) as tf.Tensor5D, 1, 'valid');
      return tf.add(product, weights.get('x/layer0/bias')?.data as Float32Array).dataSync();
    });
    assert.ok(relativeDistance(layerOutput(dilated).get('output') ?? [], expected) <= tolerance);
  });
});

/** The output, and the gradients with respect to input, kernel and bias. */
function byDefinition(layerCase: LayerCase): Map<string, ArrayLike<number>> {
  const { input, weights } = caseValues(layerCase);
  const layer = layerCase.graph.layers[1] as Layer;
  const names = ['input', ...layer.weights.map(({ name }) => name)];
  const values = [input, ...layer.weights.map(({ name }) => weights.get(name))];
  const results = tf.tidy(() => {
    const tensors = values.map((value) => tf.tensor(value?.data ?? [], [...(value?.shape ?? [])]));
    const { data, shape } = outputFactors(layerCase.name, define(layer, tensors).shape);
    const factors = tf.tensor(data, [...shape]);
    const { grads } = tf.valueAndGrads((...given) => tf.sum(tf.mul(define(layer, given), factors)) as tf.Scalar)(
      tensors,
    );
    return [define(layer, tensors), ...grads].map((tensor) => tensor.dataSync() as Float32Array);
  });
  return new Map(['output', ...names].map((name, i) => [name, results[i] as Float32Array]));
}

type Clips = [number, number, number, number, number];
type Triple = [number, number, number];

function define({ kind, config }: Layer, [x, kernel, bias]: readonly tf.Tensor[]): tf.Tensor {
  const triple = (value: unknown): Triple =>
    Array.isArray(value) ? (value as Triple) : (Array(3).fill(value) as Triple);
  const clips = x as tf.Tensor5D;
  const padding = (config.padding ?? 'valid') as 'same' | 'valid';
  if (kind !== 'Conv3D') {
    const window = triple(config.pool_size ?? 2);
    const pool = kind === 'MaxPooling3D' ? tf.maxPool3d : tf.avgPool3d;
    return pool(clips, window, triple(config.strides ?? window), padding);
  }
  const strides = triple(config.strides ?? 1);
  const groups = Number(config.groups ?? 1);
  const convolve = (from: tf.Tensor, by: tf.Tensor): tf.Tensor =>
    tf.conv3d(from as tf.Tensor5D, by as tf.Tensor5D, strides, padding);
  const byChannel = (): tf.Tensor => {
    const kernels = tf.split(kernel as tf.Tensor, groups, 4);
    return tf.concat(
      tf.split(clips, groups, 4).map((channel, i) => convolve(channel, kernels[i] as tf.Tensor)),
      4,
    );
  };
  const convolved = groups === 1 ? convolve(clips, kernel as tf.Tensor) : byChannel();
  return bias ? tf.add(convolved, bias) : convolved;
}
