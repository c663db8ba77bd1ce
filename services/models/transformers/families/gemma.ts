// Gemma (Gemma Team, 2024 and 2025): Llama's layout with GELU, scaled vectors of tokens, and normalisations whose weights
// lie around 0. From Gemma 2 on, a block also normalises what it adds, and some blocks see only a window. Gemma 3 turns
// the places of these by another base, and normalises queries and keys where Gemma 2 limits their products.

import { z } from 'zod';
import type { GgufLayout } from '../../gguf/gguf-layout.ts';
import { count } from '../config-fields.ts';
import { type DecoderFacts, decoderConfig, decoderFacts, rotaryConfig, rotaryFacts } from '../decoder-facts.ts';
import { decoderGguf } from '../decoder-gguf.ts';
import type { TextFamily } from '../family.ts';
import { llama } from './llama.ts';

type Facts = Omit<DecoderFacts, 'family'>;

const positive = z.number().gt(0);
const gelu = 'gelu_pytorch_tanh';

const firstConfig = decoderConfig.extend({
  // The first published files say gelu, by which transformers understands the same.
  hidden_act: z.enum([gelu, 'gelu']).nullish(),
  hidden_activation: z.literal(gelu).nullish(),
  tie_word_embeddings: z.boolean().default(true),
  use_bidirectional_attention: z.literal(false, 'expected a model that writes texts, not one for embeddings').nullish(),
});

const secondConfig = firstConfig.extend({
  query_pre_attn_scalar: positive.default(256),
  sliding_window: count.default(4096),
  attn_logit_softcapping: positive.nullable().default(50),
  final_logit_softcapping: positive.nullable().default(30),
});

const thirdConfig = secondConfig.extend({
  // transformers does not apply it, and other programs do.
  attn_logit_softcapping: z.null().default(null),
  final_logit_softcapping: positive.nullable().default(null),
  sliding_window_pattern: count.default(6),
  rope_local_base_freq: positive.default(10_000),
  rope_parameters: z
    .strictObject({ full_attention: rotaryConfig.nullish(), sliding_attention: rotaryConfig.nullish() })
    .nullish(),
});

function firstFacts(config: z.infer<typeof firstConfig>, keyHeads: number): Facts {
  const biases = config.attention_bias ? 'all' : 'none';
  return {
    ...decoderFacts({ ...config, hidden_act: 'silu' }, { keyHeads, headWidth: 256, biases }),
    places: config.max_position_embeddings,
    activation: 'gelu_tanh',
    tokenScale: Math.sqrt(config.hidden_size),
    normOffset: 1,
  };
}

/** `period`: every so many blocks one sees the whole text, where the config does not list them. */
function secondFacts(config: z.infer<typeof secondConfig>, period: number) {
  const facts = firstFacts(config, 4);
  const { layer_types: types, sliding_window: window } = config;
  const slides = (block: number): boolean => (types ? types[block] === 'sliding_attention' : (block + 1) % period > 0);
  return {
    ...facts,
    hasNormsAfter: true,
    queryScale: 1 / Math.sqrt(config.query_pre_attn_scalar),
    scoreCap: config.attn_logit_softcapping ?? undefined,
    logitCap: config.final_logit_softcapping ?? undefined,
    sliding: { blocks: [...Array(facts.blocks).keys()].filter(slides), window, rotary: facts.rotary },
  } satisfies Facts;
}

function thirdFacts({ rope_parameters: rotary, ...config }: z.infer<typeof thirdConfig>): Facts {
  const facts = secondFacts(config, config.sliding_window_pattern);
  return {
    ...facts,
    hasHeadNorms: true,
    rotary: rotaryFacts({ ...rotary?.full_attention, ...config.rope_scaling }, config.rope_theta ?? 1_000_000),
    sliding: { ...facts.sliding, rotary: rotaryFacts(rotary?.sliding_attention, config.rope_local_base_freq) },
  };
}

/** Only the layer that reads the table of tokens again can limit its logits. */
const isTiedOrUnlimited = [
  (config: Pick<z.infer<typeof secondConfig>, 'tie_word_embeddings' | 'final_logit_softcapping'>): boolean =>
    config.tie_word_embeddings || config.final_logit_softcapping === null,
  { path: ['tie_word_embeddings'], error: 'found false beside final_logit_softcapping; expected true' },
] satisfies [unknown, unknown];

interface InLlamaCpp {
  readonly architecture: string;
  /** Every so many blocks one sees the whole text. */
  readonly period?: number;
  /** The number of blocks by which llama.cpp knows the largest network, whose queries it scales by width / heads. */
  readonly largest?: number;
}

/** The layout, or the setting in which the network differs from what llama.cpp takes for granted. */
function gemmaGguf(facts: DecoderFacts, { architecture, period = 1, largest }: InLlamaCpp): GgufLayout | string {
  const { blocks, sliding, queryScale, scoreCap, logitCap } = facts;
  const scalar = blocks === largest ? facts.width / facts.heads : facts.headWidth;
  const sliders = [...Array(blocks).keys()].filter((block) => (block + 1) % period > 0);
  if (facts.biases !== 'none') return 'attention_bias';
  if (!facts.isTied) return 'an output table of its own';
  if (facts.rotary.scaling?.kind === 'llama3' || sliding?.rotary.scaling) return 'scaled rotary places';
  if (queryScale && queryScale !== 1 / Math.sqrt(scalar)) return `another query_pre_attn_scalar than ${scalar}`;
  if (sliding && sliding.blocks.join() !== sliders.join()) return 'layer_types of its own';
  if (architecture === 'gemma2' && !(scoreCap && logitCap)) return 'no softcapping';
  const { settings, ...layout } = decoderGguf(architecture, facts);
  return {
    ...layout,
    settings: {
      ...settings,
      ...(sliding && { 'attention.sliding_window': { whole: sliding.window } }),
      ...(sliding && { 'rope.freq_base_swa': { float: sliding.rotary.base } }),
      ...(scoreCap && { attn_logit_softcapping: { float: scoreCap } }),
      ...(logitCap && { final_logit_softcapping: { float: logitCap } }),
    },
    // llama.cpp adds nothing to the weights of normalisations.
    convert: (layer, tensor) =>
      /norm\d?$/.test(layer) ? { ...tensor, data: tensor.data.map((one) => one + 1) } : tensor,
  };
}

export const gemma: TextFamily = {
  ...llama,
  type: 'gemma',
  title: 'Gemma',
  className: 'Gemma',
  config: firstConfig.transform((config) => firstFacts(config, 16)),
  gguf: (facts) => gemmaGguf(facts as DecoderFacts, { architecture: 'gemma' }),
};

export const gemma2: TextFamily = {
  ...gemma,
  type: 'gemma2',
  title: 'Gemma 2',
  className: 'Gemma2',
  config: secondConfig.refine(...isTiedOrUnlimited).transform((config) => secondFacts(config, 2)),
  gguf: (facts) => gemmaGguf(facts as DecoderFacts, { architecture: 'gemma2', period: 2, largest: 46 }),
  names: {
    ...llama.names,
    modules: {
      ...llama.names.modules,
      output_norm: 'post_attention_layernorm',
      norm2: 'pre_feedforward_layernorm',
      mlp2_norm: 'post_feedforward_layernorm',
    },
  },
};

export const gemma3: TextFamily = {
  ...gemma2,
  type: 'gemma3_text',
  title: 'Gemma 3',
  className: 'Gemma3',
  config: thirdConfig.refine(...isTiedOrUnlimited).transform(thirdFacts),
  gguf: (facts) => gemmaGguf(facts as DecoderFacts, { architecture: 'gemma3', period: 6, largest: 62 }),
};
