import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { resizePositionEmbeddings } from './position-embeddings.ts';
import { transformerFacts } from './read-config.ts';
import { canonicalName, originName } from './tensor-names.ts';

const bert = { model_type: 'bert', vocab_size: 100 };
const gpt2 = { model_type: 'gpt2', n_layer: 2, n_head: 2, n_embd: 8, n_positions: 16, vocab_size: 9 };
const llama = {
  model_type: 'llama',
  vocab_size: 100,
  hidden_size: 64,
  intermediate_size: 128,
  max_position_embeddings: 10_000,
  num_hidden_layers: 2,
  num_attention_heads: 4,
};

/** Returns the properties parsed from a config, without the family. */
function factsOf(config: object): Readonly<Record<string, unknown>> {
  const { family: _, ...facts } = transformerFacts(config, 'the model') ?? assert.fail('an unknown family');
  return facts;
}

const some = (config: object, ...names: readonly string[]): readonly unknown[] => {
  const facts = factsOf(config);
  return names.map((name) => facts[name]);
};

test('fields missing from config.json get the default values of transformers', () => {
  const sizes = {
    blocks: 12,
    heads: 12,
    width: 768,
    inner: 3072,
    epsilon: 1e-12,
    positions: 512,
    types: 2,
    tokens: 100,
  };
  const { labels, dropout, ...others } = factsOf(bert);
  assert.deepEqual(others, { ...sizes, hasSecondType: true });
  assert.deepEqual([labels, dropout], [[], { embedded: 0.1, attention: 0.1, attended: 0.1, mixed: 0.1 }]);
  assert.deepEqual(some({ ...bert, model_type: 'roberta' }, 'firstPosition'), [2]);
  assert.deepEqual(some({ ...bert, model_type: 'roberta', pad_token_id: 0 }, 'firstPosition'), [1]);
  assert.deepEqual(some(gpt2, 'inner', 'epsilon'), [32, 1e-5]);
  assert.deepEqual(some({ ...gpt2, n_inner: 5 }, 'inner'), [5]);
  assert.deepEqual(some({ model_type: 'vit', patch_size: 16 }, 'patch', 'inner', 'dropout'), [
    ...[16, 3072],
    { embedded: 0, attention: 0, attended: 0, mixed: 0 },
  ]);
  assert.deepEqual(some({ model_type: 'dinov2', patch_size: 14 }, 'inner', 'epsilon'), [3072, 1e-6]);
});

test('BERT uses a second token type for text pairs only if type_vocab_size is at least 2', () => {
  const types = (count: number) => some({ ...bert, type_vocab_size: count }, 'types', 'hasSecondType');
  assert.deepEqual(types(1), [1, false]);
  assert.deepEqual(types(3), [3, true]);
});

test('models such as BERT and GPT-2 take their dropout rates from the transformers config', () => {
  const rates = { hidden_dropout_prob: 0.2, attention_probs_dropout_prob: 0.3, drop_path_rate: 0.4, patch_size: 8 };
  const distilbert = {
    model_type: 'distilbert',
    n_layers: 1,
    n_heads: 1,
    dim: 8,
    hidden_dim: 8,
    max_position_embeddings: 16,
    vocab_size: 9,
  };
  for (const [config, dropout] of [
    [
      { ...bert, ...rates },
      { embedded: 0.2, attention: 0.3, attended: 0.2, mixed: 0.2 },
    ],
    [
      { ...distilbert, dropout: 0.2, attention_dropout: 0.3 },
      { embedded: 0.2, attention: 0.3, mixed: 0.2 },
    ],
    [
      { ...gpt2, embd_pdrop: 0.2, attn_pdrop: 0.3, resid_pdrop: 0.4 },
      { embedded: 0.2, attention: 0.3, attended: 0.4, mixed: 0.4 },
    ],
    [{ ...llama, attention_dropout: 0.3 }, { attention: 0.3 }],
    [
      { model_type: 'dinov2', ...rates },
      { embedded: 0.2, attention: 0.3, branches: 0.4 },
    ],
    [
      { model_type: 'vjepa2', ...rates },
      { attention: 0.3, branches: 0.4 },
    ],
  ] as const) {
    assert.deepEqual(factsOf(config).dropout, dropout, config.model_type);
  }
});

test('class names from id2label are sorted by numeric ID', () => {
  const id2label = { 10: 'k', 2: 'c', 0: 'a' };
  const answers = (architecture: string, more: object = {}) =>
    some({ ...bert, architectures: [architecture], id2label, ...more }, 'labels', 'ofTokens');
  assert.deepEqual(answers('BertForSequenceClassification'), [['a', 'c', 'k'], undefined]);
  assert.deepEqual(answers('BertForTokenClassification'), [[], { kind: 'entities', labels: ['a', 'c', 'k'] }]);
  assert.deepEqual(answers('BertForQuestionAnswering'), [[], { kind: 'answers', labels: [] }]);
  assert.deepEqual(answers('BertModel'), [[], undefined]);
  // Multi-label and regression heads give no classes.
  assert.deepEqual(answers('BertForSequenceClassification', { problem_type: 'multi_label_classification' })[0], []);
  assert.deepEqual(answers('BertForSequenceClassification', { id2label: { 0: 'LABEL_0' } })[0], []);
  assert.deepEqual(answers('BertForSequenceClassification', { id2label: undefined })[0], ['LABEL_0', 'LABEL_1']);
});

test('attention settings missing from config.json get the defaults of the model family', () => {
  const heads = (config: object) => some({ ...llama, ...config }, 'keyHeads', 'headWidth');
  assert.deepEqual(heads({}), [4, 16]);
  assert.deepEqual(heads({ num_key_value_heads: 2, head_dim: 32 }), [2, 32]);
  assert.deepEqual(heads({ model_type: 'mistral', num_attention_heads: 16 }), [8, 4]);
  assert.deepEqual(heads({ model_type: 'mistral' }), [4, 16]);
  assert.deepEqual(heads({ model_type: 'qwen3' }), [4, 128]);
  const biases = (config: object) => some({ ...llama, ...config }, 'biases', 'hasHeadNorms');
  assert.deepEqual(
    [biases({}), biases({ attention_bias: true })],
    [
      ['none', false],
      ['all', false],
    ],
  );
  assert.deepEqual(
    [biases({ model_type: 'qwen2' }), biases({ model_type: 'qwen3' })],
    [
      ['inputs', false],
      ['none', true],
    ],
  );
});

test("a language model's maximum sequence length is capped at its sliding attention window", () => {
  const longest = (config: object) => some({ ...llama, ...config }, 'positions')[0];
  const window = { sliding_window: 300 };
  assert.deepEqual(
    [longest({}), longest(window), longest({ ...window, use_sliding_window: true })],
    [10_000, 10_000, 300],
  );
  assert.deepEqual(
    [longest({ model_type: 'mistral' }), longest({ model_type: 'mistral', sliding_window: null })],
    [4096, 10_000],
  );
  assert.deepEqual(longest({ ...window, layer_types: ['full_attention', 'sliding_attention'] }), 300);
  assert.deepEqual(longest({ ...window, use_sliding_window: true, layer_types: ['full_attention'] }), 10_000);
});

test('RoPE settings are read from rope_theta, rope_scaling or rope_parameters in config.json', () => {
  const rotary = (config: object) => some({ ...llama, ...config }, 'rotary')[0];
  assert.deepEqual(rotary({}), { base: 10_000 });
  assert.deepEqual(rotary({ rope_theta: 5e5 }), { base: 5e5 });
  assert.deepEqual(rotary({ rope_theta: 5, rope_parameters: { rope_type: 'default', rope_theta: 7 } }), { base: 7 });
  assert.deepEqual(rotary({ rope_scaling: { type: 'linear', factor: 4 } }), {
    base: 10_000,
    scaling: { kind: 'linear', factor: 4 },
  });
  assert.deepEqual(rotary({ rope_scaling: { rope_type: 'llama3', factor: 8 } }), {
    base: 10_000,
    scaling: { kind: 'llama3', factor: 8, low: 1, high: 4, places: 8192 },
  });
  const own = { factor: 8, low_freq_factor: 2, high_freq_factor: 3, original_max_position_embeddings: 64 };
  assert.deepEqual(rotary({ rope_scaling: { rope_type: 'llama3', ...own } }), {
    base: 10_000,
    scaling: { kind: 'llama3', factor: 8, low: 2, high: 3, places: 64 },
  });
});

test("Gemma 3's sliding window and RoPE settings are read from the older config format", () => {
  const gemma = { ...llama, model_type: 'gemma3_text', num_hidden_layers: 7, sliding_window: 512 };
  const said = (config: object) => some({ ...gemma, ...config }, 'positions', 'rotary', 'sliding');
  const sliding = { blocks: [0, 1, 2, 3, 4, 6], window: 512, rotary: { base: 10_000 } };
  assert.deepEqual(said({}), [10_000, { base: 1e6 }, sliding]);
  const scaling = { rope_type: 'linear', factor: 8 };
  assert.deepEqual(said({ sliding_window_pattern: 3, rope_theta: 9, rope_local_base_freq: 5, rope_scaling: scaling }), [
    10_000,
    { base: 9, scaling: { kind: 'linear', factor: 8 } },
    { blocks: [0, 1, 3, 4, 6], window: 512, rotary: { base: 5 } },
  ]);
});

test('the error for an unsupported language model names its architecture and lists the supported ones', () => {
  const known = '.* Llama, .*, Gemma 3 or GPT-2$';
  for (const [type, name, more, said] of [
    ['phi3', 'Phi3ForCausalLM', {}, `an unsupported architecture; ${known}`],
    ['qwen3_moe', 'Qwen3MoeForCausalLM', { num_experts: 128 }, `a mixture of experts; ${known}`],
    ['mixtral', 'MixtralForCausalLM', { num_local_experts: 8 }, `a mixture of experts; ${known}`],
    [
      'gemma3',
      'Gemma3ForConditionalGeneration',
      { text_config: { model_type: 'gemma3_text' } },
      '.*multimodal.*; .*Gemma 3 .*model_type gemma3_text$',
    ],
  ] as const) {
    const message = new RegExp(`^x: found ${name} \\(${type}\\), ${said}`);
    const config = { model_type: type, architectures: [name], ...more };
    assert.throws(() => transformerFacts(config, 'x'), { code: 'NotSupported', message });
  }
});

test('an unsupported config.json setting is rejected with an error that names the field', () => {
  for (const [config, field] of [
    [{ ...bert, is_decoder: true }, 'is_decoder'],
    [{ ...bert, hidden_act: 'relu' }, 'hidden_act'],
    [{ ...bert, position_embedding_type: 'relative_key' }, 'position_embedding_type'],
    [{ ...llama, rope_scaling: { rope_type: 'yarn' } }, 'rope_scaling.rope_type'],
    [{ ...llama, model_type: 'gemma3_text', use_bidirectional_attention: true }, 'use_bidirectional_attention'],
    [{ ...llama, model_type: 'gemma3_text', attn_logit_softcapping: 50 }, 'attn_logit_softcapping'],
    [{ ...llama, model_type: 'gemma2', tie_word_embeddings: false }, 'tie_word_embeddings'],
    [{ model_type: 'bert' }, 'vocab_size'],
    [{ ...bert, add_cross_attention: true }, 'add_cross_attention'],
    [{ ...llama, hidden_act: 'gelu' }, 'hidden_act'],
    [{ ...llama, partial_rotary_factor: 0.5 }, 'partial_rotary_factor'],
    [{ ...llama, rope_parameters: { partial_rotary_factor: 0.5 } }, 'rope_parameters.partial_rotary_factor'],
    [{ ...gpt2, activation_function: 'relu' }, 'activation_function'],
    [{ ...gpt2, scale_attn_weights: false }, 'scale_attn_weights'],
    [{ ...gpt2, scale_attn_by_inverse_layer_idx: true }, 'scale_attn_by_inverse_layer_idx'],
    [{ ...gpt2, tie_word_embeddings: false }, 'tie_word_embeddings'],
    [{ model_type: 'vit', patch_size: 16, qkv_bias: false }, 'qkv_bias'],
    [{ model_type: 'vit', patch_size: 16, num_channels: 1 }, 'num_channels'],
    [{ model_type: 'dinov2', patch_size: 14, use_swiglu_ffn: true }, 'use_swiglu_ffn'],
  ] as const) {
    const message = new RegExp(`^x: config\\.json: ${field}: `);
    assert.throws(() => transformerFacts(config, 'x'), { code: 'NotSupported', message });
  }
  assert.deepEqual([transformerFacts({ model_type: 't5' }, 'x'), transformerFacts(null, 'x')], [null, null]);
});

test("Thaw's weight names map to the tensor names that transformers uses", () => {
  const names = (config: object, ...weights: readonly string[]) => {
    const facts = transformerFacts(config, 'x') ?? assert.fail('an unknown family');
    return weights.map((weight) => originName(facts, weight));
  };
  assert.deepEqual(
    names(
      bert,
      'backbone/block_3_query/kernel',
      'backbone/places_norm/beta',
      'head/dense/bias',
      'head/output/kernel',
      'head/x/kernel',
    ),
    [
      'bert.encoder.layer.3.attention.self.query.weight',
      'bert.embeddings.LayerNorm.bias',
      'bert.pooler.dense.bias',
      'classifier.weight',
      null,
    ],
  );
  const asked = { ...bert, architectures: ['BertForQuestionAnswering'] };
  assert.deepEqual(names(asked, 'head/output/bias'), ['qa_outputs.bias']);
  assert.deepEqual(names(llama, 'backbone/block_0_mlp2/kernel', 'backbone/vocabulary/kernel'), [
    'model.layers.0.mlp.down_proj.weight',
    'lm_head.weight',
  ]);
  const facts = transformerFacts(bert, 'x') ?? assert.fail('an unknown family');
  assert.deepEqual(
    ['embeddings.LayerNorm.gamma', 'bert.embeddings.LayerNorm.beta', 'classifier.weight'].map((name) =>
      canonicalName(facts, name),
    ),
    ['bert.embeddings.LayerNorm.weight', 'bert.embeddings.LayerNorm.bias', 'classifier.weight'],
  );
});

test('antialiased resizing of position embeddings matches PyTorch', () => {
  const table: Tensor = { shape: [16, 1], data: Float32Array.from({ length: 16 }, (_, i) => i * i) };
  const { data } = resizePositionEmbeddings(table, [2, 3], { tokens: 0, antialias: true });
  const expected = [10.62, 19.053, 30.78, 101.065, 128.64, 159.509];
  assert.ok(expected.every((value, i) => Math.abs(value - (data[i] as number)) < 1e-3), String(data)); // biome-ignore format: one line
});

test('sizes missing from a V-JEPA 2, VideoMAE or Gemma config get the transformers defaults', () => {
  const sizes = ['blocks', 'heads', 'width', 'inner', 'epsilon', 'patch', 'tubelet'];
  assert.deepEqual(some({ model_type: 'vjepa2' }, ...sizes), [24, 16, 1024, 4096, 1e-6, 16, 2]);
  assert.deepEqual(some({ model_type: 'videomae' }, ...sizes, 'usualSize'), [
    12,
    12,
    768,
    3072,
    1e-12,
    16,
    2,
    { frames: 16, side: 224 },
  ]);
  const ofGemma = (model_type: string) =>
    some({ ...llama, model_type, num_attention_heads: 32 }, 'keyHeads', 'headWidth', 'isTied', 'queryScale', 'sliding');
  assert.deepEqual(ofGemma('gemma'), [16, 256, true, undefined, undefined]);
  assert.deepEqual(ofGemma('gemma2'), [4, 256, true, 1 / 16, { blocks: [0], window: 4096, rotary: { base: 10_000 } }]);
  assert.deepEqual(some(llama, 'isTied', 'epsilon', 'hasBiasedMlp'), [false, 1e-6, false]);
});

test('a config with YaRN RoPE scaling is rejected with an error that names YaRN', () => {
  assert.throws(() => transformerFacts({ ...llama, rope_scaling: { type: 'yarn' } }, 'x'), /found YaRN/);
});
