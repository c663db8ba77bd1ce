// Llama (Touvron et al., 2023), a causal language model. Several other families share its architecture.

import { decoderConfig, decoderFacts } from '../decoder-facts.ts';
import { llamaGguf } from '../decoder-gguf.ts';
import { addDecoder } from '../decoder-graph.ts';
import type { TextFamily } from '../family.ts';

export const llama: TextFamily = {
  type: 'llama',
  title: 'Llama',
  className: 'Llama',
  causalLmSuffix: 'ForCausalLM',
  config: decoderConfig.transform((config) =>
    decoderFacts(config, { biases: config.attention_bias ? 'all' : 'none', hasBiasedMlp: config.mlp_bias }),
  ),
  names: {
    backbone: 'model.',
    block: 'layers.',
    modules: {
      tokens: 'embed_tokens', norm: 'norm', norm1: 'input_layernorm', norm2: 'post_attention_layernorm',
      query: 'self_attn.q_proj', key: 'self_attn.k_proj', value: 'self_attn.v_proj', output: 'self_attn.o_proj',
      query_norm: 'self_attn.q_norm', key_norm: 'self_attn.k_norm',
      gate: 'mlp.gate_proj', mlp1: 'mlp.up_proj', mlp2: 'mlp.down_proj',
    }, // biome-ignore format: a table
    classifier: { vocabulary: 'lm_head' },
  },
  build: addDecoder,
  gguf: llamaGguf,
};
