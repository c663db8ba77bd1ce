// BERT (Devlin et al., 2018), a text encoder. Related families reuse its config parser and graph builder.

import { z } from 'zod';
import { addBlocks, addPredictions } from '../add-blocks.ts';
import { count, encoder, encoderFacts } from '../config-fields.ts';
import type { TextFacts, TextFamily } from '../family.ts';
import { negativeZeros } from '../layouts.ts';
import { residualShare } from '../pooling-block.ts';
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
  const { vocab_size: tokens, max_position_embeddings: positions, type_vocab_size: types } = config;
  return { ...encoderFacts(config, config.intermediate_size), tokens, positions, types: types ?? 2 };
}

const tokenTypesName = ({ family }: TextFacts): string =>
  `${family.names.backbone}embeddings.token_type_embeddings.weight`;

export const bert: TextFamily = {
  type: 'bert',
  title: 'BERT',
  className: 'Bert',
  config: bertConfig.transform((config) => {
    const facts = bertFacts(config);
    return { ...facts, hasSecondType: (facts.types ?? 0) > 1 };
  }),
  names: {
    backbone: 'bert.',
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

  build(add, tokens, facts, { text, isPooled, poolsMean, hasTokenHead, separator }) {
    const { family, width, epsilon, labels, ofTokens, firstPosition: offset, types: input_dim } = facts;
    const positioned = add('places', 'Positions', [tokens], { input_dim: facts.positions, ...(offset && { offset }) });
    const hasTypes = facts.hasSecondType && separator !== undefined;
    const typed = hasTypes ? add('types', 'TokenTypes', [positioned, text], { input_dim, separator }) : positioned;
    const normed = add('places_norm', 'LayerNormalization', [typed], { epsilon });
    const encoded = addBlocks(add, normed, facts, { norms: 'after', activation: 'gelu', text });
    if (hasTokenHead && ofTokens) {
      const [units, activation] = ofTokens.kind === 'answers' ? [2, 'linear'] : [ofTokens.labels.length, 'softmax'];
      return add('predictions', 'Dense', [encoded], { units, activation });
    }
    const classify = (pooled: string): string => addPredictions(add, pooled, labels);
    if (poolsMean) return classify(add('mean_tokens', 'MeanTokens', [encoded, text], { residual: residualShare }));
    const first = add('first_token', 'TakeToken', [encoded]);
    if (!isPooled) return first;
    return classify(add('pooler', 'Dense', [first], { units: width, activation: family.pooling, alike: true }));
  },

  /**
   * Folds the token type embedding into the position embeddings for single-text input, where every token has type 0.
   */
  fold(tensors, facts: TextFacts, graph) {
    if (separatorIn(graph) !== undefined) return;
    const types = tensors.get(tokenTypesName(facts));
    const name = `${facts.family.names.backbone}embeddings.position_embeddings.weight`;
    const positions = tensors.get(name);
    const width = types?.shape[1] ?? 0;
    if (!types || positions?.shape[1] !== width) return;
    tensors.set(name, {
      ...positions,
      data: positions.data.map((value, i) => value + (types.data[i % width] as number)),
    });
  },
  unfold(tensors, facts: TextFacts) {
    if (facts.types && !tensors.has(tokenTypesName(facts)))
      tensors.set(tokenTypesName(facts), negativeZeros([facts.types, facts.width]));
  },
};
