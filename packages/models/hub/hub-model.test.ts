import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyDecoder } from '../../../test/support/fixtures/tiny-gemma.ts';
import { syntheticTensors } from '../../../test/support/synthetic-timm.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { readTorchConfig } from '../torch/read-config.ts';
import { requireKnownModel } from './hub-model.ts';

const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));
const gpt2 = { model_type: 'gpt2', n_layer: 1, n_head: 2, n_embd: 8, n_positions: 16, vocab_size: 10 };
const swin = { model_type: 'swin', embed_dim: 4, depths: [1], num_heads: [1], window_size: 2 };

/** The files of a Swin as transformers writes them. Without a classifier, names have no prefix. */
function swinFiles(classes?: number): Record<string, Buffer> {
  const made = [...syntheticTensors(readTorchConfig(swin, 'a test').build({ height: 8, width: 8, classes }))];
  const tensors = new Map(made.map(([name, tensor]) => [classes ? name : name.replace(/^swin\./, ''), tensor]));
  return {
    'config.json': json(swin),
    'preprocessor_config.json': json({ size: 8, resample: classes ? 3 : 2 }),
    'model.safetensors': Buffer.from(writeSafetensors(tensors)),
  };
}

async function hubWith(context: TestContext, files: Record<string, Buffer>) {
  const hub = await smallHub(files);
  context.after(hub.close);
  const folder = await temporaryFolder(context);
  return { ...hub, options: { baseDirectory: folder, cacheDirectory: folder, hub: { endpoint: hub.endpoint } } };
}

test('a model loaded from the Hub records its commit, license and file checksums', async (context) => {
  const files = swinFiles(2);
  const { options, commit } = await hubWith(context, { ...files, 'README.md': Buffer.from('A network.') });
  const { origin, pretrained, graph, warnings } = await openModelSource('hf:owner/net', options);
  assert.match(origin, new RegExp(`^owner/net .*\\(swin, license mit\\), commit ${commit}$`));
  const taken = Object.entries(files).map(([name, content]) => ({
    name,
    sha256: createHash('sha256').update(content).digest('hex'),
  }));
  assert.deepEqual(pretrained, { source: 'hf:owner/net', commit, licence: 'mit', files: taken });
  assert.deepEqual([inputShapeOf(graph), graph.layers.at(-1)?.outputShape, warnings], [[8, 8, 3], [2], undefined]);
});

test('a Hub model without a classifier is built at the image size that the job requests', async (context) => {
  const { options } = await hubWith(context, swinFiles());
  const { graph, warnings } = await openModelSource('hf:owner/net', { ...options, inputShape: [16, 8, 3] });
  assert.deepEqual(inputShapeOf(graph), [16, 8, 3]);
  assert.ok(graph.layers.every(({ path }) => path !== 'backbone/predictions'));
  assert.equal(warnings, undefined);
});

test('a Hub language model opens together with its tokenizer, also from the cache when offline', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyDecoder(folder, gpt2);
  const files = (await readdir(folder)).map(async (name) => [name, await readFile(`${folder}/${name}`)]);
  const { options, commit } = await hubWith(context, Object.fromEntries(await Promise.all(files)));
  const { origin, tokenizer } = await openModelSource('hf:owner/net', options);
  assert.match(origin, new RegExp(`^owner/net .*\\(license mit\\), commit ${commit}$`));
  assert.ok(tokenizer);
  const { warnings } = await openModelSource('hf:owner/net', { ...options, hub: { ...options.hub, isOffline: true } });
  assert.match(warnings?.[0] ?? '', /cached .*hf:owner\/net/);
});

test('checking whether a Hub model is supported downloads only its config.json', async (context) => {
  const asked = async (files: Record<string, Buffer>, source = 'hf:owner/net'): Promise<string[]> => {
    const hub = await hubWith(context, files);
    await requireKnownModel(source, hub.options);
    return hub.asked.flatMap((request) => /\/resolve\/\w+\/(\S+)/.exec(request)?.[1] ?? []);
  };
  assert.deepEqual(await asked(swinFiles()), ['config.json']);
  assert.deepEqual(await asked({ 'config.json': json(gpt2) }), ['config.json']);
  assert.deepEqual(await asked({ 'net.onnx': json({}) }, 'hf:owner/net/net.onnx'), []);
  await assert.rejects(asked({ 'config.json': json({ model_type: 't5' }) }), {
    code: 'NotSupported',
    message: /found t5/,
  });
  await assert.rejects(asked({ 'net.onnx': json({}) }), {
    code: 'NotSupported',
    message: /found no config\.json at commit a{40}/,
  });
});
