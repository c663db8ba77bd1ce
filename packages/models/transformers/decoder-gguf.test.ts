import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tinyDecoder } from '../../../test/support/fixtures/tiny-gemma.ts';
import type { GgufLayout } from '../gguf/gguf-layout.ts';
import type { TextFacts } from './family.ts';
import { transformerFacts } from './read-config.ts';

function ggufOf(model_type: string, changes: object = {}) {
  const facts = transformerFacts({ ...tinyDecoder, model_type, vocab_size: 9, ...changes }, 'a test') as TextFacts;
  return facts.family.gguf?.(facts);
}
const layoutOf = (type: string, changes?: object) => ggufOf(type, changes) as GgufLayout;

const llama3 = { rope_type: 'llama3', factor: 8, low_freq_factor: 1, high_freq_factor: 4 };

test("GGUF export permutes Llama query and key weights into llama.cpp's interleaved RoPE layout", () => {
  const { convert } = layoutOf('llama', { head_dim: 6 });
  const rows = [...Array(12).keys()];
  const moved = [0, 3, 1, 4, 2, 5, 6, 9, 7, 10, 8, 11];
  const matrix = (order: number[]) => ({ shape: [12, 2], data: Float32Array.from(order.flatMap((i) => [i, -i])) });
  const bias = (order: number[]) => ({ shape: [12], data: Float32Array.from(order) });
  assert.deepEqual(convert?.('query', matrix(rows)), matrix(moved));
  assert.deepEqual(convert?.('key', bias(rows)), bias(moved));
  assert.deepEqual(convert?.('value', matrix(rows)), matrix(rows));
  assert.equal(layoutOf('qwen2').convert, undefined);
});

test("GGUF export stores Llama 3's RoPE scaling as one factor per frequency", () => {
  // The three pairs rotate by 1, 0.1 and 0.01 per position, so 128 positions cover 20, 2 and 0.2 periods.
  const rope_scaling = { ...llama3, original_max_position_embeddings: 128 };
  const { constants, settings } = layoutOf('llama', { head_dim: 6, rope_theta: 1000, rope_scaling });
  const smooth = (12.8 / (2 * Math.PI) - 1) / (4 - 1);
  const rounded = (factors: Iterable<number> = []) => [...factors].map((factor) => factor.toFixed(4));
  assert.deepEqual(rounded(constants?.['rope_freqs.weight']?.data), rounded([1, 1 / ((1 - smooth) / 8 + smooth), 8]));
  assert.equal(settings['rope.scaling.type'], undefined);
});

test('GGUF metadata has the sizes that llama.cpp cannot infer from the tensors', () => {
  const sizes = { num_attention_heads: 4, num_key_value_heads: 2, head_dim: 6, rms_norm_eps: 0.001, rope_theta: 500 };
  assert.deepEqual(layoutOf('llama', sizes).settings, {
    vocab_size: { whole: 9 },
    'attention.head_count_kv': { whole: 2 },
    'attention.key_length': { whole: 6 },
    'attention.value_length': { whole: 6 },
    'attention.layer_norm_rms_epsilon': { float: 0.001 },
    'rope.dimension_count': { whole: 6 },
    'rope.freq_base': { float: 500 },
  });
});

test('GGUF export stores linear RoPE scaling as metadata, not as a tensor', () => {
  const { settings, constants } = layoutOf('llama', { rope_scaling: { rope_type: 'linear', factor: 2 } });
  assert.deepEqual([settings['rope.scaling.type'], settings['rope.scaling.factor']], ['linear', { float: 2 }]);
  assert.equal(constants, undefined);
});

test('each decoder family maps to its llama.cpp architecture', () => {
  const types = ['llama', 'mistral', 'qwen2', 'qwen3', 'gemma'];
  assert.deepEqual(
    types.map((type) => layoutOf(type).architecture),
    ['llama', 'llama', 'qwen2', 'qwen3', 'gemma'],
  );
});

test('GGUF export rejects and names a Qwen setting that llama.cpp would ignore', () => {
  assert.equal(ggufOf('qwen2', { head_dim: 8 }), 'a custom head_dim');
  assert.equal(ggufOf('qwen3', { attention_bias: true }), 'attention_bias');
  for (const type of ['qwen2', 'qwen3']) assert.equal(ggufOf(type, { rope_scaling: llama3 }), 'the rope_type llama3');
});
