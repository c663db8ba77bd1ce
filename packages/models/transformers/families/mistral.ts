// Mistral (Jiang et al., 2023): Llama without biases and with sliding-window attention.

import { decoderConfig, decoderFacts } from '../decoder-facts.ts';
import type { TextFamily } from '../family.ts';
import { llama } from './llama.ts';

export const mistral: TextFamily = {
  ...llama,
  type: 'mistral',
  title: 'Mistral',
  className: 'Mistral',
  config: decoderConfig.transform((config) => decoderFacts({ ...config, use_sliding_window: true }, { keyHeads: 8 })),
};
