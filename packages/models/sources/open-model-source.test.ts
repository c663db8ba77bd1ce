import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { functional, kerasInput, kerasLayer } from '../../../test/support/fixtures/keras-topology.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { chain } from '../../../test/support/layer-cases.ts';
import { caseValues } from '../../../test/support/layer-gradients.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { writeKerasH5 } from '../keras/write-h5.ts';
import { digestOfModel } from './model-digest.ts';
import { folderFiles, openFolder } from './open-folder.ts';
import { openModelSource } from './open-model-source.ts';

test('a model source with an unknown scheme is rejected with the supported schemes', async () => {
  for (const source of ['ftp:model.json', 'model.json']) {
    const message = new RegExp(`^spec\\.model\\.source: found "${source}"; expected file:PATH, `);
    await assert.rejects(openModelSource(source, { baseDirectory: '.' }), { code: 'JobInvalid', message });
  }
});

test('opening a model skips its Keras augmentation layers, with a warning that names them', async (context) => {
  const baseDirectory = await temporaryFolder(context);
  const varying = [kerasLayer('RandomFlip', 'flip', ['input']), kerasLayer('RandomZoom', 'zoom', ['flip'])];
  const modelTopology = functional([kerasInput(), ...varying, kerasLayer('Flatten', 'flat', ['zoom'])]);
  await writeFiles(baseDirectory, { 'model.json': JSON.stringify({ modelTopology, weightsManifest: [] }) });
  const { warnings } = await openModelSource('file:.', { baseDirectory });
  assert.match(warnings?.join() ?? '', /training-only .*flip, zoom\b/);
});

test('a Keras file exported by Thaw restores its classes, preprocessing and backbone output layer', async (context) => {
  const folder = await temporaryFolder(context);
  const one = chain('x', [['ReLU'], ['Flatten'], ['Dense', { units: 2 }]], [8, 8, 3]);
  const preprocessing = { ...pixelPresets.tf, height: 8, width: 8, resize: 'squash' };
  const metadata = { labels: ['cat', 'dog'], preprocessing, cut: 'x_layer0' };
  await writeKerasH5(path.join(folder, 'm.h5'), { ...one, ...caseValues(one), metadata });
  const bytes = await readFile(path.join(folder, 'm.h5'));
  const host = await serveHttp(context, (_, response) => response.end(bytes));
  const address = `http://${host}/m.h5`;
  const options = { baseDirectory: folder, cacheDirectory: folder };
  const [local, fetched] = [await openModelSource('file:m.h5', options), await openModelSource(address, options)];
  for (const { labels, preprocessing: said, defaultCut: cut } of [local, fetched]) {
    assert.deepEqual({ labels, preprocessing: said, cut }, metadata);
  }
  assert.deepEqual([local.origin, fetched.origin], ['the Keras model m.h5', `the Keras model m.h5, from ${address}`]);
  assert.deepEqual([local.warnings, fetched.warnings?.length, fetched.digest], [undefined, 1, local.digest]);
  assert.equal(local.modelName, 'thaw');
});

test('a tfjs layers-model exported by Thaw restores its classes and backbone output layer', async (context) => {
  const folder = await temporaryFolder(context);
  const layers = [kerasInput(), kerasLayer('ReLU', 'first', ['input']), kerasLayer('RandomFlip', 'flip', ['first'])];
  const modelTopology = functional([...layers, kerasLayer('ReLU', 'second', ['flip'])]);
  const userDefinedMetadata = { labels: ['cat', 'dog'], cut: 'first' };
  const model = JSON.stringify({ generatedBy: 'thaw', modelTopology, weightsManifest: [], userDefinedMetadata });
  const server = await smallHub({ 'model.json': Buffer.from(model) });
  context.after(server.close);
  const address = `${server.endpoint}/owner/net/resolve/${server.commit}/model.json`;
  const { labels, defaultCut, warnings, origin } = await openModelSource(address, {
    baseDirectory: folder,
    cacheDirectory: folder,
  });
  assert.deepEqual({ labels, cut: defaultCut }, userDefinedMetadata);
  assert.equal(origin, `the tfjs layers-model ${address}`);
  assert.match(warnings?.join('\n') ?? '', /^.*training-only .*flip.*\n.*not pinned/);
});

test("a model saved in Thaw's native format loads from its graph.json and model.safetensors", async (context) => {
  const baseDirectory = await temporaryFolder(context);
  const graph = layerChain([4, 4, 3], ['conv', 'Conv2D', { filters: 2, kernel_size: 1 }], ['last', 'ReLU']);
  const weights = randomWeights(graph);
  const open = (source = 'file:.') => openFolder(source, { baseDirectory });
  await writeFiles(baseDirectory, { 'model.safetensors': writeSafetensors(weights) });
  assert.equal(await open(), null);
  await writeFiles(baseDirectory, { 'graph.json': JSON.stringify(graph), 'config.json': '{}' });
  const result = await open();
  assert.deepEqual(
    [result?.weights, result?.defaultCut, result?.origin],
    [weights, 'last', 'the trained model file:.'],
  );
  assert.deepEqual([result?.graph.input, result?.digest], [graph.input, digestOfModel(graph, weights)]);
  assert.equal(await open('sftp:.'), null);
  await writeFiles(baseDirectory, { 'model.json': '{}' });
  assert.equal(await open(), null);
});

test('loading a text model that Thaw saved fails if its config.json is missing', async (context) => {
  const baseDirectory = await temporaryFolder(context);
  const { graph } = chain('x', [['Embedding', { input_dim: 10, output_dim: 4 }]], [6]);
  await writeFiles(baseDirectory, { 'model/graph.json': JSON.stringify(graph), 'model/model.safetensors': '' });
  await assert.rejects(openModelSource('file:.', { baseDirectory }), {
    code: 'NotSupported',
    message: /text model .*config\.json/,
  });
});

test('the files needed to reload a trained model exclude its report and its ONNX export', async (context) => {
  const folder = await temporaryFolder(context);
  const wanted = ['chat_template.jinja', 'config.json', 'model.safetensors', 'vocab.txt'].map(
    (name) => `net/model/${name}`,
  );
  const others = ['net/model/model.onnx', 'net/report.json', 'tfjs/config.json', 'tfjs/model.json', 'bare/graph.json'];
  await writeFiles(folder, Object.fromEntries([...wanted, ...others].map((name) => [name, ''])));
  const found = await Promise.all(['net', 'tfjs', 'bare'].map((name) => folderFiles(path.join(folder, name))));
  assert.deepEqual(found, [wanted.map((name) => path.join(folder, name)), null, null]);
});
