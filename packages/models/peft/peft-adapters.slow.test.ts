import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { readFloatTensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { adapterKernels, withAdapters, withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { writeTinyEncoder } from '../../../test/support/fixtures/tiny-pairs.ts';
import { textChanges, textClassChanges, writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';
import { readPeftAdapters } from './peft-adapters.ts';
import { writeForPeft } from './peft-files.ts';

const source = 'file:out/model/adapter';

function prepared(folder: string, spec: Fields): Promise<PreparedJob> {
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  return prepareJob({ jobText: aTinyJob({ spec }), ...options });
}

/** Prepares a job on the tiny DistilBERT whose stage also trains some layers fully. */
function ofTexts(folder: string, adapters: Fields): Promise<PreparedJob> {
  const trainable = ['adapters', 'head/**', 'backbone/block_1_mlp1', 'backbone/block_1_norm2'];
  const train = { schedule: { stages: [{ name: 'some', trainable, steps: 2 }] } };
  return prepared(folder, { ...textClassChanges, train, model: { ...(textClassChanges.model as Fields), adapters } });
}

/** The model's weights, with changed values in the layers that the stage trains. */
function trainedOf({ weights, stages }: Pick<PreparedJob, 'weights' | 'stages'>): Weights {
  const drawn = (name: string, { shape, data }: Tensor): Tensor => {
    const stream = keyedStream(5, 'initialise', name);
    return { shape, data: data.map(() => stream.uniform() - 0.5) };
  };
  const names = stages.flatMap(({ trainable }) => trainable.map(({ name }) => name));
  return new Map([...weights, ...names.map((name) => [name, drawn(name, weights.get(name) as Tensor)] as const)]);
}

const written = (folder: string, network: PreparedJob, trained: Weights): Promise<boolean> =>
  writeForPeft(path.join(folder, 'out'), network, withoutAdapters(network.graph), trained);

const fileOf = (folder: string, name: string): string => path.join(folder, 'out', 'model', 'adapter', name);

/** A folder of adapters as a run writes them, and their values. */
async function aResult(context: TestContext) {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const network = await ofTexts(folder, { rank: 2, alpha: 6 });
  const trained = trainedOf(network);
  assert.ok(await written(folder, network, trained));
  const [configFile, weightsFile] = [
    fileOf(folder, 'adapter_config.json'),
    fileOf(folder, 'adapter_model.safetensors'),
  ];
  const config = JSON.parse(await readFile(configFile, 'utf8')) as Fields;
  const tensors = readFloatTensors(await readFile(weightsFile), 'adapters');
  return {
    folder,
    network,
    trained,
    read: async (changes: Fields, others: Readonly<Record<string, Tensor>> = {}) => {
      await writeFile(configFile, JSON.stringify({ ...config, ...changes }));
      await writeFile(weightsFile, writeSafetensors(new Map([...tensors, ...Object.entries(others)])));
      const graph = withoutAdapters(network.graph);
      return readPeftAdapters(source, { graph, source: network, baseDirectory: folder });
    },
  };
}

test('fully fine-tuned layers saved with PEFT adapters survive import and re-export', async (context) => {
  const { folder, network, trained } = await aResult(context);
  const next = await ofTexts(folder, { source });
  assert.deepEqual(next.graph.adapters, network.graph.adapters);
  assert.deepEqual(new Map([...next.weights].sort()), new Map([...trained].sort()));
  const before = await readFile(fileOf(folder, 'adapter_model.safetensors'));
  assert.ok(await written(folder, next, next.weights));
  assert.deepEqual(await readFile(fileOf(folder, 'adapter_model.safetensors')), before);
});

test("RoBERTa's two-layer classifier is exported as a single entry in modules_to_save", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  await writeTinyEncoder(folder, 'roberta');
  const train = { schedule: { stages: [{ name: 'some', trainable: ['adapters', 'head/**'], steps: 2 }] } };
  const model = { ...(textClassChanges.model as Fields), source: 'file:roberta', adapters: { rank: 2 } };
  const network = await prepared(folder, { ...textClassChanges, train, model });
  assert.ok(await written(folder, network, trainedOf(network)));
  const config = JSON.parse(await readFile(fileOf(folder, 'adapter_config.json'), 'utf8')) as Fields;
  assert.deepEqual(config.modules_to_save, ['classifier']);
  const tensors = readFloatTensors(await readFile(fileOf(folder, 'adapter_model.safetensors')), 'adapters');
  for (const layer of ['dense', 'out_proj']) assert.ok(tensors.has(`base_model.model.classifier.${layer}.weight`));
});

for (const { what, layers, isSame } of [
  { what: 'query and value', layers: ['block_*_query', 'block_*_value'], isSame: true },
  {
    what: 'query, value and another layer',
    layers: ['block_*_query', 'block_*_value', 'block_*_mlp1'],
    isSame: false,
  },
]) {
  test(`GPT-2 LoRA adapters on ${what} are unchanged by PEFT export and import`, async (context) => {
    const folder = await temporaryFolder(context);
    await writeTinyTexts(folder);
    const train = { schedule: { stages: [{ name: 'some', trainable: ['adapters'], steps: 2 }] } };
    const model = { ...(textChanges.model as Fields), adapters: { rank: 2, alpha: 6, layers } };
    const network = await prepared(folder, { ...textChanges, train, model });
    assert.ok(await written(folder, network, trainedOf(network)));
    const config = JSON.parse(await readFile(fileOf(folder, 'adapter_config.json'), 'utf8')) as Fields;
    // PEFT multiplies by alpha / rank, and the ranks of a module's parts add up.
    assert.deepEqual([config.r, config.lora_alpha, config.fan_in_fan_out], [4, 12, true]);
    assert.equal(Object.keys(config.rank_pattern as Fields).length === 0, isSame);
    const graph = withoutAdapters(network.graph);
    const read = await readPeftAdapters(source, { graph, source: network, baseDirectory: folder });
    assert.deepEqual(read.adapters, network.graph.adapters);
  });
}

test('PEFT import rejects and names a tensor that matches no layer or has the wrong shape', async (context) => {
  const { read } = await aResult(context);
  const of = (...shape: number[]): Tensor => {
    return { shape, data: new Float32Array(shape.reduce((product, size) => product * size, 1)) };
  };
  const block = 'distilbert.transformer.layer.1';
  const cases: readonly [name: string, tensor: Tensor, expected: RegExp][] = [
    ['distilbert.embeddings.word_embeddings.weight', of(257, 8), /word_embeddings\.weight .*merge_and_unload/],
    [`${block}.attention.q_lin.lora_A.weight`, of(2, 9), /q_lin\.lora_A\.weight: found the shape \[2,9\]; expected \[2,8\]/],
    [`${block}.attention.q_lin.lora_A.weight`, of(3, 8), /q_lin\.lora_A\.weight: found the shape \[3,8\]; expected \[2,8\]/],
    [`${block}.attention.q_lin.lora_B.weight`, of(9, 2), /q_lin\.lora_B\.weight: found the shape \[9,2\]; expected \[8,2\]/],
    [`${block}.sa_layer_norm.lora_A.weight`, of(2, 8), /adapter at .*sa_layer_norm .*merge_and_unload/],
    [`${block}.attention.k_lin.lora_A.weight`, of(2, 8), /k_lin\.lora_B\.weight: found nothing; expected \[8,2\]/],
    [`${block}.ffn.lin1.weight`, of(8, 32), /lin1\.weight: found the shape \[8,32\]; expected \[32,8\]/],
  ]; // biome-ignore format: a table
  for (const [name, tensor, message] of cases) {
    await assert.rejects(read({}, { [`base_model.model.${name}`]: tensor }), { code: 'ModelInvalid', message });
  }
  const { weights } = await read({}, { 'base_model.model.classifier.weight': of(5, 8) });
  assert.ok(!weights.has('head/output/kernel') && weights.has('head/dense/kernel'));
  // Heads for other tasks are ignored.
  const { digest } = await read({}, { 'score.weight': of(5, 8), 'qa_outputs.bias': of(2) });
  const others = [await read({}), await read({ lora_alpha: 8 }), await read({ use_rslora: true })];
  assert.equal(new Set([digest, ...others.map((one) => one.digest)]).size, 4, 'tensors and factors are in the digest');
});

test('exported PEFT adapters record their base model, revision and task type', async (context) => {
  const { folder, network, trained } = await aResult(context);
  const job = { ...network.job, model: { ...network.job.model, source: 'hf:owner/net@main' } };
  assert.ok(
    await writeForPeft(
      path.join(folder, 'out'),
      { ...network, job, pretrained: { commit: 'abc' } },
      withoutAdapters(network.graph),
      trained,
    ),
  );
  const config = JSON.parse(await readFile(fileOf(folder, 'adapter_config.json'), 'utf8')) as Fields;
  assert.deepEqual(
    [config.base_model_name_or_path, config.revision, config.task_type],
    ['owner/net', 'abc', 'SEQ_CLS'],
  );
  const { transformersConfig: _, ...ofKeras } = network;
  assert.equal(await written(folder, ofKeras, trained), false);
  await assert.rejects(readPeftAdapters(source, { graph: network.graph, source: {}, baseDirectory: folder }), {
    code: 'NotSupported',
    message: /transformers or timm/,
  });
});

test('no PEFT files are exported for multi-label text classification or text regression', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const rows = Array.from({ length: 60 }, (_, i) => `text ${i},${i % 2}`);
  await writeFiles(folder, { 'list.csv': ['text,label', ...rows].join('\n') });
  for (const [task, isWritten] of [
    ['textClassification', true],
    ['textTagging', false],
    ['textRegression', false],
  ] as const) {
    const network = await prepared(folder, {
      ...textClassChanges,
      task,
      model: { ...(textClassChanges.model as Fields), adapters: { rank: 2 } },
      data: { source: 'file:list.csv' },
      train: { schedule: { stages: [{ name: 'some', trainable: ['adapters', 'head/**'], steps: 2 }] } },
      output: { metric: undefined },
    });
    assert.equal(await written(folder, network, trainedOf(network)), isWritten, task);
  }
});

test('PEFT import treats the keys of rank_pattern and alpha_pattern as regular expressions', async (context) => {
  const { read } = await aResult(context);
  const scales = async (alpha_pattern: Fields): Promise<(number | undefined)[]> =>
    (await read({ alpha_pattern })).adapters.map(({ scale }) => scale);
  // Queries and values of two blocks, in turn.
  assert.deepEqual(await scales({ 'layer\\.[1-9]\\..*': 8 }), [3, 3, 4, 4]);
  assert.deepEqual(await scales({ '^distilbert.*0.attention.q_lin': 8, 'q_lin|v_lin': 2 }), [4, 1, 1, 1]);
  assert.deepEqual(await scales({ lin: 8, '^q_lin': 8 }), [3, 3, 3, 3]);
  assert.equal((await read({ r: 5, rank_pattern: { '[qv]_lin': 2 } })).adapters[0]?.scale, 3);
  await assert.rejects(scales({ '(?P<a>q)_lin': 8 }), { code: 'NotSupported', message: /alpha_pattern: found "\(\?P/ });
});

test('PEFT import rejects adapters whose initialization changed the base model, such as PiSSA', async (context) => {
  const { read } = await aResult(context);
  for (const init of ['pissa', 'pissa_niter_16', 'olora', 'OLoRA', 'loftq', 'corda', 'astra', 'lora_ga']) {
    const message = new RegExp(`init_lora_weights: found "${init}", .*merge_and_unload`);
    await assert.rejects(read({ init_lora_weights: init }), { code: 'NotSupported', message });
  }
  for (const init of [true, false, 'gaussian', 'eva', 'orthogonal']) await read({ init_lora_weights: init });
});

test('PEFT export and import preserve per-module LoRA scales when one module name ends with another', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder);
  const network = await prepared(folder, { model: { head: [{ globalAveragePooling: {} }] } });
  const plain = network.graph;
  const layers = plain.layers.filter(({ path: place, kind }) => place.startsWith('backbone/') && kind === 'Conv2D');
  const adapters = layers.slice(0, 3).map(({ path: layer }, i) => ({ layer, rank: 2, scale: [1, 2, 1][i] as number }));
  assert.equal(adapters.length, 3);
  const names = ['conv0', 'conv1', 'layer1.conv1', 'fc'];
  const places = [...adapters.map(({ layer }) => layer.replace('backbone/', '')), 'predictions'];
  const torchModules = new Map(places.map((place, i) => [place, { name: names[i] as string }]));
  const graph = withAdapters(plain, adapters);
  const specs = new Map(graph.layers.flatMap(({ weights }) => weights.map(({ name, shape }) => [name, shape])));
  const kernels = adapters.flatMap(adapterKernels).map((name): [string, Tensor] => {
    const shape = specs.get(name) as readonly number[];
    return [name, { shape, data: new Float32Array(shape.reduce((product, size) => product * size, 1)).fill(0.5) }];
  });
  const head = { ...network, graph, torchModules };
  assert.ok(await written(folder, head, new Map([...network.weights, ...kernels])));
  const read = await readPeftAdapters(source, { graph: plain, source: { torchModules }, baseDirectory: folder });
  assert.deepEqual(read.adapters, adapters);
});
