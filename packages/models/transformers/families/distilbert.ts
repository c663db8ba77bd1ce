// DistilBERT (Sanh et al., 2019): BERT with half the blocks, no token types and different tensor names.

import { z } from 'zod';
import { common, count, dropoutRate, headOutputsOf } from '../config-fields.ts';
import type { TextFamily } from '../family.ts';
import { bert } from './bert.ts';

export const distilbert: TextFamily = {
  ...bert,
  type: 'distilbert',
  title: 'DistilBERT',
  className: 'DistilBert',
  config: z
    .object({
      ...common,
      n_layers: count,
      n_heads: count,
      dim: count,
      hidden_dim: count,
      max_position_embeddings: count,
      vocab_size: count,
      activation: z.literal('gelu').default('gelu'),
      dropout: dropoutRate.default(0.1),
      attention_dropout: dropoutRate.default(0.1),
    })
    .transform((config) => ({
      blocks: config.n_layers,
      heads: config.n_heads,
      width: config.dim,
      inner: config.hidden_dim,
      epsilon: 1e-12,
      ...headOutputsOf(config),
      dropout: { embedded: config.dropout, attention: config.attention_dropout, mixed: config.dropout },
      tokens: config.vocab_size,
      positions: config.max_position_embeddings,
    })),
  names: {
    backbone: 'distilbert.',
    block: 'transformer.layer.',
    modules: {
      ...bert.names.modules,
      query: 'attention.q_lin', key: 'attention.k_lin', value: 'attention.v_lin', output: 'attention.out_lin',
      norm1: 'sa_layer_norm', mlp1: 'ffn.lin1', mlp2: 'ffn.lin2', norm2: 'output_layer_norm',
    }, // biome-ignore format: a table
    classifier: { pooler: 'pre_classifier', predictions: 'classifier' },
  },
  pooling: 'relu',
};
