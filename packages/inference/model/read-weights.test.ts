import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { test } from 'node:test';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { writeKerasArchive } from '@thaw/models/keras/write-archive.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { functional, kerasInput, kerasLayer } from '../../../test/support/fixtures/keras-topology.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { readWeights } from './read-weights.ts';

test('the mean and variance of a Normalization layer survive saving to and loading from a Keras archive', async (context) => {
  const files = resultFiles(await temporaryFolder(context));
  const topology = functional([kerasInput([2, 2, 3]), kerasLayer('Normalization', 'norm', ['input'], { axis: [-1] })]);
  const { graph } = readLayersModel(topology, { prefix: 'backbone' });
  const specs = graph.layers.flatMap((layer) => layer.weights);
  const weights = new Map(specs.map(({ name, shape }, i) => [name, { shape, data: Float32Array.of(1, 2, 3 + i) }]));
  assert.equal(weights.size, 2);
  await mkdir(files.modelFolder);
  await writeKerasArchive(files.kerasArchive, { graph, weights, metadata: {} }, new Date(0));
  assert.deepEqual(await readWeights(files, graph), { weights, file: files.kerasArchive });
});
