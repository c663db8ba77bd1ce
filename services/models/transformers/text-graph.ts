// Networks of transformers for texts as graphs: a table of tokens, and what their family has behind it.

import { type Graph, graphVersion, type Layer } from '@thaw/common/model/graph.ts';
import { addingTo } from './add-blocks.ts';
import type { TextEnding, TextFacts } from './family.ts';

export interface TextGraphOptions extends Omit<TextEnding, 'text'> {
  /** Most tokens of a text. */
  readonly places: number;
}

/**
 * Builds the graph. It ends in the probabilities of the next token, in a vector that stands for the whole text, or in
 * the probabilities of the network's own classes.
 */
export function textGraph(facts: TextFacts, { places, ...ending }: TextGraphOptions): Graph {
  const layers = new Map<string, Layer>();
  const add = addingTo(layers);
  const text = add('text', 'InputLayer', [], { batch_input_shape: [null, places] });
  const tokens = add('tokens', 'Embedding', [text], { input_dim: facts.tokens, output_dim: facts.width });
  const output = facts.family.build(add, tokens, facts, { text, ...ending });
  return { version: graphVersion, layers: [...layers.values()], input: text, output };
}
