import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tinyGemma } from '../../../../test/support/fixtures/tiny-gemma.ts';
import type { TextFacts } from '../family.ts';
import { transformerFacts } from '../read-config.ts';

function ggufOf(changes: object) {
  const facts = transformerFacts({ ...tinyGemma, vocab_size: 9, ...changes }, 'a test') as TextFacts;
  return facts.family.gguf?.(facts);
}

test("GGUF export converts Gemma's RMSNorm weights to llama.cpp's convention by adding 1", () => {
  const layout = ggufOf({});
  assert.ok(typeof layout === 'object');
  const converted = (layer: string) => layout.convert?.(layer, { shape: [1], data: Float32Array.of(0.5) }).data[0];
  const layers = ['norm', 'norm1', 'query_norm', 'mlp2_norm', 'tokens', 'query', 'mlp2'];
  assert.deepEqual(layers.map(converted), [1.5, 1.5, 1.5, 1.5, 0.5, 0.5, 0.5]);
});

test('GGUF export rejects and names a Gemma setting that llama.cpp would ignore', () => {
  for (const [changes, named] of [
    [{ query_pre_attn_scalar: 7 }, 'a query_pre_attn_scalar other than 16'],
    [{ sliding_window_pattern: 3 }, 'custom layer_types'],
    [{ layer_types: Array(6).fill('sliding_attention') }, 'custom layer_types'],
    [{ attention_bias: true }, 'attention_bias'],
    [{ tie_word_embeddings: false }, 'an untied LM head'],
    [{ rope_scaling: { rope_type: 'llama3' } }, 'RoPE scaling'],
    [{ rope_parameters: { sliding_attention: { rope_type: 'linear', factor: 2 } } }, 'RoPE scaling'],
    [{ num_hidden_layers: 62, hidden_size: 64 }, 'a query_pre_attn_scalar other than 32'],
    [{ model_type: 'gemma2', num_hidden_layers: 46, hidden_size: 64 }, 'a query_pre_attn_scalar other than 32'],
    [{ model_type: 'gemma2', final_logit_softcapping: null }, 'no softcapping'],
    [{ model_type: 'gemma2', attn_logit_softcapping: null }, 'no softcapping'],
  ] as const)
    assert.equal(ggufOf(changes), named);
});

test("Gemma's GGUF metadata includes the sliding window, RoPE base frequencies and logit softcapping", () => {
  const keys = ['attention.sliding_window', 'rope.freq_base', 'rope.freq_base_swa'];
  const limits = ['attn_logit_softcapping', 'final_logit_softcapping'];
  const said = (changes: object): unknown[] => {
    const { architecture, settings } = Object(ggufOf(changes));
    return [architecture, ...[...keys, ...limits].map((key) => settings[key]?.whole ?? settings[key]?.float)];
  };
  assert.deepEqual(said({}), ['gemma3', 7, 1000, 50, undefined, undefined]);
  assert.deepEqual(said({ model_type: 'gemma2' }), ['gemma2', 7, 1000, 1000, 50, 30]);
});
