// Builds the graph of a text transformer: the token embedding, followed by the family's layers.

import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { addingTo } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { TextBuildOptions, TextFacts } from './family.ts';

export interface TextGraphOptions extends Omit<TextBuildOptions, 'text'> {
  readonly sequenceLength: number;
}

/**
 * Builds the graph. Its output is the next-token probabilities, a text embedding, or the probabilities of the
 * pretrained classes.
 */
export function textGraph(facts: TextFacts, { sequenceLength, ...options }: TextGraphOptions): Graph {
  const layers = new Map<string, Layer>();
  const add = addingTo(layers);
  const text = add('text', 'InputLayer', [], { batch_input_shape: [null, sequenceLength] });
  const tokens = add('tokens', 'Embedding', [text], { input_dim: facts.tokens, output_dim: facts.width });
  const output = facts.family.build(add, tokens, facts, { text, ...options });
  return { version: graphVersion, layers: [...layers.values()], input: text, output };
}
