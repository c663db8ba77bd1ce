// GGUF metadata and tensor names for Llama-style decoders.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { inverseFrequencies, type RopeConfig } from '@thaw/graph/layers/rope.ts';
import type { GgufLayout } from '../gguf/gguf-layout.ts';
import type { DecoderFacts } from './decoder-facts.ts';

const names = {
  tokens: 'token_embd', norm: 'output_norm', vocabulary: 'output', norm1: 'attn_norm', norm2: 'ffn_norm',
  query: 'attn_q', key: 'attn_k', value: 'attn_v', output: 'attn_output',
  query_norm: 'attn_q_norm', key_norm: 'attn_k_norm', gate: 'ffn_gate', mlp1: 'ffn_up', mlp2: 'ffn_down',
  output_norm: 'post_attention_norm', mlp2_norm: 'post_ffw_norm',
}; // biome-ignore format: a table

/** Layout for architectures whose RoPE pairs the two halves of a head (rotate-half), as transformers does. */
export function decoderGguf(architecture: string, facts: DecoderFacts): GgufLayout {
  const { keyHeads, headWidth, epsilon, rotary } = facts;
  const settings = {
    vocab_size: { whole: facts.tokens },
    'attention.head_count_kv': { whole: keyHeads },
    'attention.key_length': { whole: headWidth },
    'attention.value_length': { whole: headWidth },
    'attention.layer_norm_rms_epsilon': { float: epsilon },
    'rope.dimension_count': { whole: headWidth },
    'rope.freq_base': { float: rotary.base },
    ...(rotary.scaling?.kind === 'linear' && {
      'rope.scaling.type': 'linear',
      'rope.scaling.factor': { float: rotary.scaling.factor },
    }),
  };
  return { architecture, settings, names };
}

/** Layout for llama.cpp's `llama` architecture, which uses interleaved RoPE and supports Llama 3's RoPE scaling. */
export function llamaGguf(facts: DecoderFacts): GgufLayout {
  const { headWidth, rotary } = facts;
  return {
    ...decoderGguf('llama', facts),
    ...(rotary.scaling?.kind === 'llama3' && {
      constants: { 'rope_freqs.weight': ropeFrequencyFactors(rotary, headWidth / 2) },
    }),
    convert: (layer, tensor) => (layer === 'query' || layer === 'key' ? interleaved(tensor, headWidth) : tensor),
  };
}

/** Returns the factors by which RoPE scaling divides each base frequency. */
function ropeFrequencyFactors(rotary: RopeConfig, pairs: number): Tensor {
  const [plain, scaled] = [inverseFrequencies({ base: rotary.base }, pairs), inverseFrequencies(rotary, pairs)];
  return { shape: [pairs], data: Float32Array.from(plain, (step, pair) => step / (scaled[pair] as number)) };
}

/** Moves rows i and i + half of each head to 2i and 2i + 1. Attention scores do not change. */
function interleaved({ shape, data }: Tensor, headWidth: number): Tensor {
  const [rows = 0, length = 1] = shape;
  const moved = new Float32Array(data.length);
  for (let row = 0; row < rows; row++) {
    const indexInHead = row % headWidth;
    const from = row - indexInHead + (indexInHead % 2) * (headWidth / 2) + (indexInHead >> 1);
    moved.set(data.subarray(from * length, (from + 1) * length), row * length);
  }
  return { shape, data: moved };
}
