// Qwen2 (Yang et al., 2024): Llama with biases for query, key and value.

import { type DecoderFacts, decoderConfig, decoderFacts } from '../decoder-facts.ts';
import { decoderGguf } from '../decoder-gguf.ts';
import type { TextFamily } from '../family.ts';
import { llama } from './llama.ts';

export const qwen2: TextFamily = {
  ...llama,
  type: 'qwen2',
  title: 'Qwen2',
  className: 'Qwen2',
  config: decoderConfig.transform((config) => decoderFacts(config, { keyHeads: 32, biases: 'inputs' })),
  gguf(facts: DecoderFacts) {
    if (facts.rotary.scaling?.kind === 'llama3') return 'the rope_type llama3';
    return facts.heads * facts.headWidth === facts.width ? decoderGguf('qwen2', facts) : 'a custom head_dim';
  },
};
