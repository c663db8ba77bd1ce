// Keras exports load in stock Keras and match Thaw's outputs: every layer kind, a keras.applications model, and a
// trained model against `thaw predict`.

import assert from 'node:assert/strict';
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { imageSettingsOf } from '../support/fixtures/image-settings.ts';
import '@tensorflow/tfjs-backend-cpu';
import { groupBy } from '@thaw/common/data/group-by.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { graphVersion } from '@thaw/graph/graph.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import { inflate } from '@thaw/graph/inflate.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { type Architecture, architectures } from '@thaw/models/builtin/architectures.ts';
import { lastName } from '@thaw/models/keras/stored-layer.ts';
import { writeKerasArchive } from '@thaw/models/keras/write-archive.ts';
import { writeKerasH5 } from '@thaw/models/keras/write-h5.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { decodeImage } from '@thaw/tasks/modalities/images/decoding/decode-image.ts';
import { clipCases } from '../support/clip-cases.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { type TinyResult, writeTinyResult } from '../support/fixtures/tiny-result.ts';
import { jsonLines } from '../support/json-lines.ts';
import { kerasPython } from '../support/keras.ts';
import { frozenCases, type LayerCase, layerCases } from '../support/layer-cases.ts';
import { caseValues, layerOutput } from '../support/layer-gradients.ts';
import { runThaw } from '../support/thaw-process.ts';

const python = await kerasPython();
const skip = typeof python === 'string' && python;
const extensions = ['h5', 'keras'] as const;

/** Keras 3 computes the first one differently, and the others cannot be exported to it. */
const otherActivations: readonly unknown[] = [
  'hard_sigmoid',
  'gelu_tanh',
  'hard_sigmoid6',
  'hard_swish',
  'mish',
  'quick_gelu',
];
const exportable = [...layerCases, ...frozenCases].filter(
  ({ graph }) => !graph.layers.some(({ config }) => otherActivations.includes(config.activation)),
);
const inputShapeOf = ({ graph }: LayerCase): string => String(graph.layers[0]?.outputShape);
/** The cases of each input shape share one model, because Keras loads each file slowly. */
const everyKind = [...groupBy(exportable, inputShapeOf)].map(([shape, group]) => ({
  ...(group.length > 1 ? sideBySide(group) : (group[0] as LayerCase)),
  name: `every layer kind with input ${shape}`,
}));
/** Keras' 3D convolution has no dilation on a CPU, and Keras has no layer that joins windows. */
const everyClipKind = {
  ...sideBySide(clipCases.filter(({ kinds }) => !kinds.includes('JoinWindows'))),
  name: 'every layer kind of clips',
};
/** Statistics at the input, squeeze and excitation; small images keep it quick. */
const { build }: Architecture = architectures.efficientnetB0;
const network: LayerCase = { name: 'network', kinds: [], graph: build({ height: 32, width: 32, classes: 3 }) };
/** Edge frames are repeated, convolutions are by channel, and the squeeze is one of the whole clip. */
const inflated: LayerCase = {
  name: 'inflated network',
  kinds: [],
  graph: inflate(network.graph, initialWeights(network.graph.layers, 3), 5).graph,
};
const cases = [...everyKind, everyClipKind, network, inflated];

const folder = await temporaryFolder({ after });

describe('a model exported for Keras', { skip }, () => {
  let result: TinyResult;
  let outputs: Readonly<Record<string, readonly number[]>> = {};
  /** The concatenated predictions of `thaw predict`. */
  let predicted: number[] = [];

  before(async () => {
    for (const layerCase of cases) await exportCase(path.join(folder, layerCase.name), layerCase);
    result = await writeTinyResult(path.join(folder, 'tiny'), { formats: ['h5', 'keras'] });
    predicted = await predictTiny(result, folder);
    assert.ok(typeof python !== 'string');
    outputs = JSON.parse(await python.run(path.join(import.meta.dirname, 'exported_keras.py'), [folder]));
  });

  for (const extension of extensions) {
    for (const layerCase of cases) {
      it(`gives Thaw's outputs for ${layerCase.name} when saved as .${extension}`, async () => {
        await tf.setBackend('cpu');
        const expected = layerOutput(layerCase, valuesOf(layerCase)).get('output') as Float32Array;
        requireNear(outputs[`${layerCase.name}.${extension}`] ?? [], [...expected], layerCase.name);
      });
    }

    it(`gives the same probabilities as thaw predict when a job saves it as .${extension}`, () => {
      requireNear(outputs[`tiny.${extension}`] ?? [], predicted, 'the job');
    });
  }
});

/** One model of all of them: each on the same input, its output flattened, all outputs in a row. */
function sideBySide(cases: readonly LayerCase[]): LayerCase {
  const layers = new Map<string, Layer>();
  const [input] = cases[0]?.graph.layers ?? [];
  addLayer(layers, { ...(input as Layer), path: 'x/input' });
  const outputs = cases.map(({ graph }, index) => {
    const renamed = (path: string): string => (path === graph.input ? 'x/input' : `x/case${index}/${lastName(path)}`);
    for (const { path, kind, config, inputs } of graph.layers) {
      if (path !== graph.input) addLayer(layers, { path: renamed(path), kind, config, inputs: inputs.map(renamed) });
    }
    const flat = { path: `x/flat${index}`, kind: 'Flatten', config: {}, inputs: [renamed(graph.output)] };
    return addLayer(layers, flat).path;
  });
  const output = addLayer(layers, { path: 'x/all', kind: 'Concatenate', config: {}, inputs: outputs }).path;
  const graph = { version: graphVersion, layers: [...layers.values()], input: 'x/input', output } as const;
  return { name: 'every layer kind', kinds: [], graph };
}

/** Keras' kernel initialization. Larger weights would make a deep model's activations explode. */
function valuesOf(layerCase: LayerCase): ReturnType<typeof caseValues> {
  const { input, weights } = caseValues(layerCase);
  const kernels = layerCase.graph.layers.flatMap((layer) => layer.weights).filter(({ role }) => role === 'kernel');
  const scaled = initialWeights(layerCase.graph.layers, 3);
  for (const { name } of kernels) weights.set(name, scaled.get(name) as Tensor);
  return { input, weights };
}

async function exportCase(name: string, layerCase: LayerCase): Promise<void> {
  const { input, weights } = valuesOf(layerCase);
  const content = { graph: layerCase.graph, weights, metadata: {} };
  await writeKerasH5(`${name}.h5`, content);
  await writeKerasArchive(`${name}.keras`, content, new Date(0));
  await writeFile(`${name}.input`, input.data);
}

/** Copies the exported models and their images to the folder for Keras, and runs `thaw predict` on the images. */
async function predictTiny({ out, images, prepared }: TinyResult, folder: string): Promise<number[]> {
  const { kerasH5, kerasArchive, modelFolder } = resultFiles(out);
  assert.deepEqual((await readdir(modelFolder)).sort(), [
    'graph.json',
    'inference.json',
    'labels.json',
    'model.h5',
    'model.keras',
    'preprocessing.json',
    'trained-samples.json',
  ]);
  await cp(kerasH5, path.join(folder, 'tiny.h5'));
  await cp(kerasArchive, path.join(folder, 'tiny.keras'));
  const files = (await readdir(images, { recursive: true })).filter((name) => name.endsWith('0.png')).sort();
  const preprocessing = imageSettingsOf(prepared.job);
  const { scale, mean, std } = preprocessing;
  const decoded = await Promise.all(
    files.map(async (file) => decodeImage(await readFile(path.join(images, file)), preprocessing)),
  );
  const batch = Float32Array.from(Buffer.concat(decoded), (byte, i) => {
    return (byte * scale - (mean[i % 3] as number)) / (std[i % 3] as number);
  });
  await writeFile(path.join(folder, 'tiny.input'), batch);
  const run = await runThaw(['predict', out, ...files, '--json', '--engine', 'cpu'], { cwd: images });
  assert.deepEqual([run.status, run.stderr], [0, '']);
  const rows = jsonLines<{ probabilities: Record<string, number> }>(run.stdout);
  return rows.flatMap(({ probabilities }) => prepared.manifest.classes.map((label) => probabilities[label] as number));
}

/** Each of fifty convolutions sums in its own order and rounds after every multiplication. */
function requireNear(found: readonly number[], expected: readonly number[], what: string): void {
  assert.equal(found.length, expected.length, what);
  assert.ok(Math.max(...expected) - Math.min(...expected) > 0.1, `${what}: nearly equal outputs show little`);
  for (const [i, value] of expected.entries()) {
    const apart = Math.abs(value - (found[i] as number));
    const tolerance = 1e-5 * Math.max(1, Math.abs(value));
    assert.ok(
      apart <= tolerance,
      `${what}: output ${i}: found ${found[i]}; expected ${value}, which is ${apart} apart`,
    );
  }
}
