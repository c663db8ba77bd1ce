// What config.json says of networks of Llama's layout (Touvron et al., 2023). They have rotary places, a gated pair of
// matrices in each block, and fewer heads of keys and values than of queries.

import type { RotaryFacts } from '@thaw/common/layers/rope.ts';
import { z } from 'zod';
import { common } from './config-fields.ts';
import type { TextFacts } from './family.ts';

export interface DecoderFacts extends TextFacts {
  /** Heads of keys and values, each of which several heads of queries share. */
  readonly keyHeads: number;
  readonly headWidth: number;
  /** Which matrices of attention have a bias: query, key and value, and maybe the one behind them too. */
  readonly biases: 'none' | 'inputs' | 'all';
  readonly hasBiasedMlp: boolean;
  /** Whether queries and keys are normalised, head by head. */
  readonly hasHeadNorms: boolean;
  /** Whether the table of tokens also tells which token comes next. */
  readonly isTied: boolean;
  readonly rotary: RotaryFacts;
  /** The activation of the gate; SiLU where it is absent. */
  readonly activation?: 'gelu_tanh';
  /** The factor on the rows of the table of tokens, as they enter the first block. */
  readonly tokenScale?: number;
  /** What normalisations add to their weights. */
  readonly normOffset?: number;
  /** Whether a block also normalises what attention and the matrices add to its input. */
  readonly hasNormsAfter?: boolean;
  /** The factor on the products of queries and keys, where it is not one over the root of a head's width. */
  readonly queryScale?: number;
  /** Soft limits of these products, and of the logits. */
  readonly scoreCap?: number | undefined;
  readonly logitCap?: number | undefined;
  readonly sliding?: SlidingBlocks;
}

/** Blocks whose places see only a window behind them. */
export interface SlidingBlocks {
  /** The numbers of the blocks, from 0. */
  readonly blocks: readonly number[];
  /** How many places are seen, the own one included. */
  readonly window: number;
  readonly rotary: RotaryFacts;
}

const count = z.int().min(1).max(100_000_000);
const positive = z.number().gt(0);

export const rotaryConfig = z.object({
  rope_type: z.enum(['default', 'linear', 'llama3']).nullish(),
  // Older files call the type so.
  type: z.enum(['default', 'linear', 'llama3']).nullish(),
  rope_theta: positive.nullish(),
  factor: positive.nullish(),
  low_freq_factor: positive.nullish(),
  high_freq_factor: positive.nullish(),
  original_max_position_embeddings: count.nullish(),
  partial_rotary_factor: z.literal(1).nullish(),
});

export const decoderConfig = z.object({
  ...common,
  num_hidden_layers: count,
  num_attention_heads: count,
  num_key_value_heads: count.nullish(),
  head_dim: count.nullish(),
  hidden_size: count,
  intermediate_size: count,
  vocab_size: count,
  max_position_embeddings: count,
  rms_norm_eps: positive.default(1e-6),
  hidden_act: z.enum(['silu', 'swish']).default('silu'),
  tie_word_embeddings: z.boolean().default(false),
  attention_bias: z.boolean().default(false),
  mlp_bias: z.boolean().default(false),
  attention_dropout: z.number().min(0).lt(1).default(0),
  rope_theta: positive.nullish(),
  rope_scaling: rotaryConfig.nullish(),
  rope_parameters: rotaryConfig.nullish(),
  partial_rotary_factor: z.literal(1).nullish(),
  sliding_window: count.nullish(),
  use_sliding_window: z.boolean().nullish(),
  layer_types: z.array(z.enum(['full_attention', 'sliding_attention'])).nullish(),
});
type Config = z.infer<typeof decoderConfig>;

/** How far places see that see a window, where the file does not say. */
const usualWindow = 4096;

/** What sets a family apart. Its heads count where a config says nothing of them. */
type Own = Partial<Pick<DecoderFacts, 'keyHeads' | 'headWidth' | 'biases' | 'hasBiasedMlp' | 'hasHeadNorms'>>;

export function decoderFacts(config: Config, own: Own): Omit<DecoderFacts, 'family'> {
  const { num_attention_heads: heads, hidden_size: width } = config;
  return {
    blocks: config.num_hidden_layers,
    heads,
    width,
    inner: config.intermediate_size,
    epsilon: config.rms_norm_eps,
    labels: [],
    dropout: { attention: config.attention_dropout },
    tokens: config.vocab_size,
    places: longestText(config),
    biases: 'none',
    hasBiasedMlp: false,
    hasHeadNorms: false,
    ...own,
    keyHeads: config.num_key_value_heads ?? Math.min(own.keyHeads ?? heads, heads),
    headWidth: config.head_dim ?? own.headWidth ?? width / heads,
    isTied: config.tie_word_embeddings,
    rotary: rotaryFacts(config.rope_parameters ?? config.rope_scaling, config.rope_theta),
  };
}

/** `theta`: the base where `said` has none. */
export function rotaryFacts(said: Config['rope_parameters'], theta: Config['rope_theta']): RotaryFacts {
  const base = said?.rope_theta ?? theta ?? 10_000;
  const kind = said?.rope_type ?? said?.type ?? 'default';
  const factor = said?.factor ?? 1;
  if (kind === 'default') return { base };
  if (kind === 'linear') return { base, scaling: { kind, factor } };
  const [low, high] = [said?.low_freq_factor ?? 1, said?.high_freq_factor ?? 4];
  return { base, scaling: { kind, factor, low, high, places: said?.original_max_position_embeddings ?? 8192 } };
}

/**
 * How long a text may be. Where places only see a window behind them, it may be as long as the window: up to there both
 * are the same.
 */
function longestText(config: Config): number {
  const { max_position_embeddings: places, layer_types: types, sliding_window: window = usualWindow } = config;
  const slides = types ? types.includes('sliding_attention') : config.use_sliding_window;
  return slides && window ? Math.min(places, window) : places;
}
