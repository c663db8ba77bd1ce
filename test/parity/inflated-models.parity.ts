// Every image model can be inflated for clips. A static clip gives the same output as its frame, and frozen
// convolutions, which sum the frames first, match trainable ones.

import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { compile, execute } from '@thaw/engine/model/execute.ts';
import { disposeFolded, foldWeights } from '@thaw/engine/model/folded-weights.ts';
import { runEagerly } from '@thaw/engine/tensor-function.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inflate } from '@thaw/graph/inflate.ts';
import { type Architecture, architectures } from '@thaw/models/builtin/architectures.ts';
import { timmGraph } from '../support/synthetic-timm.ts';
import { relativeDistance } from '../support/tensor-distance.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const frames = 6;

const { vgg16, inceptionV3, mobilenetV2, efficientnetB0 } = architectures;
const networks: Readonly<Record<string, Architecture['build']>> = {
  resnet18: timmGraph('resnet18'),
  resnet50: timmGraph('resnet50'),
  vgg16: vgg16.build,
  inceptionV3: inceptionV3.build,
  mobilenetV2: mobilenetV2.build,
  efficientnetB0: efficientnetB0.build,
};

describe('an image model inflated to a 3D video model', { skip }, () => {
  before(async () => {
    await tf.setBackend('tensorflow');
  });
  for (const [name, build] of Object.entries(networks)) {
    it(`${name}: a clip of one repeated image gives the same output as the image model`, () => {
      const size = name === 'inceptionV3' ? 96 : 64;
      const graph = build({ height: size, width: size });
      const weights = soundWeights(graph);
      const bytes = name === 'efficientnetB0' ? 255 : 1;
      const image = { shape: [1, size, size, 3], data: numbers(size * size * 3, 1).map((value) => bytes * value) };
      const still = new Float32Array(frames * image.data.length);
      for (let frame = 0; frame < frames; frame++) still.set(image.data, frame * image.data.length);
      const clips = inflate(graph, weights, frames);
      const expected = run(graph, weights, image);
      const found = run(clips.graph, clips.weights, { shape: [1, frames, size, size, 3], data: still });
      const images = found.length / expected.length;
      assert.ok(Number.isInteger(images) && images >= 1);
      const spread = deviation(expected);
      assert.ok(spread > 1e-3, `a deviation of ${spread} shows little`);
      const apart = found.reduce(
        (most, value, i) => Math.max(most, Math.abs(value - (expected[i % expected.length] as number))),
        0,
      );
      assert.ok(apart <= 1e-4 * spread, `${apart} apart at a deviation of ${spread}`);
    });
  }

  for (const name of ['resnet18', 'mobilenetV2'] as const) {
    it(`${name}: a clip of differing frames gives the same output with frozen and with trainable layers`, () => {
      const graph = (networks[name] as Architecture['build'])({ height: 32, width: 32 });
      const clips = inflate(graph, soundWeights(graph), frames);
      const shape = [2, frames, 32, 32, 3];
      const input = { shape, data: numbers(sizeOf(shape), 1) };
      const frozen = run(clips.graph, clips.weights, input);
      const trained = run(clips.graph, clips.weights, input, { isFrozen: false });
      assert.ok(relativeDistance(frozen, trained) <= 1e-5);
    });
  }
});

/** Fast deterministic values in -1..1. Sampling millions with Thaw's generator takes longer than the models. */
function numbers(length: number, seed: number): Float32Array {
  let state = seed + 1;
  const drawn = new Float32Array(length);
  for (let i = 0; i < length; i++) {
    state = (Math.imul(state, 1664525) + 1013904223) | 0;
    drawn[i] = state / 2 ** 31;
  }
  return drawn;
}

/** Kernels that preserve the activation scale, and statistics away from 0 and 1. */
function soundWeights(graph: Graph): Weights {
  const specs = graph.layers.flatMap((layer) => layer.weights);
  return new Map(
    specs.map(({ name, shape, role }, seed) => {
      const data = numbers(sizeOf(shape), seed);
      const inputs = name.endsWith('depthwise_kernel') ? shape.slice(0, 2) : shape.slice(0, -1);
      const factor = role === 'kernel' ? Math.sqrt(6 / sizeOf(inputs)) : 0.25;
      const offset = role === 'gamma' || role === 'movingVariance' ? 1 : 0;
      return [name, { shape, data: data.map((value) => offset + factor * value) }];
    }),
  );
}

function sizeOf(shape: readonly number[]): number {
  return shape.reduce((product, size) => product * size, 1);
}

function run(graph: Graph, weights: Weights, input: Tensor, { isFrozen = true } = {}): Float32Array {
  const held = new Map([...weights].map(([name, { data, shape }]) => [name, tf.tensor(data, [...shape])]));
  const value = (name: string): tf.Tensor => held.get(name) as tf.Tensor;
  const paths = graph.layers.map(({ path }) => path);
  const operations = compile(graph, paths, [graph.output]);
  const constants = isFrozen ? foldWeights(operations, { value, compile: runEagerly }) : undefined;
  const pass = runEagerly<Tensor>((feed) => {
    const given = new Map([[graph.input, feed(({ data, shape }) => tf.tensor(data, [...shape]))]]);
    const outputs = execute(operations, given, { value, mask: null, constants, inference: true });
    return [outputs.get(graph.output) as tf.Tensor];
  });
  const [output] = pass.run(input);
  pass.dispose();
  if (constants) disposeFolded(constants);
  tf.dispose([...held.values()]);
  return output as Float32Array;
}

function deviation(values: Float32Array): number {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
}
