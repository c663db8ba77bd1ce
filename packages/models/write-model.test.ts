import assert from 'node:assert/strict';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { replaceHead } from '@thaw/graph/head.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { preTokenizers } from '../../test/support/fixtures/synthetic-decoders.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { tinyGraph } from '../../test/support/fixtures/tiny-graph.ts';
import { byteTokenizer, writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { openModelSource } from './sources/open-model-source.ts';
import { writeModel } from './write-model.ts';

test('exporting a language model fills in a missing eos_token in tokenizer_config.json', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const [tokenizer = '', config = ''] = ['tokenizer.json', 'tokenizer_config.json'].map((name) =>
    path.join(folder, 'gpt', name),
  );
  const network = {
    graph: tinyGraph(),
    weights: new Map(),
    weightsDigest: '',
    classes: [],
    preprocessing: {},
    temperature: 1,
    tokenizer: { tokenizer, config },
  } as const;
  const written = async (task: 'chat' | 'languageModeling'): Promise<unknown> => {
    const { modelFolder, tokenizerConfig } = resultFiles(path.join(folder, task));
    await mkdir(modelFolder, { recursive: true });
    await writeModel(path.join(folder, task), { ...network, task }, { formats: [], endedAt: 0 });
    return JSON.parse(await readFile(tokenizerConfig, 'utf8'));
  };
  assert.deepEqual(await written('languageModeling'), { model_max_length: 48, eos_token: '<|endoftext|>' });
  assert.deepEqual(await written('chat'), { model_max_length: 48 });
});

test('an exported chat model lists its stop tokens in generation_config.json', async (context) => {
  const folder = await temporaryFolder(context);
  const settings = { tokenizer_class: 'GPT2Tokenizer', eos_token: '<|endoftext|>' };
  await writeFiles(folder, {
    'model/.keep': '',
    'tokenizer.json': JSON.stringify({ ...byteTokenizer(), pre_tokenizer: preTokenizers.smollm }),
    'config.json': JSON.stringify(settings),
  });
  const network = {
    task: 'chat',
    graph: tinyGraph(),
    weights: new Map(),
    weightsDigest: '',
    classes: [],
    temperature: 1,
    preprocessing: { tokens: 8, chat: { end: 256, otherEnds: [10] } },
    tokenizer: { tokenizer: path.join(folder, 'tokenizer.json'), config: path.join(folder, 'config.json') },
  } as const;
  await writeModel(folder, network, { formats: [], endedAt: 0 });
  const { generationConfig, tokenizerConfig } = resultFiles(folder);
  assert.deepEqual(JSON.parse(await readFile(generationConfig, 'utf8')), { eos_token_id: [256, 10] });
  assert.deepEqual(JSON.parse(await readFile(tokenizerConfig, 'utf8')), {
    ...settings,
    tokenizer_class: 'PreTrainedTokenizerFast',
    model_input_names: ['input_ids', 'attention_mask'],
  });
  const ofAnotherClass = '{"tokenizer_class": "LlamaTokenizer"}';
  await writeFiles(folder, { 'config.json': ofAnotherClass });
  await writeModel(folder, network, { formats: [], endedAt: 0 });
  assert.equal(await readFile(tokenizerConfig, 'utf8'), ofAnotherClass);
  const whole = JSON.stringify(byteTokenizer());
  await writeFiles(folder, { 'tokenizer.json': whole, 'config.json': JSON.stringify(settings) });
  await writeModel(folder, { ...network, task: 'languageModeling' }, { formats: [], endedAt: 0 });
  const written = await Promise.all(
    [resultFiles(folder).tokenizer, tokenizerConfig].map((file) => readFile(file, 'utf8')),
  );
  assert.deepEqual(written, [whole, JSON.stringify(settings)], 'one that lacks nothing is copied');
});

test('exporting a model in five formats at once writes the files of every format', async (context) => {
  const out = await temporaryFolder(context);
  await mkdir(resultFiles(out).modelFolder);
  const head = [{ kind: 'dense', units: 2, activation: 'softmax', useBias: true }] as const;
  const graph = replaceHead(layerChain([2, 2, 3], ['flat', 'Flatten']), { cut: 'flat', head, inputShape: [2, 2, 3] });
  const preprocessing = { ...pixelPresets.tf, height: 2, width: 2, resize: 'squash' };
  const network = {
    graph,
    weights: initialWeights(graph.layers, 1),
    weightsDigest: '',
    classes: ['cat', 'dog'],
    preprocessing,
    temperature: 1,
  };
  await writeModel(
    out,
    { ...network, task: 'imageClassification' },
    { formats: ['tfjs', 'safetensors', 'h5', 'keras', 'savedModel'], endedAt: 0 },
  );
  assert.deepEqual((await readdir(path.join(out, 'model'), { recursive: true })).sort(), [
    ...['graph.json', 'model.h5', 'model.json', 'model.keras', 'model.safetensors'],
    ...['saved_model', 'saved_model/saved_model.pb', 'weights.bin'],
  ]);
  for (const name of ['model.json', 'model.h5', 'model.keras']) {
    const read = await openModelSource(`file:model/${name}`, { baseDirectory: out });
    assert.deepEqual(
      [read.labels, read.preprocessing, read.defaultCut],
      [network.classes, preprocessing, 'flat'],
      name,
    );
  }
});
