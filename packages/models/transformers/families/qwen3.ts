// Qwen3 (Yang et al., 2025): Llama with an independent head size and QK-norm.

import { type DecoderFacts, decoderConfig, decoderFacts } from '../decoder-facts.ts';
import { decoderGguf } from '../decoder-gguf.ts';
import type { TextFamily } from '../family.ts';
import { llama } from './llama.ts';

export const qwen3: TextFamily = {
  ...llama,
  type: 'qwen3',
  title: 'Qwen3',
  className: 'Qwen3',
  config: decoderConfig.transform((config) =>
    decoderFacts(config, {
      keyHeads: 32,
      headWidth: 128,
      biases: config.attention_bias ? 'all' : 'none',
      hasHeadNorms: true,
    }),
  ),
  gguf(facts: DecoderFacts) {
    if (facts.rotary.scaling?.kind === 'llama3') return 'the rope_type llama3';
    return facts.biases === 'none' ? decoderGguf('qwen3', facts) : 'attention_bias';
  },
};
