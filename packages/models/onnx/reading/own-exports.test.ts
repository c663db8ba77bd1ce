// Thaw can import its own ONNX exports, and the imported model computes the same outputs.

import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { randomWeights, smallGraph, smallPreprocessing } from '@thaw/training/testing/small-model.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { frozenCases, layerCases } from '../../../../test/support/layer-cases.ts';
import { caseValues } from '../../../../test/support/layer-gradients.ts';
import { relativeDistance } from '../../../../test/support/tensor-distance.ts';
import { tokenCases } from '../../../../test/support/token-cases.ts';
import { writePieces } from '../../large-fields.ts';
import type { Model } from '../../program/model-program.ts';
import type { ModelSource } from '../../sources/model-source.ts';
import { openModelSource } from '../../sources/open-model-source.ts';
import { onnxProgram } from '../onnx-program.ts';
import { onnxFile } from '../write-onnx.ts';
import { outputOf, someNumbers } from './testing/an-onnx-file.ts';

const tolerance = 1e-5;
const plain = { task: 'regression', preprocessing: smallPreprocessing, temperature: 1 } as const;

async function readBack(context: TestContext, model: Model): Promise<ModelSource> {
  const baseDirectory = await temporaryFolder(context);
  const metadata = { preprocessing: JSON.stringify(model.preprocessing), labels: '["a","b"]' };
  await writePieces(path.join(baseDirectory, 'model.onnx'), onnxFile(onnxProgram(model), metadata));
  return openModelSource('file:model.onnx', { baseDirectory });
}

test('image model layers compute the same outputs after two round trips through ONNX', async (context) => {
  // A thresholded ReLU needs a comparison, which the importer supports only for constants.
  const cases = [...layerCases, ...frozenCases, ...tokenCases].filter(
    ({ name, graph }) =>
      inputShapeOf(graph).length === 3 && inputShapeOf(graph)[2] === 3 && !name.includes('threshold'),
  );
  assert.ok(cases.length > 90, `${cases.length} cases`);
  for (const one of cases) {
    const { input, weights } = caseValues(one);
    // A vector has no axes that a file could have in another order.
    const layers = new Map(one.graph.layers.map((layer) => [layer.path, layer]));
    const { path: output } = addLayer(layers, {
      path: 'x/flat',
      kind: 'Flatten',
      config: {},
      inputs: [one.graph.output],
    });
    const graph = { ...one.graph, layers: [...layers.values()], output };
    const once = await readBack(context, { ...plain, graph, weights });
    const twice = await readBack(context, { ...plain, ...once, preprocessing: smallPreprocessing });
    const expected = await outputOf({ graph, weights }, input);
    for (const read of [once, twice]) {
      const distance = relativeDistance(await outputOf(read, input), expected);
      assert.ok(distance <= tolerance, `${one.name}: ${distance.toExponential(1)} of its norm apart`);
    }
  }
});

test('a model trained on BGR images is exported to ONNX with equivalent RGB preprocessing', async (context) => {
  const graph = smallGraph();
  const preprocessing = { ...smallPreprocessing, ...pixelPresets.caffe };
  const read = await readBack(context, { ...plain, graph, weights: randomWeights(graph), preprocessing });
  assert.deepEqual(read.preprocessing, { ...preprocessing, channelOrder: 'rgb', mean: [123.68, 116.779, 103.939] });
  assert.deepEqual(read.labels, ['a', 'b']);
  const rgb = someNumbers([2, ...inputShapeOf(graph)]);
  const bgr = { ...rgb, data: rgb.data.map((_, i) => rgb.data[i + 2 - 2 * (i % 3)] as number) };
  const expected = await outputOf({ graph, weights: randomWeights(graph) }, bgr);
  assert.ok(relativeDistance(await outputOf(read, rgb), expected) <= tolerance);
});

test('convolution layers keep their names through two rounds of ONNX export and import', async (context) => {
  const graph = smallGraph();
  const once = await readBack(context, { ...plain, graph, weights: randomWeights(graph) });
  const head = [{ kind: 'dense', units: 2, activation: 'linear', useBias: true }] as const;
  const headed = replaceHead(once.graph, { cut: once.defaultCut, head, inputShape: inputShapeOf(graph) });
  const twice = await readBack(context, { ...plain, graph: headed, weights: randomWeights(headed) });
  const kernels = ({ layers }: typeof graph) => layers.flatMap(({ path: own, kind }) => (/Conv/.test(kind) ? own : []));
  assert.deepEqual(kernels(twice.graph), ['backbone/block1_conv', 'backbone/block2_depthwise', 'backbone/block3_conv']);
  assert.deepEqual(kernels(twice.graph), kernels(once.graph));
});
