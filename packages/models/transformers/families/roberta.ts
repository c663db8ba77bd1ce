// RoBERTa (Liu et al., 2019): BERT with offset position IDs and the pooler inside the classifier.

import { z } from 'zod';
import type { TextFamily } from '../family.ts';
import { bert, bertConfig, bertFacts } from './bert.ts';

export const roberta: TextFamily = {
  ...bert,
  type: 'roberta',
  title: 'RoBERTa',
  className: 'Roberta',
  // Position IDs up to pad_token_id are reserved for padding.
  config: bertConfig
    .extend({ pad_token_id: z.int().min(0).default(1) })
    .transform((config) => ({ ...bertFacts(config), firstPosition: config.pad_token_id + 1 })),
  names: {
    ...bert.names,
    backbone: 'roberta.',
    classifier: { pooler: 'classifier.dense', predictions: 'classifier.out_proj' },
  },
};
