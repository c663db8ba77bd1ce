import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { readFloatTensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { withAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { readPeftAdapters } from './peft-adapters.ts';
import { writeForPeft } from './peft-files.ts';

const backbone = layerChain(
  [4],
  ['a', 'Dense', { units: 3 }],
  ['norm', 'BatchNormalization'],
  ['b', 'Dense', { units: 5 }],
);
const withClasses = (units: number): Graph =>
  replaceHead(backbone, {
    cut: 'b',
    head: [{ kind: 'dense', units, activation: 'softmax', useBias: true }],
    inputShape: [4],
  });

const plain = withClasses(2);
const graph = withAdapters(plain, [{ layer: 'backbone/a', rank: 2, scale: 1.5 }]);
const modules = { a: 'first', norm: 'bn', b: 'second', predictions: 'fc' };
const torchModules = new Map(Object.entries(modules).map(([layer, name]) => [layer, { name }]));
const job = { task: 'imageClassification', model: { source: 'file:net' } } as ResolvedJob;
const bare = { job, graph, weights: randomWeights(graph), manifest: { classes: ['no', 'yes'] } };
const network = { ...bare, torchModules };

/** Copies the model's weights and changes the values of one layer. */
const trainedAt = (layer: string): Weights =>
  new Map([...randomWeights(graph), ...[...randomWeights(graph, 1)].filter(([name]) => name.startsWith(`${layer}/`))]);

test('an exported PEFT config lists the adapted modules and the fully trained ones, such as the head', async (context) => {
  const out = await temporaryFolder(context);
  const configAfter = async (layer: string) => {
    assert.equal(await writeForPeft(out, network, plain, trainedAt(layer)), true);
    return JSON.parse(await readFile(resultFiles(out).adapterConfig, 'utf8'));
  };
  assert.deepEqual(await configAfter('head'), {
    base_model_name_or_path: 'net',
    revision: null,
    peft_type: 'LORA',
    task_type: null,
    inference_mode: true,
    r: 2,
    lora_alpha: 3,
    lora_dropout: 0,
    bias: 'none',
    fan_in_fan_out: false,
    target_modules: ['first'],
    rank_pattern: {},
    alpha_pattern: {},
    modules_to_save: ['fc'],
  });
  assert.deepEqual((await configAfter('backbone/b')).modules_to_save, ['second', 'fc']);
});

test('no PEFT files are written for a model that PEFT cannot represent', async (context) => {
  const out = await temporaryFolder(context);
  for (const [what, given, layer] of [
    ['no adapters', { ...network, graph: plain }, 'head'],
    ['an adapter without a module', { ...bare, torchModules: new Map([['predictions', { name: 'fc' }]]) }, 'head'],
    ['no class of transformers', { ...bare, transformersConfig: { model_type: 't5' } }, 'head'],
    ['a layer with statistics', network, 'backbone/norm'],
    ['a layer under its own adapter', network, 'backbone/a'],
  ] as const) {
    assert.equal(await writeForPeft(out, given, plain, trainedAt(layer)), false, what);
  }
  assert.deepEqual(await readdir(out), []);
});

test('loading PEFT adapters skips a saved timm head with a different number of classes', async (context) => {
  const out = await temporaryFolder(context);
  await writeForPeft(out, network, plain, network.weights);
  const { adapterWeights } = resultFiles(out);
  const options = { graph: withClasses(3), source: { torchModules }, baseDirectory: path.dirname(adapterWeights) };
  const { weights } = await readPeftAdapters('file:.', options);
  assert.deepEqual([...weights.keys()], ['backbone/a_adapter_down/kernel', 'backbone/a_adapter_up/kernel']);
  await writeFile(adapterWeights, writeSafetensors(new Map()));
  await assert.rejects(readPeftAdapters('file:.', options), { code: 'ModelInvalid', message: /found no lora_A/ });
});

test("an exported PEFT config has the task_type of the job's task, such as CAUSAL_LM for chat", async (context) => {
  const out = await temporaryFolder(context);
  for (const [task, type] of [
    ['chat', 'CAUSAL_LM'],
    ['languageModeling', 'CAUSAL_LM'],
    ['tokenClassification', 'TOKEN_CLS'],
    ['questionAnswering', 'QUESTION_ANS'],
  ] as const) {
    await writeForPeft(out, { ...network, job: { ...job, task } }, plain, network.weights);
    assert.equal(JSON.parse(await readFile(resultFiles(out).adapterConfig, 'utf8')).task_type, type);
  }
});

test("PEFT export saves the classifier's weight and bias under their PyTorch names and shapes", async (context) => {
  const out = await temporaryFolder(context);
  await writeForPeft(out, network, plain, network.weights);
  const tensors = readFloatTensors(await readFile(resultFiles(out).adapterWeights), 'it');
  const listed = [...tensors].map(([name, { shape }]) => `${name.replace('base_model.model.', '')} ${shape}`).sort();
  assert.deepEqual(listed, ['fc.bias 2', 'fc.weight 2,5', 'first.lora_A.weight 2,4', 'first.lora_B.weight 3,2']);
});
