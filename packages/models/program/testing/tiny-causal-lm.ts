// A GPT-2 with one block, a vocabulary of ten tokens and random weights. It needs no files.

import { caseValues } from '../../../../test/support/layer-gradients.ts';
import type { TextFacts } from '../../transformers/family.ts';
import { transformerFacts } from '../../transformers/read-config.ts';
import { textGraph } from '../../transformers/text-graph.ts';
import type { Model } from '../model-program.ts';

/** The weights do not depend on the sequence length. */
export function tinyCausalLm(sequenceLength: number): Model {
  const config = { model_type: 'gpt2', n_layer: 1, n_head: 2, n_embd: 8, n_positions: 16, vocab_size: 10 };
  const graph = textGraph(transformerFacts(config, 'a test') as TextFacts, { sequenceLength, isPooled: false });
  const { weights } = caseValues({ name: 'a writer', kinds: [], graph });
  return { graph, weights, task: 'languageModeling', preprocessing: { tokens: sequenceLength }, temperature: 1 };
}
