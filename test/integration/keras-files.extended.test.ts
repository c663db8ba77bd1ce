// Files that Keras itself wrote, in every format, give Keras' own outputs. Each model has every weight at random, and
// its outputs differ from image to image, so that a weight in the wrong place would show.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { compile, execute } from '@thaw/engine/model/execute.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { readKerasModel, readKerasWeights } from '@thaw/models/keras/keras-file.ts';
import { kerasOrder } from '@thaw/models/keras/keras-order.ts';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { matchLayers } from '@thaw/models/keras/match-layers.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { kerasPython } from '../support/keras.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

/** What keras_files.py prints about one model. */
interface Made {
  readonly shape: readonly number[];
  readonly outputs: readonly (readonly number[])[];
  /** Names as `model.layers` lists them. */
  readonly layers: readonly string[];
}

const networks = ['every-layer', 'nested', 'frozen', 'automatic', 'automatic-again', 'clips'] as const;
const wholeModels = ['h5', 'keras', 'nameless.keras'] as const;
const weightsAlone = ['weights.h5', 'published.h5'] as const;

const python = await kerasPython();
const skip = (await skipWithoutTensorflow()) || (typeof python === 'string' && python);

const folder = await temporaryFolder({ after });

describe('Keras files', { skip }, () => {
  let made: Readonly<Record<string, Made>> = {};

  before(async () => {
    assert.ok(typeof python !== 'string');
    made = JSON.parse(await python.run(path.join(import.meta.dirname, 'keras_files.py'), [folder]));
  });

  const topologyOf = async (name: string): Promise<Graph> =>
    readLayersModel((await readKerasModel(`${name}.keras`, folder)).topology, { prefix: 'backbone' }).graph;

  async function requireOutputsOf(name: string, graph: Graph, weights: Weights): Promise<void> {
    const { shape, outputs } = made[name] as Made;
    const bytes = Uint8Array.from(await readFile(path.join(folder, `${name}.pixels`)));
    const found = run(graph, weights, tf.tensor(new Float32Array(bytes.buffer), [...shape]));
    const expected = outputs.flat();
    const spreads = (outputs[0] ?? []).map((_, column) => deviation(outputs.map((row) => row[column] as number)));
    assert.ok(Math.min(...spreads) > 0.1, `outputs are nearly alike, so little is shown: ${spreads}`);
    const apart = Math.max(...expected.map((value, i) => Math.abs(value - (found[i] as number))));
    assert.equal(found.length, expected.length);
    assert.ok(apart <= 1e-4 * deviation(expected), `${apart} apart at a deviation of ${deviation(expected)}`);
  }

  for (const name of networks) {
    for (const format of wholeModels) {
      it(`a model loaded from ${name}.${format} gives the same outputs in Thaw as in Keras`, async () => {
        const { graph, weights } = await openModelSource(`file:${name}.${format}`, { baseDirectory: folder });
        await requireOutputsOf(name, graph, weights);
      });
    }
    for (const format of weightsAlone) {
      it(`loading only the weights from ${name}.${format} into the same architecture gives Keras' outputs`, async () => {
        const graph = await topologyOf(name);
        const { layers, what } = await readKerasWeights(path.join(folder, `${name}.${format}`));
        await requireOutputsOf(name, graph, matchLayers(graph, layers, what));
      });
    }
  }

  for (const format of weightsAlone) {
    it(`weights in a ${format} file load even if its auto-generated layer names differ from the model's`, async () => {
      assert.notDeepEqual(made.automatic?.layers, made['automatic-again']?.layers);
      const graph = await topologyOf('automatic');
      const { layers, what } = await readKerasWeights(path.join(folder, `automatic-again.${format}`));
      await requireOutputsOf('automatic-again', graph, matchLayers(graph, layers, what));
    });
  }

  it("unnamed weights are matched to layers by Keras' layer order", async () => {
    const graph = await topologyOf('automatic-again');
    const { layers, what } = await readKerasWeights(path.join(folder, 'automatic.nameless.keras'));
    const nameless = layers.map((layer) => ({ ...layer, name: null }));
    await requireOutputsOf('automatic', graph, matchLayers(graph, nameless, what));
  });

  it("Thaw reconstructs Keras' layer order from a model whose layers are listed in another order", async () => {
    const graph = await topologyOf('automatic');
    const turned = { ...graph, layers: [...depthFirst(graph, graph.output)] };
    assert.notDeepEqual(turned.layers, graph.layers);
    const listed = kerasOrder(turned).map((layer) => layer.path.replace('backbone/', ''));
    assert.deepEqual(listed, made.automatic?.layers);
  });
});

function run(graph: Graph, weights: Weights, pixels: tf.Tensor): Float32Array {
  const operations = compile(
    graph,
    graph.layers.map((layer) => layer.path),
    [graph.output],
  );
  const output = tf.tidy(() => {
    const value = (name: string): tf.Tensor => {
      const { data, shape } = weights.get(name) as { data: Float32Array; shape: readonly number[] };
      return tf.tensor(data, [...shape]);
    };
    const outputs = execute(operations, new Map([[graph.input, pixels]]), { value, mask: null });
    return tf.clone(outputs.get(graph.output) as tf.Tensor);
  });
  const values = output.dataSync() as Float32Array;
  tf.dispose([output, pixels]);
  return values;
}

/** The layers that lead to one, each after all of its inputs. */
function* depthFirst(graph: Graph, path: string, seen = new Set<string>()): Generator<Graph['layers'][number]> {
  if (seen.has(path)) return;
  seen.add(path);
  const layer = graph.layers.find((one) => one.path === path) as Graph['layers'][number];
  for (const input of layer.inputs) yield* depthFirst(graph, input, seen);
  yield layer;
}

function deviation(values: readonly number[]): number {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
}
