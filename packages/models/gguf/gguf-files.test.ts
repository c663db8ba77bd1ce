// The names and layouts that are expected here are those of llama.cpp's own converter.

import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import {
  type SyntheticDecoder,
  syntheticDecoders,
  writeSyntheticDecoder,
} from '../../../test/support/fixtures/synthetic-decoders.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { possibleFormats, requireFormats } from '../require-formats.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { writeFormats } from '../write-model.ts';
import { ggufProblem } from './gguf-files.ts';
import { readGguf } from './testing/read-gguf.ts';

async function finished(context: TestContext, made: SyntheticDecoder) {
  const out = await temporaryFolder(context);
  await writeSyntheticDecoder(out, made);
  const { defaultCut: cut, ...source } = await openModelSource('file:made', { baseDirectory: out });
  const head = [{ kind: 'vocabulary' }, { kind: 'activation', activation: 'softmax' }] as const;
  const graph = replaceHead(source.graph, { cut, head, inputShape: [8] });
  const about = { task: 'languageModeling', weightsDigest: 'sha256:0', classes: [], temperature: 1 } as const;
  return { out, network: { ...source, ...about, graph, preprocessing: { tokens: 8 } } };
}

async function written(context: TestContext, made: SyntheticDecoder) {
  const { out, network } = await finished(context, made);
  const { modelFolder, gguf, modelfile } = resultFiles(out);
  await mkdir(modelFolder);
  requireFormats(network, ['gguf']);
  await writeFormats(out, network, { formats: ['gguf'], endedAt: 0 });
  const source = readFloatTensors(await readFile(path.join(out, 'made', 'model.safetensors')), 'made');
  return {
    ...readGguf(await readFile(gguf)),
    modelfile: await readFile(modelfile, 'utf8'),
    ofSource: (name: string) => source.get(name) ?? assert.fail(`the source has no ${name}`),
  };
}

it('GGUF export writes the hyperparameters and tensors of a Llama model under their llama.cpp names', async (context) => {
  const { settings, tensors, ofSource, modelfile } = await written(context, syntheticDecoders['Llama for texts']);
  assert.deepEqual(Object.fromEntries(Object.entries(settings).filter(([key]) => !key.startsWith('tokenizer.'))), {
    'general.architecture': 'llama',
    'general.file_type': { whole: 0 },
    'thaw.weights_digest': 'sha256:0',
    'llama.context_length': { whole: 128 },
    'llama.block_count': { whole: 2 },
    'llama.embedding_length': { whole: 32 },
    'llama.feed_forward_length': { whole: 48 },
    'llama.vocab_size': { whole: 352 },
    'llama.attention.head_count': { whole: 4 },
    'llama.attention.head_count_kv': { whole: 2 },
    'llama.attention.key_length': { whole: 8 },
    'llama.attention.value_length': { whole: 8 },
    'llama.attention.layer_norm_rms_epsilon': { float: Math.fround(1e-6) },
    'llama.rope.dimension_count': { whole: 8 },
    'llama.rope.freq_base': { float: 10_000 },
  });
  for (const [name, source] of Object.entries({
    token_embd: 'model.embed_tokens',
    output_norm: 'model.norm',
    output: 'lm_head',
    'blk.0.attn_norm': 'model.layers.0.input_layernorm',
    'blk.0.attn_v': 'model.layers.0.self_attn.v_proj',
    'blk.0.attn_output': 'model.layers.0.self_attn.o_proj',
    'blk.1.ffn_norm': 'model.layers.1.post_attention_layernorm',
    'blk.1.ffn_gate': 'model.layers.1.mlp.gate_proj',
    'blk.1.ffn_up': 'model.layers.1.mlp.up_proj',
    'blk.1.ffn_down': 'model.layers.1.mlp.down_proj',
  })) {
    assert.deepEqual(tensors.get(`${name}.weight`), ofSource(`${source}.weight`), name);
  }
  // The second row of a head's queries is the first of its second half.
  const queries = ofSource('model.layers.0.self_attn.q_proj.weight').data;
  assert.deepEqual(tensors.get('blk.0.attn_q.weight')?.data.subarray(32, 64), queries.subarray(4 * 32, 5 * 32));
  assert.deepEqual(tensors.get('blk.0.attn_k.weight')?.shape, [16, 32]);
  assert.equal(tensors.size, 3 + 2 * 9);
  assert.match(modelfile, /^FROM \.\/model\.gguf\nTEMPLATE """{{ \.Prompt }}"""\nPARAMETER stop "<\/s>"\n/);
});

it("GGUF export fuses GPT-2's query, key and value matrices into one tensor", async (context) => {
  const { settings, tensors, ofSource } = await written(context, syntheticDecoders['GPT-2']);
  assert.deepEqual(settings['gpt2.attention.layer_norm_epsilon'], { float: Math.fround(1e-5) });
  for (const [name, expected] of Object.entries({
    'position_embd.weight': ofSource('transformer.wpe.weight'),
    'output_norm.bias': ofSource('transformer.ln_f.bias'),
    'blk.0.attn_norm.weight': ofSource('transformer.h.0.ln_1.weight'),
    'blk.0.ffn_norm.bias': ofSource('transformer.h.0.ln_2.bias'),
    'blk.1.attn_qkv.weight': transposed(ofSource('transformer.h.1.attn.c_attn.weight')),
    'blk.1.attn_qkv.bias': ofSource('transformer.h.1.attn.c_attn.bias'),
    'blk.1.attn_output.weight': transposed(ofSource('transformer.h.1.attn.c_proj.weight')),
    'blk.1.ffn_up.weight': transposed(ofSource('transformer.h.1.mlp.c_fc.weight')),
    'blk.1.ffn_down.bias': ofSource('transformer.h.1.mlp.c_proj.bias'),
  })) {
    assert.deepEqual(tensors.get(name), expected, name);
  }
  assert.deepEqual([tensors.has('token_embd.weight'), tensors.has('output.weight')], [true, false]);
});

it("GGUF export writes Llama 3's RoPE frequency factors as a tensor", async (context) => {
  const { tensors } = await written(context, syntheticDecoders['Llama 3']);
  assert.deepEqual(tensors.get('rope_freqs.weight')?.shape, [4]);
});

it('GGUF export rejects an unsupported setting or model family before training', async (context) => {
  const config = { model_type: 'qwen3', head_dim: 8, attention_bias: true };
  const { network } = await finished(context, { ...syntheticDecoders.Qwen3, config });
  assert.throws(() => requireFormats(network, ['gguf']), {
    code: 'NotSupported',
    message: /^spec\.output\.formats: gguf .*attention_bias.*Qwen3; .*safetensors$/,
  });
  assert.deepEqual(possibleFormats(network, ['gguf', 'safetensors', 'tfjs']), ['safetensors']);
  assert.throws(() => requireFormats({ ...network, transformersConfig: undefined }, ['gguf']), /gguf .*family .*Llama/);
});

it('the GGUF export check rejects a tokenizer that is not BPE', async (context) => {
  const { network } = await finished(context, syntheticDecoders['GPT-2']);
  await writeFile(network.tokenizer?.tokenizer ?? '', JSON.stringify({ model: { type: 'Unigram' } }));
  assert.match(ggufProblem(network) ?? '', /Unigram, not BPE/);
  assert.equal(ggufProblem({ graph: network.graph, transformersConfig: network.transformersConfig }), null);
  assert.doesNotMatch(ggufProblem({ graph: network.graph }) ?? 'BERT', /BERT|ViT/);
});

it("GGUF export writes a chat model's stop tokens and system message to the Ollama Modelfile", async (context) => {
  const { out, network } = await finished(context, syntheticDecoders.Qwen2);
  const { modelFolder, modelfile } = resultFiles(out);
  await mkdir(modelFolder);
  const { vocab } = JSON.parse(await readFile(network.tokenizer?.tokenizer ?? '', 'utf8')).model;
  const preprocessing = { tokens: 8, chat: { end: vocab['<over>'], system: 'Be short.' } };
  await writeFormats(out, { ...network, task: 'chat', preprocessing }, { formats: ['gguf'], endedAt: 0 });
  assert.match(
    await readFile(modelfile, 'utf8'),
    /\nSYSTEM "{3}Be short\."{3}\nPARAMETER stop "<\/s>"\nPARAMETER stop "<over>"\n/,
  );
});
