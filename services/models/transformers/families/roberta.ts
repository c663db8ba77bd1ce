// RoBERTa (Liu et al., 2019): BERT with other numbers for places, and a classifier that has the pooling.

import { z } from 'zod';
import type { TextFamily } from '../family.ts';
import { bert, bertConfig, bertFacts } from './bert.ts';

export const roberta: TextFamily = {
  ...bert,
  type: 'roberta',
  title: 'RoBERTa',
  className: 'Roberta',
  // The places before the first one belong to the token that fills texts up.
  config: bertConfig
    .extend({ pad_token_id: z.int().min(0).default(1) })
    .transform((config) => ({ ...bertFacts(config), firstPlace: config.pad_token_id + 1 })),
  names: {
    ...bert.names,
    network: 'roberta.',
    classifier: { pooler: 'classifier.dense', predictions: 'classifier.out_proj' },
  },
};
