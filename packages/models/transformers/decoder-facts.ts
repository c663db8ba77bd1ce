// Reads the config.json of Llama-style decoders (Touvron et al., 2023), which have RoPE, a gated MLP and grouped-query
// attention.

import type { RopeConfig } from '@thaw/graph/layers/rope.ts';
import { z } from 'zod';
import { common } from './config-fields.ts';
import type { TextFacts } from './family.ts';

export interface DecoderFacts extends TextFacts {
  /** Number of key/value heads, each shared by several query heads. */
  readonly keyHeads: number;
  readonly headWidth: number;
  /** Which attention projections have a bias: none; query, key and value; or also the output projection. */
  readonly biases: 'none' | 'inputs' | 'all';
  readonly hasBiasedMlp: boolean;
  /** Whether queries and keys are normalized per head (QK-norm). */
  readonly hasHeadNorms: boolean;
  /** Whether the LM head is tied to the token embedding. */
  readonly isTied: boolean;
  readonly rotary: RopeConfig;
  /** Activation of the MLP gate. Defaults to SiLU. */
  readonly activation?: 'gelu_tanh';
  /** Factor applied to the token embeddings before the first block. */
  readonly tokenScale?: number;
  /** Offset that RMSNorm adds to its weights. */
  readonly normOffset?: number;
  /** Whether a block also normalizes the attention and MLP outputs before the residual addition. */
  readonly hasNormsAfter?: boolean;
  /** Scale of the attention scores, if not 1 / sqrt(head size). */
  readonly queryScale?: number;
  /** Soft caps of the attention scores and of the logits. */
  readonly scoreCap?: number | undefined;
  readonly logitCap?: number | undefined;
  readonly sliding?: SlidingBlocks;
}

/** Blocks with sliding-window attention. */
export interface SlidingBlocks {
  /** Zero-based block indices. */
  readonly blocks: readonly number[];
  /** Window size in tokens, including the current token. */
  readonly window: number;
  readonly rotary: RopeConfig;
}

const count = z.int().min(1).max(100_000_000);
export const positive = z.number().gt(0);

const ropeType = z.enum(['default', 'linear', 'llama3'], {
  error: ({ input }) =>
    `found ${input === 'yarn' ? 'YaRN' : JSON.stringify(input)} RoPE scaling, which is not supported; expected default, linear or llama3`,
});

export const rotaryConfig = z.object({
  rope_type: ropeType.nullish(),
  // The name of `rope_type` in older files.
  type: ropeType.nullish(),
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

/** Default sliding window size. */
const defaultWindow = 4096;

/** Family-specific values. The head settings are defaults that the config can override. */
type FamilyDefaults = Partial<
  Pick<DecoderFacts, 'keyHeads' | 'headWidth' | 'biases' | 'hasBiasedMlp' | 'hasHeadNorms'>
>;

export function decoderFacts(config: Config, defaults: FamilyDefaults): Omit<DecoderFacts, 'family'> {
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
    positions: maxSequenceLength(config),
    biases: 'none',
    hasBiasedMlp: false,
    hasHeadNorms: false,
    ...defaults,
    keyHeads: config.num_key_value_heads ?? Math.min(defaults.keyHeads ?? heads, heads),
    headWidth: config.head_dim ?? defaults.headWidth ?? width / heads,
    isTied: config.tie_word_embeddings,
    rotary: rotaryFacts(config.rope_parameters ?? config.rope_scaling, config.rope_theta),
  };
}

/** `theta` is the RoPE base to use if `parameters` has none. */
export function rotaryFacts(parameters: Config['rope_parameters'], theta: Config['rope_theta']): RopeConfig {
  const base = parameters?.rope_theta ?? theta ?? 10_000;
  const kind = parameters?.rope_type ?? parameters?.type ?? 'default';
  const factor = parameters?.factor ?? 1;
  if (kind === 'default') return { base };
  if (kind === 'linear') return { base, scaling: { kind, factor } };
  const [low, high] = [parameters?.low_freq_factor ?? 1, parameters?.high_freq_factor ?? 4];
  return { base, scaling: { kind, factor, low, high, places: parameters?.original_max_position_embeddings ?? 8192 } };
}

/**
 * Returns the maximum sequence length. With sliding-window attention it is capped at the window size, up to which full
 * attention is equivalent.
 */
function maxSequenceLength(config: Config): number {
  const { max_position_embeddings: maxPositions, layer_types: types, sliding_window: window = defaultWindow } = config;
  const slides = types ? types.includes('sliding_attention') : config.use_sliding_window;
  return slides && window ? Math.min(maxPositions, window) : maxPositions;
}
