import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { ofTimm } from '../../../test/support/fixtures/synthetic-family.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { syntheticTensors } from '../../../test/support/synthetic-timm.ts';
import { digestOfModel } from '../sources/model-digest.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { readTorchConfig } from './read-config.ts';

const sizes = { hidden_size: 8, intermediate_size: 12, num_hidden_layers: 1, num_attention_heads: 2, patch_size: 4 };
const siglip = { model_type: 'siglip', vision_config: sizes };
const withoutClassifier = (config: object): Weights =>
  syntheticTensors(readTorchConfig(config, 'it').build({ height: 16, width: 16 }));

async function folderOf(context: TestContext, config: object, tensors: Weights, processor?: object): Promise<string> {
  const folder = await folderWith(context, {
    'config.json': JSON.stringify(config),
    'model.safetensors': writeSafetensors(tensors),
    ...(processor && { 'preprocessor_config.json': JSON.stringify(processor) }),
  });
  return folder;
}

test('a backbone-only checkpoint loads although its tensor names lack the model prefix', async (context) => {
  const bare = [...withoutClassifier(siglip)].map(
    ([name, tensor]) => [name.replace('vision_model.', ''), tensor] as const,
  );
  const odd = { shape: [1], data: Float32Array.of(Number.NaN) };
  const tensors = new Map([...bare, ['embeddings.position_ids', odd], ['logit_scale', odd]]);
  const baseDirectory = await folderOf(context, siglip, tensors, { size: 16, resample: 2 });
  const { graph, weights, digest, torchModules, warnings } = await openModelSource('file:.', {
    baseDirectory,
    inputShape: [4, 8, 12, 3],
  });
  assert.deepEqual([inputShapeOf(graph), graph.output], [[8, 12, 3], 'backbone/features']);
  assert.deepEqual([digest, torchModules?.get('predictions')], [digestOfModel(graph, weights), { name: 'classifier' }]);
  assert.equal(warnings, undefined);
});

test('a transformers image model is rejected if its preprocessor_config.json is missing', async (context) => {
  await assert.rejects(openModelSource('file:.', { baseDirectory: await folderOf(context, siglip, new Map()) }), {
    code: 'NotSupported',
    message: /preprocessor_config\.json: .*not found/,
  });
});

test('a timm model with no classes outputs its features', async (context) => {
  const config = { ...ofTimm('mobilenetv3_small_050'), num_classes: 0 };
  const baseDirectory = await folderOf(context, config, withoutClassifier(config));
  const { graph, defaultCut } = await openModelSource('file:.', { baseDirectory });
  assert.equal(graph.output, `backbone/${defaultCut}`);
});
