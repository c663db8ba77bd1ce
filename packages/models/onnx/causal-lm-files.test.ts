import assert from 'node:assert/strict';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { replaceHead } from '@thaw/graph/head.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { tinyDecoder, writeTinyDecoder } from '../../../test/support/fixtures/tiny-gemma.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { writeFormats } from '../write-model.ts';
import { writeCausalLm } from './causal-lm-files.ts';
import { onnxFilesOf } from './onnx-files.ts';

/** A random model with a job's head, and the contents of its output folder. */
async function resultOf(context: TestContext, config: object) {
  const out = await temporaryFolder(context);
  const { modelFolder, transformersConfig: file } = resultFiles(out);
  await mkdir(modelFolder);
  await writeTinyDecoder(path.join(out, 'source'), config);
  const { defaultCut: cut, ...source } = await openModelSource('file:source', { baseDirectory: out });
  const head = [{ kind: 'vocabulary' }, { kind: 'activation', activation: 'softmax' }] as const;
  const graph = replaceHead(source.graph, { cut, head, inputShape: [8] });
  const about = { task: 'chat', weightsDigest: '', classes: [], preprocessing: {}, temperature: 1 } as const;
  return {
    out,
    network: { ...source, ...about, graph },
    names: async () =>
      (await readdir(modelFolder, { recursive: true })).filter((name) => name.includes('.onnx')).sort(),
    config: () => readFile(file, 'utf8'),
  };
}

test('the ONNX export of a language model adds the transformers.js settings to config.json', async (context) => {
  const limits = { attn_logit_softcapping: 50, final_logit_softcapping: 30 };
  const { out, network, names, config } = await resultOf(context, { model_type: 'gemma2', ...tinyDecoder, ...limits });
  assert.equal(network.graph.layers.find(({ path }) => path === 'head/vocabulary')?.config.cap, 30);
  const told = async () => JSON.parse(await config())['transformers.js_config'];
  await writeFormats(out, network, { formats: ['onnx', 'safetensors'], endedAt: 0 });
  assert.deepEqual(await names(), ['onnx/model.onnx']);
  assert.deepEqual(onnxFilesOf(out, network), [resultFiles(out).writerOnnx]);
  assert.deepEqual(await told(), { dtype: 'fp32', use_external_data_format: false });
  assert.match(await config(), /"final_logit_softcapping": 30\.0/);
  await writeCausalLm(out, network, { metadata: {}, fileBytesMax: 50_000 });
  assert.deepEqual(await names(), ['onnx/model.onnx', 'onnx/model.onnx_data', 'onnx/model.onnx_data_1']);
  assert.equal((await told()).use_external_data_format, 2);
});

test('exporting GPT-2 to ONNX writes one model with a KV cache and one without', async (context) => {
  const gpt2 = { model_type: 'gpt2', n_layer: 1, n_head: 2, n_embd: 8, n_positions: 16 };
  const { out, network, names } = await resultOf(context, gpt2);
  await writeFormats(out, network, { formats: ['onnx'], endedAt: 0 });
  assert.deepEqual(await names(), ['model.onnx', 'onnx/model.onnx']);
  assert.deepEqual(onnxFilesOf(out, network), [resultFiles(out).onnx, resultFiles(out).writerOnnx]);
});
