// XLM-RoBERTa (Conneau et al., 2020): RoBERTa for a hundred languages.

import type { TextFamily } from '../family.ts';
import { roberta } from './roberta.ts';

export const xlmRoberta: TextFamily = {
  ...roberta,
  type: 'xlm-roberta',
  title: 'XLM-RoBERTa',
  className: 'XLMRoberta',
};
