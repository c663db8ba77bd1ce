// Gemma (Gemma Team, 2024 and 2025): a Llama-style decoder with GELU, scaled token embeddings and zero-centered RMSNorm
// weights. Gemma 2 adds post-norms and sliding-window attention in some blocks. Gemma 3 uses a separate RoPE base in
// those blocks, and replaces the soft cap on attention scores with QK-norm.

import { z } from 'zod';
import type { GgufLayout } from '../../gguf/gguf-layout.ts';
import { count } from '../config-fields.ts';
import {
  type DecoderFacts,
  decoderConfig,
  decoderFacts,
  positive,
  rotaryConfig,
  rotaryFacts,
} from '../decoder-facts.ts';
import { decoderGguf } from '../decoder-gguf.ts';
import type { TextFamily } from '../family.ts';
import { llama } from './llama.ts';

type Facts = Omit<DecoderFacts, 'family'>;

const gelu = 'gelu_pytorch_tanh';

const gemma1Config = decoderConfig.extend({
  // The first published configs have "gelu", which transformers treats as the tanh approximation here.
  hidden_act: z.enum([gelu, 'gelu']).nullish(),
  hidden_activation: z.literal(gelu).nullish(),
  tie_word_embeddings: z.boolean().default(true),
  use_bidirectional_attention: z.literal(false, 'expected a text generation model, not an embedding model').nullish(),
});

const gemma2Config = gemma1Config.extend({
  query_pre_attn_scalar: positive.default(256),
  sliding_window: count.default(4096),
  attn_logit_softcapping: positive.nullable().default(50),
  final_logit_softcapping: positive.nullable().default(30),
});

const gemma3Config = gemma2Config.extend({
  // transformers ignores this setting, but other runtimes apply it.
  attn_logit_softcapping: z.null().default(null),
  final_logit_softcapping: positive.nullable().default(null),
  sliding_window_pattern: count.default(6),
  rope_local_base_freq: positive.default(10_000),
  rope_parameters: z
    .strictObject({ full_attention: rotaryConfig.nullish(), sliding_attention: rotaryConfig.nullish() })
    .nullish(),
});

/** `keyHeads` is the default for `num_key_value_heads`. */
function gemma1Facts(config: z.infer<typeof gemma1Config>, keyHeads: number): Facts {
  const biases = config.attention_bias ? 'all' : 'none';
  return {
    ...decoderFacts({ ...config, hidden_act: 'silu' }, { keyHeads, headWidth: 256, biases }),
    positions: config.max_position_embeddings,
    activation: 'gelu_tanh',
    tokenScale: Math.sqrt(config.hidden_size),
    normOffset: 1,
  };
}

/** Every `period`-th block has full attention, unless the config lists `layer_types`. */
function gemma2Facts(config: z.infer<typeof gemma2Config>, period: number) {
  const facts = gemma1Facts(config, 4);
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

function gemma3Facts({ rope_parameters: rotary, ...config }: z.infer<typeof gemma3Config>): Facts {
  const facts = gemma2Facts(config, config.sliding_window_pattern);
  return {
    ...facts,
    hasHeadNorms: true,
    rotary: rotaryFacts({ ...rotary?.full_attention, ...config.rope_scaling }, config.rope_theta ?? 1_000_000),
    sliding: { ...facts.sliding, rotary: rotaryFacts(rotary?.sliding_attention, config.rope_local_base_freq) },
  };
}

/** Only the tied LM head supports soft-capping its logits. */
const isTiedOrUncapped = [
  (config: Pick<z.infer<typeof gemma2Config>, 'tie_word_embeddings' | 'final_logit_softcapping'>): boolean =>
    config.tie_word_embeddings || config.final_logit_softcapping === null,
  { path: ['tie_word_embeddings'], error: 'found false together with final_logit_softcapping; expected true' },
] satisfies [unknown, unknown];

interface LlamaCppVariant {
  readonly architecture: string;
  /** Every `period`-th block has full attention. */
  readonly period?: number;
  /** Block count by which llama.cpp detects the largest variant, whose query scalar is width / heads. */
  readonly largest?: number;
}

/** Returns the layout, or the setting in which the model differs from llama.cpp's assumptions. */
function gemmaGguf(facts: DecoderFacts, { architecture, period = 1, largest }: LlamaCppVariant): GgufLayout | string {
  const { blocks, sliding, queryScale, scoreCap, logitCap } = facts;
  const scalar = blocks === largest ? facts.width / facts.heads : facts.headWidth;
  const slidingBlocks = [...Array(blocks).keys()].filter((block) => (block + 1) % period > 0);
  if (facts.biases !== 'none') return 'attention_bias';
  if (!facts.isTied) return 'an untied LM head';
  if (facts.rotary.scaling?.kind === 'llama3' || sliding?.rotary.scaling) return 'RoPE scaling';
  if (queryScale && queryScale !== 1 / Math.sqrt(scalar)) return `a query_pre_attn_scalar other than ${scalar}`;
  if (sliding && sliding.blocks.join() !== slidingBlocks.join()) return 'custom layer_types';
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
    // llama.cpp does not add 1 to RMSNorm weights, so the export does.
    convert: (layer, tensor) =>
      /norm\d?$/.test(layer) ? { ...tensor, data: tensor.data.map((one) => one + 1) } : tensor,
  };
}

export const gemma: TextFamily = {
  ...llama,
  type: 'gemma',
  title: 'Gemma',
  className: 'Gemma',
  config: gemma1Config.transform((config) => gemma1Facts(config, 16)),
  gguf: (facts) => gemmaGguf(facts as DecoderFacts, { architecture: 'gemma' }),
};

export const gemma2: TextFamily = {
  ...gemma,
  type: 'gemma2',
  title: 'Gemma 2',
  className: 'Gemma2',
  config: gemma2Config.refine(...isTiedOrUncapped).transform((config) => gemma2Facts(config, 2)),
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
  config: gemma3Config.refine(...isTiedOrUncapped).transform(gemma3Facts),
  gguf: (facts) => gemmaGguf(facts as DecoderFacts, { architecture: 'gemma3', period: 6, largest: 62 }),
};
