import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { listeningPort } from '../../../test/support/loopback-proxy.ts';
import { readStoredWeights } from './builtin-weights.ts';

const fileOf = (...names: readonly string[]): Uint8Array =>
  writeSafetensors(new Map(names.map((name) => [name, { shape: [1], data: new Float32Array(1) }])));

test('tensors of PyTorch lose their counters, and the prefix of training in parallel', async (context) => {
  const baseDirectory = await temporaryFolder(context);
  await writeFiles(baseDirectory, {
    'a.safetensors': fileOf('module.bn.num_batches_tracked', 'module.bn.running_mean', 'submodule.fc.bias'),
  });
  const { layers, torch = [], what } = await readStoredWeights('file:a.safetensors', { baseDirectory });
  assert.deepEqual(
    [layers, [...torch].map(([name]) => name), what],
    [[], ['bn.running_mean', 'submodule.fc.bias'], 'a.safetensors'],
  );
});

test('weights of an example are called by its name', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'examples/vgg16-imagenet-v1/vgg16.safetensors': fileOf('conv/bias') });
  const { layers, what } = await readStoredWeights('example:vgg16-imagenet', {
    baseDirectory: folder,
    cacheDirectory: folder,
  });
  assert.deepEqual([layers.map(({ name }) => name), what], [['conv'], 'example:vgg16-imagenet']);
});

test('weights from the web are called by their address, and warned of unless a digest pins them', async (context) => {
  const file = fileOf('conv/bias');
  const address = `http://127.0.0.1:${await listeningPort(
    context,
    createServer((_, response) => response.end(file)),
  )}/a.safetensors`;
  const folder = await temporaryFolder(context);
  const read = (end: string) => readStoredWeights(address + end, { baseDirectory: folder, cacheDirectory: folder });
  const { layers, what, warnings = [] } = await read('?key=secret');
  assert.deepEqual([layers.map(({ name }) => name), what], [['conv'], address]);
  assert.match(warnings.join(), /a\.safetensors is taken as it is today \(its server gives no ETag\)/);
  assert.deepEqual((await read(`#sha256=${createHash('sha256').update(file).digest('hex')}`)).warnings, []);
});
