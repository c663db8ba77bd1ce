import assert from 'node:assert/strict';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { randomWeights, smallPreprocessing } from '@thaw/training/testing/small-model.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import type { ImageFacts } from './family.ts';
import { imageGraph } from './image-graph.ts';
import { transformerFacts } from './read-config.ts';
import { writeConfig, writeForTransformers } from './transformers-files.ts';

test('an exported config.json writes 1.0 instead of 1 for fields that transformers declares as float', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'config.json');
  const numbers = { layerscale_value: 1, attn_pdrop: 0, hidden_size: 3, layer_norm_eps: 1e-12 };
  const config = { ...numbers, label2id: { rate: 0 }, initializer_range: 1 };
  await writeConfig(file, config);
  const text = await readFile(file, 'utf8');
  assert.match(
    text,
    /"layerscale_value": 1\.0,\n {2}"attn_pdrop": 0\.0,\n {2}"hidden_size": 3,\n {2}"layer_norm_eps": 1e-12,/,
  );
  assert.match(text, /\n {4}"rate": 0\n/, 'a class is no field');
  assert.match(text, /\n {2}"initializer_range": 1\.0\n}\n$/);
  assert.deepEqual(JSON.parse(text), config);
});

test('a ViT is not exported for transformers if it needs BGR or padded input images', async (context) => {
  const out = await temporaryFolder(context);
  const files = resultFiles(out);
  await mkdir(files.modelFolder);
  const vit = {
    model_type: 'vit',
    patch_size: 5,
    hidden_size: 2,
    intermediate_size: 4,
    num_hidden_layers: 1,
    num_attention_heads: 1,
  };
  const classes = ['no', 'yes'];
  const graph = imageGraph({ ...(transformerFacts(vit, 'a test') as ImageFacts), labels: classes }, smallPreprocessing);
  const network = {
    task: 'imageClassification',
    graph,
    weights: randomWeights(graph),
    weightsDigest: '',
    classes,
    temperature: 1,
  } as const;
  const write = (changes: object, transformersConfig: object = vit) =>
    writeForTransformers(out, { ...network, transformersConfig, preprocessing: { ...smallPreprocessing, ...changes } });
  const others = [
    await write({ channelOrder: 'bgr' }),
    await write({ resize: 'pad' }),
    await write({}, { ...vit, num_hidden_layers: 2 }),
  ];
  assert.deepEqual([others, await readdir(files.modelFolder)], [[false, false, false], []]);
  assert.equal(await write({}), true);
  assert.deepEqual(JSON.parse(await readFile(files.transformersConfig, 'utf8')).id2label, { 0: 'no', 1: 'yes' });
  assert.deepEqual(JSON.parse(await readFile(files.preprocessorConfig, 'utf8')).size, { height: 10, width: 10 });
  const tensors = readFloatTensors(await readFile(files.safetensors), 'it');
  assert.deepEqual(tensors.get('vit.embeddings.patch_embeddings.projection.weight')?.shape, [2, 3, 5, 5]);
});
