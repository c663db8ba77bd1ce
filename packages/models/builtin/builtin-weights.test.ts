import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { floats, hdf5Bytes, putLegacyLayer, putTexts } from '../../../test/support/fixtures/hdf5-bytes.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { listeningPort } from '../../../test/support/loopback-proxy.ts';
import { areTorchNames, readStoredWeights } from './builtin-weights.ts';

const fileOf = (...names: readonly string[]): Uint8Array =>
  writeSafetensors(new Map(names.map((name) => [name, { shape: [1], data: new Float32Array(1) }])));

test('loading PyTorch weights skips num_batches_tracked and strips DDP\'s "module." prefix', async (context) => {
  const baseDirectory = await folderWith(context, {
    'a.safetensors': fileOf('module.bn.num_batches_tracked', 'module.bn.running_mean', 'submodule.fc.bias'),
  });
  const { layers, torch = [], what } = await readStoredWeights('file:a.safetensors', { baseDirectory });
  assert.deepEqual(
    [layers, [...torch].map(([name]) => name), what],
    [[], ['bn.running_mean', 'submodule.fc.bias'], 'a.safetensors'],
  );
});

test('the example VGG16 weights are described as "example:vgg16-imagenet", not by their cache path', async (context) => {
  const folder = await folderWith(context, { 'examples/vgg16-imagenet-v1/vgg16.safetensors': fileOf('conv/bias') });
  const { layers, what } = await readStoredWeights('example:vgg16-imagenet', {
    baseDirectory: folder,
    cacheDirectory: folder,
  });
  assert.deepEqual([layers.map(({ name }) => name), what], [['conv'], 'example:vgg16-imagenet']);
});

test('weights downloaded from a URL without a checksum cause a warning', async (context) => {
  const file = fileOf('conv/bias');
  const address = `http://127.0.0.1:${await listeningPort(
    context,
    createServer((_, response) => response.end(file)),
  )}/a.safetensors`;
  const folder = await temporaryFolder(context);
  const read = (end: string) => readStoredWeights(address + end, { baseDirectory: folder, cacheDirectory: folder });
  const { layers, what, warnings = [] } = await read('?key=secret');
  assert.deepEqual([layers.map(({ name }) => name), what], [['conv'], address]);
  assert.match(warnings.join(), /a\.safetensors .*not pinned.*no ETag/);
  assert.deepEqual((await read(`#sha256=${createHash('sha256').update(file).digest('hex')}`)).warnings, []);
});

test('the tensors of a safetensors file are grouped by layer, omitting the classifier head', async (context) => {
  const baseDirectory = await folderWith(context, {
    'a.safetensors': fileOf(
      'backbone/a/conv/bias',
      'backbone/a/conv/kernel',
      'backbone/head/bias',
      'fc.bias',
      'head/output/bias',
    ),
  });
  const { layers } = await readStoredWeights('file:a.safetensors', { baseDirectory });
  assert.deepEqual(
    layers.map(({ name, arrays }) => `${name}: ${arrays.map((array) => array.name)}`),
    ['a/conv: bias,kernel', 'head: bias', ': fc.bias'],
  );
});

test('weights for a built-in model can be read from a Keras .h5 file', async (context) => {
  const baseDirectory = await temporaryFolder(context);
  const file = await hdf5Bytes((root) => {
    putTexts(root, 'layer_names', ['conv']);
    putLegacyLayer(root, 'conv', { 'conv/bias:0': floats([1]) });
  });
  await writeFiles(baseDirectory, { 'a.h5': file });
  const { layers, what } = await readStoredWeights('file:a.h5', { baseDirectory });
  assert.deepEqual([layers.map(({ name }) => name), what], [['conv'], 'a.h5']);
});

test('the weight loader distinguishes PyTorch tensor names from Keras tensor names', () => {
  assert.deepEqual(
    [areTorchNames(['a.b.weight', 'bn.running_var']), areTorchNames(['a/kernel']), areTorchNames([])],
    [true, false, false],
  );
});
