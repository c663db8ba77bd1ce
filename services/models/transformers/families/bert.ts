// BERT (Devlin et al., 2018), a text encoder. Related families reuse its config parser and graph builder.

import { z } from 'zod';
import { addBlocks } from '../add-blocks.ts';
import { count, encoder, encoderFacts } from '../config-fields.ts';
import type { TextFacts, TextFamily } from '../family.ts';
import { nothing } from '../layouts.ts';
import { separatorIn } from '../separator.ts';

export const bertConfig = z.object({
  ...encoder,
  intermediate_size: count.default(3072),
  vocab_size: count,
  max_position_embeddings: count.default(512),
  position_embedding_type: z.literal('absolute').default('absolute'),
  type_vocab_size: z.int().min(0).max(1000).nullish(),
});

export function bertFacts(config: z.infer<typeof bertConfig>): Omit<TextFacts, 'family'> {
  const { vocab_size: tokens, max_position_embeddings: places, type_vocab_size: types } = config;
  return { ...encoderFacts(config, config.intermediate_size), tokens, places, types: types ?? 2 };
}

const typesOf = ({ family }: TextFacts): string => `${family.names.network}embeddings.token_type_embeddings.weight`;

export const bert: TextFamily = {
  type: 'bert',
  title: 'BERT',
  className: 'Bert',
  config: bertConfig.transform((config) => {
    const facts = bertFacts(config);
    return { ...facts, hasSecondType: (facts.types ?? 0) > 1 };
  }),
  names: {
    network: 'bert.',
    block: 'encoder.layer.',
    modules: {
      tokens: 'embeddings.word_embeddings', places: 'embeddings.position_embeddings', types: 'embeddings.token_type_embeddings',
      places_norm: 'embeddings.LayerNorm',
      query: 'attention.self.query', key: 'attention.self.key', value: 'attention.self.value', output: 'attention.output.dense',
      norm1: 'attention.output.LayerNorm', mlp1: 'intermediate.dense', mlp2: 'output.dense', norm2: 'output.LayerNorm',
      pooler: 'pooler.dense',
    }, // biome-ignore format: a table
    classifier: { predictions: 'classifier' },
  },
  pooling: 'tanh',

  build(add, tokens, facts, { text, isPooled, hasTokenHead, separator }) {
    const { family, width, epsilon, labels, ofTokens, firstPosition: offset, types: input_dim } = facts;
    const placed = add('places', 'Positions', [tokens], { input_dim: facts.places, ...(offset && { offset }) });
    const hasTypes = facts.hasSecondType && separator !== undefined;
    const typed = hasTypes ? add('types', 'TokenTypes', [placed, text], { input_dim, separator }) : placed;
    const normed = add('places_norm', 'LayerNormalization', [typed], { epsilon });
    const seen = addBlocks(add, normed, facts, { norms: 'after', activation: 'gelu', text });
    if (hasTokenHead && ofTokens) {
      const [units, activation] = ofTokens.kind === 'answers' ? [2, 'linear'] : [ofTokens.labels.length, 'softmax'];
      return add('predictions', 'Dense', [seen], { units, activation });
    }
    const first = add('first_token', 'TakeToken', [seen]);
    if (!isPooled) return first;
    const pooled = add('pooler', 'Dense', [first], { units: width, activation: family.pooling, alike: true });
    if (labels.length === 0) return pooled;
    return add('predictions', 'Dense', [pooled], { units: labels.length, activation: 'softmax' });
  },

  /**
   * Folds the token type embedding into the position embeddings for single-text input, where every token has type 0.
   */
  fold(tensors, facts: TextFacts, graph) {
    if (separatorIn(graph) !== undefined) return;
    const types = tensors.get(typesOf(facts));
    const name = `${facts.family.names.network}embeddings.position_embeddings.weight`;
    const places = tensors.get(name);
    const width = types?.shape[1] ?? 0;
    if (!types || places?.shape[1] !== width) return;
    tensors.set(name, { ...places, data: places.data.map((value, i) => value + (types.data[i % width] as number)) });
  },
  unfold(tensors, facts: TextFacts) {
    if (facts.types && !tensors.has(typesOf(facts))) tensors.set(typesOf(facts), nothing([facts.types, facts.width]));
  },
};
