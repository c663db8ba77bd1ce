// Every builtin matches keras.applications: the same layers, and the same outputs at every block for random Keras
// weights, read from a Keras file and from safetensors. An untrained model outputs about 1e-11 for any input, so the
// test also requires outputs to vary between images. Each block is compared separately on Keras' input to it, because
// deep random models amplify rounding: end to end, Keras in float32 differs from float64 by up to 5e-4 (at mixed10).

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { compile, execute } from '@thaw/engine/model/execute.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { architectureOf } from '@thaw/models/builtin/architectures.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { kerasPython } from '../../support/keras.ts';
import { skipWithoutTensorflow } from '../../support/tensorflow.ts';

/** Tolerance for a single block, in standard deviations of Keras' output. */
const tolerance = 1e-4;
/** The same from pixels to the last block. */
const wholeTolerance = 2e-3;
/** Standard deviation across images, averaged over a layer's outputs. */
const variationMin = 0.1;

interface Case {
  readonly name: string;
  readonly builtin: string;
  readonly application: string;
  /** Odd and even lengths are padded differently, all the way down. */
  readonly size: number;
  readonly published: boolean;
}

const builtinCase = (builtin: string, application: string, size: number, published = false): Case => ({
  name: `${builtin}-${size}${published ? '-published' : ''}`,
  builtin,
  application,
  size,
  published,
});
const cases: readonly Case[] = [
  builtinCase('vgg16', 'VGG16', 75),
  builtinCase('vgg19', 'VGG19', 64),
  builtinCase('resnet50', 'ResNet50', 97),
  builtinCase('inceptionV3', 'InceptionV3', 107),
  builtinCase('mobilenetV2', 'MobileNetV2', 97),
  builtinCase('mobilenetV2', 'MobileNetV2', 128),
  builtinCase('efficientnetB0', 'EfficientNetB0', 97),
  builtinCase('efficientnetB0', 'EfficientNetB0', 128, true),
];

const python = await kerasPython();
const skip = (typeof python === 'string' && python) || (await skipWithoutTensorflow());

const folder = await temporaryFolder({ after });
before(async () => {
  if (skip || typeof python === 'string') return;
  const request = path.join(folder, 'request.json');
  const wanted = cases.map((one) => ({ ...one, outputs: comparedLayers(topology(one)).map(layerName) }));
  await writeFile(request, JSON.stringify(wanted));
  await python.run(path.join(import.meta.dirname, 'applications.py'), [request, folder]);
});

for (const one of cases) {
  const { name, builtin, size } = one;
  const open = (file: string): Promise<ModelSource> =>
    openModelSource(`builtin:${builtin}`, {
      baseDirectory: path.join(folder, name),
      inputShape: [size, size, 3],
      weights: { source: `file:${file}` },
    });

  describe(`the built-in model ${name}`, { skip }, () => {
    let source: ModelSource;
    before(async () => {
      source = await open('weights.safetensors');
    });

    it('has the same layers as its keras.applications counterpart', async () => {
      const { graph, weights } = source;
      const keras = await readJson<{ parameters: number; layers: KerasLayer[] }>(
        path.join(folder, name, 'layers.json'),
      );
      const ours = graph.layers.map(({ path, kind, outputShape, inputs }) => ({
        name: layerName(path),
        kind,
        outputShape,
        inputs: inputs.map(layerName),
      }));
      assert.deepEqual(byName(ours), byName(keras.layers));
      const counters = graph.layers.filter(({ kind }) => kind === 'Normalization').length;
      assert.equal(elementsOf([...weights.values()]) + counters, keras.parameters);
    });

    it(`matches the output of keras.applications at every block, within a relative error of ${tolerance}`, async (context) => {
      const cuts = comparedLayers(source.graph);
      const keras = await tensorsOf(name, 'outputs');
      assert.ok(cuts.length >= 5 && cuts.length === keras.size, `${cuts.length} of ${keras.size} outputs`);
      const pixels = (await tensorsOf(name, 'pixels')).get('pixels') as Tensor;
      let before = { path: source.graph.input, output: pixels };
      let worst = 0;
      for (const path of cuts) {
        const output = keras.get(layerName(path)) as Tensor;
        const variation = variationOverImages(output);
        assert.ok(variation > variationMin, `${path}: varies by ${variation} over the pictures`);
        const distance = distanceOf(outputOf(source, before, path), output);
        assert.ok(distance <= tolerance, `${path}: ${distance.toExponential(1)} standard deviations apart`);
        worst = Math.max(worst, distance);
        before = { path, output };
      }
      const last = cuts.at(-1) as string;
      const whole = distanceOf(outputOf(source, { path: source.graph.input, output: pixels }, last), before.output);
      assert.ok(whole <= wholeTolerance, `from pixels to ${last}: ${whole.toExponential(1)} standard deviations apart`);
      context.diagnostic(
        `${name}: ${cuts.length} blocks, at most ${worst.toExponential(1)} apart; the whole ${whole.toExponential(1)}`,
      );
    });

    it('loads unchanged weights from a file that Keras saved', async () => {
      const fromKeras = await open('keras.weights.h5');
      assert.equal(fromKeras.digest, source.digest);
    });
  });
}

interface KerasLayer {
  readonly name: string;
  readonly kind: string;
  readonly outputShape: readonly number[];
  readonly inputs: readonly string[];
}

function topology({ builtin, size, published }: Case): Graph {
  const architecture = architectureOf(builtin);
  assert.ok(architecture);
  return architecture.build({ height: size, width: size, published });
}

/**
 * Cut points, where a single tensor crosses. It excludes points before the first block, and those directly after a
 * convolution, so that normalization is folded as in training.
 */
function comparedLayers({ layers }: Graph): string[] {
  const [first] = blocksOf({ layers } as Graph)[0]?.layers ?? [];
  const lastReader = new Map(layers.flatMap(({ path, inputs }) => inputs.map((input) => [input, path])));
  const live = new Set<string>();
  const cuts: string[] = [];
  for (const { path, inputs, kind } of layers) {
    for (const input of inputs) if (lastReader.get(input) === path) live.delete(input);
    live.add(path);
    if (live.size === 1 && !kind.includes('Conv2D') && !kind.includes('Padding')) cuts.push(path);
  }
  const begin = layers.findIndex(({ path }) => path === first);
  return cuts.filter((cut) => layers.findIndex(({ path }) => path === cut) > begin);
}

/** Computes the output of layer `path` from the output of an earlier cut point. */
function outputOf(
  { graph, weights }: ModelSource,
  from: { readonly path: string; readonly output: Tensor },
  path: string,
): Tensor {
  const paths = graph.layers.map((layer) => layer.path);
  const between = paths.slice(paths.indexOf(from.path) + 1, paths.indexOf(path) + 1);
  const result = tf.tidy(() => {
    const value = (name: string): tf.Tensor => tensorOf(weights.get(name) as Tensor);
    const inputs = new Map([[from.path, tensorOf(from.output)]]);
    const run = { value, mask: null, inference: true };
    return execute(compile(graph, between, [path]), inputs, run).get(path) as tf.Tensor;
  });
  const read = { shape: result.shape, data: result.dataSync() as Float32Array };
  result.dispose();
  return read;
}

function tensorOf({ data, shape }: Tensor): tf.Tensor {
  return tf.tensor(data, [...shape]);
}

function layerName(layer: string): string {
  return layer.replace(/^backbone\//, '');
}

function byName<T extends { readonly name: string }>(layers: readonly T[]): T[] {
  return [...layers].sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function readJson<T>(file: string): Promise<T> {
  return JSON.parse(await readFile(file, 'utf8')) as T;
}

async function tensorsOf(name: string, what: string): Promise<ReadonlyMap<string, Tensor>> {
  return readFloatTensors(await readFile(path.join(folder, name, `${what}.safetensors`)), what);
}

function elementsOf(tensors: readonly Tensor[]): number {
  return tensors.reduce((sum, { data }) => sum + data.length, 0);
}

/** The largest difference, in standard deviations of what is expected. */
function distanceOf(found: Tensor, expected: Tensor): number {
  if (found.shape.join() !== expected.shape.join()) return Number.POSITIVE_INFINITY;
  let largest = 0;
  for (let i = 0; i < expected.data.length; i++) {
    largest = Math.max(largest, Math.abs((found.data[i] as number) - (expected.data[i] as number)));
  }
  return largest / deviation(expected.data);
}

function deviation(values: ArrayLike<number>): number {
  const count = values.length;
  let mean = 0;
  for (let i = 0; i < count; i++) mean += (values[i] as number) / count;
  let square = 0;
  for (let i = 0; i < count; i++) square += ((values[i] as number) - mean) ** 2 / count;
  return Math.sqrt(square);
}

function variationOverImages({ shape, data }: Tensor): number {
  const [images = 1] = shape;
  const floats = data.length / images;
  const values = new Float32Array(images);
  let sum = 0;
  for (let i = 0; i < floats; i++) {
    for (let image = 0; image < images; image++) values[image] = data[image * floats + i] as number;
    sum += deviation(values);
  }
  return sum / floats;
}
